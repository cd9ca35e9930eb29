#include <map>
#include <optional>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/attention_list.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/fleet/place.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

using Fleet = v1::FleetService::Stub;

// Hosts and repositories are waited for; a removal is many unlinks.
constexpr Millis kListTimeout{60'000};
constexpr Millis kRemoveTimeout{600'000};

// The values of --kind. Scripts may use those of release 0.2.0.
const std::map<std::string, v1::LeftoverKind>& KindsByName() {
  static const std::map<std::string, v1::LeftoverKind> kKinds = {
      {"volume-backup", v1::LEFTOVER_KIND_COLD_COPY},
      {"copy", v1::LEFTOVER_KIND_COLD_COPY},
      {"retained-data", v1::LEFTOVER_KIND_KEPT_VOLUME},
      {"volume", v1::LEFTOVER_KIND_KEPT_VOLUME},
      {"image", v1::LEFTOVER_KIND_IMAGE}};
  return kKinds;
}
constexpr char kKindNames[] = "volume-backup, retained-data or image";

struct LeftoverArgs {
  std::string cluster, place, name, kind;
  bool yes = false;
};

grpc::Status Ask(Session& session, const std::string& cluster,
                 v1::ListLeftoversResponse& response) {
  v1::ListLeftoversRequest request;
  request.set_cluster(cluster);
  return session.Call(session.connection().fleet(), &Fleet::ListLeftovers, request, response,
                      kListTimeout);
}

Exit List(Session& session, const LeftoverArgs& args) {
  v1::ListLeftoversResponse response;
  const grpc::Status status = Ask(session, args.cluster, response);
  if (!status.ok()) return session.Fail(status);
  for (const v1::LeftoversUnseen& unseen : response.unseen()) {
    session.Say("not inspected: " + Sanitize(unseen.what()) + ": " + Sanitize(unseen.reason()),
                Tone::kBad);
  }
  return session.Show(response, RenderLeftovers(response.leftovers(), session.OutView()));
}

bool IsMeant(const v1::Leftover& leftover, const Place& place, const LeftoverArgs& args) {
  if (leftover.kind() == v1::LEFTOVER_KIND_SNAPSHOT) return false;
  const bool kind = args.kind.empty() || KindsByName().at(args.kind) == leftover.kind();
  return kind && leftover.host() == place.host && leftover.project() == place.project &&
         leftover.service() == place.service && leftover.name() == args.name;
}

// Why nothing of that name was found, as far as the controller knows.
std::string NotThere(const v1::ListLeftoversResponse& listed, const Place& place,
                     const LeftoverArgs& args) {
  for (const v1::LeftoversUnseen& unseen : listed.unseen()) {
    if (unseen.host() == place.host) {
      return "nothing was removed: host " + place.host +
             " could not be inspected: " + Sanitize(unseen.reason());
    }
  }
  return "host " + place.host + " has no leftover named " + args.name + " for " + place.project +
         "/" + place.service + "; list it with: drover leftovers";
}

void WarnOfUnkeptWrites(Session& session, const std::string& cluster) {
  std::optional<v1::GetAttentionResponse> attention;
  if (!FetchAttention(session, attention).ok() || !attention) return;
  for (const v1::AttentionItem& item : attention->items()) {
    if (item.subject() != "writes " + item.rollout_id() || item.clusters(0) != cluster) continue;
    session.Say(Sanitize(item.summary() + ": " + item.reason()), Tone::kWarn);
    if (item.purpose() == v1::ACTION_PURPOSE_KEEP_WRITES)
      session.Say("To keep them first: " + Sanitize(item.command()), Tone::kWarn);
  }
}

Exit Remove(Session& session, const LeftoverArgs& args) {
  const std::optional<Place> place = ParsePlace(args.place);
  if (!place) {
    return session.Fail("`" + args.place +
                        "` is not HOST/PROJECT/SERVICE; to delete a snapshot: drover snapshot "
                        "delete CLUSTER SNAPSHOT");
  }
  if (!args.kind.empty() && !KindsByName().contains(args.kind))
    return session.Fail("--kind " + Sanitize(args.kind) + ": expected " + kKindNames);
  v1::ListLeftoversResponse listed;
  const grpc::Status status = Ask(session, "", listed);
  if (!status.ok()) return session.Fail(status);
  google::protobuf::RepeatedPtrField<v1::Leftover> meant;
  for (const v1::Leftover& leftover : listed.leftovers()) {
    if (IsMeant(leftover, *place, args)) *meant.Add() = leftover;
  }
  if (meant.empty()) return session.Fail(NotThere(listed, *place, args));
  session.SayLines(RenderLeftovers(meant, session.ErrView()));
  if (meant.size() > 1) {
    return session.Fail(std::string("several leftovers have that name: add --kind ") + kKindNames);
  }
  const v1::Leftover& one = meant[0];
  if (one.missing()) {
    session.Say(
        "\nIts files were not found. If the data directory was moved or is not mounted, start the "
        "node on it first.",
        Tone::kWarn);
  } else if (one.kind() == v1::LEFTOVER_KIND_KEPT_VOLUME) {
    session.Say("\nA rollback has retained this data, which may hold writes that it has not kept.",
                Tone::kWarn);
    WarnOfUnkeptWrites(session, one.cluster());
  } else if (!one.rollout().empty() && !one.temporary()) {
    session.Say("\nWithout it, a rollback of " + Sanitize(one.rollout()) + " may be impossible.",
                Tone::kWarn);
  }
  const std::string what = one.kind() == v1::LEFTOVER_KIND_REHEARSAL
                               ? "this temporary node"
                               : FormatBytes(one.bytes()) + " in " + Sanitize(one.path());
  if (!session.Confirm("\npermanently remove " + what + " on host " + place->host + "?",
                       args.yes)) {
    session.Say("nothing was removed");
    return Exit::kError;
  }
  v1::RemoveLeftoverRequest request;
  request.set_host(place->host);
  request.set_project(place->project);
  request.set_service(place->service);
  request.set_name(args.name);
  request.set_kind(one.kind());
  v1::RemoveLeftoverResponse response;
  const grpc::Status removed = session.Call(session.connection().fleet(), &Fleet::RemoveLeftover,
                                            request, response, kRemoveTimeout);
  if (!removed.ok()) return session.Fail(removed);
  if (response.leftover().missing()) {
    return session.Show(response, {Line("removed only the record of " + Sanitize(args.name) +
                                        ": no files were found in " + Sanitize(one.path()))});
  }
  return session.Show(response, {Line("removed ").Add(Sanitize(args.name), Tone::kBold)});
}

}  // namespace

void AddLeftovers(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand(
      "leftovers", "List the volume backups, retained data, images and snapshots");
  auto args = std::make_shared<LeftoverArgs>();
  group->add_option("cluster", args->cluster, "Only this cluster")->type_name("CLUSTER");
  // Called after the subcommand's own callback where one was typed.
  group->callback([&selected, group, args] {
    if (group->ParsedSubcommand() != nullptr) return;
    selected.run = [args](Session& session) { return List(session, *args); };
  });
  Declare(group, selected, {.login = local::LoginTo::kNamedOrAll});
  args = std::make_shared<LeftoverArgs>();
  ArgParser* sub =
      group->add_subcommand("remove", "Remove a volume backup or retained data from a host");
  AddName(sub, "place", args->place, "HOST/PROJECT/SERVICE", "Service that the data belongs to");
  AddName(sub, "name", args->name, "NAME", "Name shown by drover leftovers");
  sub->add_option("--kind", args->kind, kKindNames + std::string(", if several have that name"))
      ->type_name("KIND");
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(sub, selected, args, &Remove);
  Declare(sub, selected, {.login = local::LoginTo::kNamedOrAll});
}

}  // namespace drover::cli
