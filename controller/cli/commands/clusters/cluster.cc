#include <sys/stat.h>

#include <cctype>
#include <vector>

#include "common/base/files.h"
#include "common/base/words.h"
#include "controller/cli/answers.h"
#include "controller/cli/commands/campaigns/several.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/local/cluster_file.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/render/checks.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

using Clusters = v1::ClusterService::Stub;

struct ClusterArgs {
  std::string name;
  std::string file;  // to write
  std::string to;
  std::string image;
  std::string strategy;
  std::string own_backup;
  WaiveArgs waive;
  Choice choice;
  bool accept_downtime = false;
  bool list = false;
  bool force = false;
  bool yes = false;
};

Exit List(Session& session, const ClusterArgs& args) {
  v1::ListClustersRequest request;
  request.set_selector(args.choice.selector);
  v1::ListClustersResponse response;
  const grpc::Status status =
      session.Call(session.connection().clusters(), &Clusters::ListClusters, request, response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response, RenderClusters(response.clusters(), session.OutView()));
}

Exit ShowOne(Session& session, const ClusterArgs& args) {
  v1::GetClusterRequest request;
  request.set_name(args.name);
  v1::GetClusterResponse response;
  const grpc::Status status =
      session.Call(session.connection().clusters(), &Clusters::GetCluster, request, response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response.cluster(), RenderCluster(response.cluster(), session.OutView()));
}

Exit ListChecks(Session& session) {
  v1::ListChecksResponse response;
  const grpc::Status status = session.Call(session.connection().clusters(), &Clusters::ListChecks,
                                           v1::ListChecksRequest(), response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response, RenderDefinitions(response.checks(), session.OutView()));
}

PlanArgs PlanArgsOf(const ClusterArgs& args) {
  PlanArgs plan;
  plan.cluster = args.name;
  plan.choice = args.choice;
  plan.to = args.to;
  plan.image = args.image;
  plan.strategy = args.strategy;
  plan.accept_downtime = args.accept_downtime;
  plan.waive = args.waive;
  plan.own_backup = args.own_backup;
  return plan;
}

Exit Check(Session& session, const ClusterArgs& args) {
  if (args.list) return ListChecks(session);
  const Status which = CheckWhich(PlanArgsOf(args), "drover cluster check");
  if (!which.ok()) return session.Fail(which);
  if (!args.waive.reason.empty() && args.waive.checks.empty() && args.own_backup.empty()) {
    return session.Fail("--reason requires --waive or --own-backup");
  }
  if (!args.choice.empty()) return CheckSeveral(session, PlanArgsOf(args), false);
  v1::CheckClusterRequest request;
  const PlanArgs plan = local::WithDefaults(session, PlanArgsOf(args));
  request.set_name(plan.cluster);
  request.set_to_version(args.to);
  request.set_image(args.image);
  for (const std::string& check : args.waive.checks) request.add_waive(check);
  if (!args.waive.checks.empty()) request.set_waive_reason(args.waive.reason);
  request.set_accept_downtime(plan.accept_downtime);
  request.set_strategy(plan.strategy == "full" ? v1::STRATEGY_FULL : v1::STRATEGY_ROLLING);
  if (plan.strategy == "rolling") request.set_without_repository(true);
  request.set_own_backup(args.own_backup);
  if (!args.own_backup.empty()) request.set_own_backup_reason(args.waive.reason);
  v1::CheckClusterResponse response;
  const grpc::Status status = session.Call(session.connection().clusters(), &Clusters::CheckCluster,
                                           request, response, kPlanTimeout);
  if (!status.ok()) return session.Fail(status);
  View view = session.OutView();
  if (session.is_table()) {
    if (const auto cluster = FetchClusterNow(session, plan.cluster))
      view = WithServiceNames(view, cluster->members());
  }
  const Exit exit = session.Show(response, RenderChecks(response.checks(), view));
  if (exit != Exit::kOk) return exit;
  return AnyBlocks(response.checks()) ? Exit::kRefused : Exit::kOk;
}

std::vector<const v1::DiscoveredCluster*> Choose(const v1::DiscoverClustersResponse& response,
                                                 const std::string& name) {
  std::vector<const v1::DiscoveredCluster*> chosen;
  for (const v1::DiscoveredCluster& cluster : response.clusters()) {
    if (name.empty() || cluster.name() == name) chosen.push_back(&cluster);
  }
  return chosen;
}

std::string Names(const v1::DiscoverClustersResponse& response) {
  constexpr size_t kMostNames = 10;
  std::vector<std::string> names;
  for (const v1::DiscoveredCluster& cluster : response.clusters()) {
    if (names.size() < kMostNames) names.push_back(cluster.name());
  }
  const int others = response.clusters_size() - static_cast<int>(names.size());
  return Joined(names, ", ") + (others > 0 ? " and " + std::to_string(others) + " more" : "");
}

// The sentences about what was left out that have `name` in them as a word.
std::string CauseOf(const v1::DiscoverClustersResponse& response, const std::string& name) {
  const auto in_word = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_';
  };
  std::vector<std::string> causes;
  for (const std::string& sentence : response.left_out()) {
    for (size_t at = sentence.find(name); at != std::string::npos;
         at = sentence.find(name, at + 1)) {
      const size_t end = at + name.size();
      if ((at > 0 && in_word(sentence[at - 1])) ||
          (end < sentence.size() && in_word(sentence[end]))) {
        continue;
      }
      causes.push_back(sentence);
      break;
    }
  }
  return Joined(causes, "\n");
}

// Why there is no file to show.
std::string NoneFound(const v1::DiscoverClustersResponse& response, const std::string& name) {
  const std::string cause = name.empty() ? "" : CauseOf(response, name);
  if (!cause.empty()) return "no cluster file for `" + name + "`: " + cause;
  if (response.clusters().empty()) {
    return "found no OpenSearch node that Drover can manage on the connected hosts; check them "
           "with: drover host ls";
  }
  return "no cluster `" + name + "` found; found: " + Names(response);
}

void SayLeftOut(Session& session, const v1::DiscoverClustersResponse& response) {
  for (const std::string& sentence : response.left_out()) {
    session.Say("skipped: " + sentence, Tone::kWarn);
  }
}

// Before anything is asked: the answer may take a while.
Status CanWrite(const ClusterArgs& args) {
  struct stat existing {};
  if (args.file.empty() || args.force || stat(args.file.c_str(), &existing) != 0) return OkStatus();
  return AlreadyExists(args.file +
                       " already exists; use --force to update it, or choose another file");
}

Exit WriteFile(Session& session, const v1::DiscoveredCluster& cluster, const ClusterArgs& args) {
  const auto old = local::ClusterFile::Parse(ReadFile(args.file).value_or(""), args.file);
  StatusOr<local::ClusterFile> file = local::ClusterFile::Parse(cluster.file(), cluster.name());
  const bool updates =
      old.ok() && file.ok() && (old->name == cluster.name() || old->SharesMemberWith(*file));
  if (updates) file = old->WithNodesOf(*file);
  if (!file.ok()) return session.Fail(file.status());
  const Status written = WriteFileAtomically(args.file, file->text);
  if (!written.ok()) return session.Fail(written);
  session.Say((updates ? "members and endpoints of cluster " : "cluster ") + cluster.name() +
              " written to " + args.file + "; review the file, then run: drover cluster apply " +
              args.file);
  return Exit::kOk;
}

void SayNotes(Session& session, const v1::DiscoveredCluster& cluster) {
  for (const std::string& note : cluster.notes()) {
    session.Say("to do in " + cluster.name() + ": " + note, Tone::kWarn);
  }
}

Exit Discover(Session& session, const ClusterArgs& args) {
  for (const Status& can : {session.CanShow(), CanWrite(args)}) {
    if (!can.ok()) return session.Fail(can);
  }
  v1::DiscoverClustersResponse response;
  const grpc::Status status =
      AllClusters(session.connection(), session.Patience(kObserveTimeout), response, args.name);
  if (!status.ok()) return session.Fail(status);
  const auto chosen = Choose(response, args.name);
  if (chosen.empty()) {
    if (args.name.empty()) SayLeftOut(session, response);
    return session.Fail(NoneFound(response, args.name));
  }
  SayLeftOut(session, response);
  if (!args.file.empty() && chosen.size() > 1) {
    return session.Fail("more than one cluster found: " + Names(response) +
                        "; name the one to write: drover cluster discover NAME -o " + args.file);
  }
  Lines lines;
  for (const v1::DiscoveredCluster* cluster : chosen) {
    SayNotes(session, *cluster);
    if (!args.file.empty()) return WriteFile(session, *cluster, args);
    if (cluster != chosen.front()) lines.emplace_back("---");
    std::string file = cluster->file();
    if (!file.empty() && file.back() == '\n') file.pop_back();
    lines.emplace_back(Sanitize(file));
  }
  return session.Show(response, lines);
}

Exit Remove(Session& session, const ClusterArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  v1::GetClusterRequest wanted;
  wanted.set_name(args.name);
  v1::GetClusterResponse found;
  grpc::Status status =
      session.Call(session.connection().clusters(), &Clusters::GetCluster, wanted, found);
  // A file that no longer parses can go all the same.
  if (!status.ok() && status.error_code() != grpc::StatusCode::INVALID_ARGUMENT) {
    return session.Fail(status);
  }
  if (!found.cluster().active_rollout().empty()) {
    session.Fail("rollout " + found.cluster().active_rollout() + " of cluster " + args.name +
                 " is still active; remove the cluster after it finishes");
    return Exit::kRefused;
  }
  if (!session.Confirm("Unregister cluster " + args.name +
                           "? It keeps running, and its snapshots and rollout history are kept.",
                       args.yes)) {
    return session.Fail("not removed: nothing was changed");
  }
  v1::RemoveClusterRequest request;
  request.set_name(args.name);
  v1::RemoveClusterResponse response;
  status =
      session.Call(session.connection().clusters(), &Clusters::RemoveCluster, request, response);
  if (!status.ok()) return session.Fail(status);
  Lines lines;
  for (const std::string& path : response.deleted_files())
    lines.emplace_back("deleted " + Sanitize(path));
  const std::string again = lines.empty() ? "drover cluster apply FILE" : "drover host add HOST";
  lines.emplace_back("cluster " + Sanitize(args.name) +
                     " is unregistered; to register it again: " + again);
  return session.Show(response.cluster(), lines);
}

// As `upgrade` has them, so that the checks are those of the plan.
void AddHow(ArgParser* sub, ClusterArgs& args) {
  AddWaive(sub, args.waive);
  sub->add_option("--strategy", args.strategy, "rolling or full, as for upgrade")
      ->OneOf({"rolling", "full"})
      ->type_name("STRATEGY");
  sub->add_flag("--accept-downtime", args.accept_downtime,
                "Allow downtime while the only cluster manager restarts, or for a full-cluster "
                "restart in single-host mode");
  ArgOption* const reason = sub->get_option("--reason");
  reason->remove_needs(sub->get_option("--waive"));
  sub->add_option("--own-backup", args.own_backup,
                  "Name of an external backup to rely on instead of a snapshot")
      ->type_name("NAME")
      ->needs(reason);
}

}  // namespace

grpc::Status FindCluster(Session& session, const std::string& name) {
  v1::GetClusterRequest request;
  request.set_name(name);
  v1::GetClusterResponse response;
  return session.Call(session.connection().clusters(), &Clusters::GetCluster, request, response);
}

void AddClusters(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("cluster", "Register, inspect and check clusters");
  group->require_subcommand(1);
  auto args = std::make_shared<ClusterArgs>();
  ArgParser* sub =
      group->add_subcommand("discover", "Generate a cluster file from the running containers");
  sub->add_option("name", args->name, "Only this cluster");
  sub->add_option("-o,--out", args->file, "Write the cluster file to this path")->type_name("FILE");
  sub->add_flag("--force", args->force,
                "Update members and endpoints in this cluster's file, or overwrite another file");
  OnRun(sub, selected, args, &Discover);
  AddClusterApply(*group, selected);
  sub = group->add_subcommand("ls", "List clusters");
  AddSelector(sub, args->choice.selector);
  OnRun(sub, selected, args, &List);
  Declare(sub, selected, {.login = local::LoginTo::kNamedOrAll});
  sub = group->add_subcommand("show", "Show a cluster and its nodes");
  AddName(sub, "name", args->name, "CLUSTER", "Cluster name");
  OnRun(sub, selected, args, &ShowOne);
  sub = group->add_subcommand("check", "Run the preflight checks without starting a rollout");
  AddName(sub, "name", args->name, "CLUSTER", "Cluster name")->required(false);
  AddChoice(sub, args->choice);
  sub->add_option("--to", args->to, "Target version or range, as for upgrade")
      ->type_name("VERSION");
  sub->add_option("--image", args->image, "Target image")->type_name("REF");
  sub->add_flag("--list", args->list, "List the available checks instead of running them");
  AddHow(sub, *args);
  OnRun(sub, selected, args, &Check);
  Declare(sub, selected, {.path = local::PathUse::kProject, .login = local::LoginTo::kNamedOrAll});
  sub = group->add_subcommand("remove", "Unregister a cluster without stopping it");
  AddName(sub, "name", args->name, "CLUSTER", "Cluster name");
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(sub, selected, args, &Remove);
  Declare(sub, selected, {.login = local::LoginTo::kNever});
  AddAdopt(*group, selected);
}

}  // namespace drover::cli
