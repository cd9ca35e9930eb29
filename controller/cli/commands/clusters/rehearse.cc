// `drover rehearse`: what the next version makes of a cluster's data and searches.
#include "controller/cli/commands/clusters/rehearse.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/rehearsal.h"
#include "controller/cli/render/short/short_plan.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

struct RehearseArgs : RehearsalArgs {
  std::string cluster, to, image;
  bool yes = false;
  std::string waive_reason;
};

v1::RehearseRequest RehearseRequestOf(const RehearseArgs& args) {
  v1::RehearseRequest request;
  request.set_cluster(args.cluster);
  request.set_to_version(args.to);
  request.set_image(args.image);
  request.set_host(args.host);
  request.set_snapshot(args.snapshot);
  for (const std::string& index : args.indices) request.add_indices(index);
  request.set_sample(args.sample);
  request.set_all_indices(args.all);
  request.set_keep(args.keep);
  request.set_compare(true);
  for (const v1::GivenSearch& search : args.searches.searches) *request.add_searches() = search;
  request.set_waive_reason(args.waive_reason);
  return request;
}

// `all` gets every message in one.
grpc::Status FollowRehearsal(Session& session, const v1::RehearseRequest& request,
                             v1::RehearseResponse& all) {
  grpc::ClientContext context;
  session.SetDeadline(context);
  const Interrupts::Scope scope(*session.env().interrupts, [&context] { context.TryCancel(); });
  const auto reader = session.connection().rehearsals().Rehearse(&context, request);
  all.Clear();
  for (v1::RehearseResponse step; reader->Read(&step); all.MergeFrom(step))
    session.SayLines(RenderRehearsalStep(request.cluster(), step, session.ErrView()));
  all.clear_took();
  all.clear_detail();
  return reader->Finish();
}

// kOk if it has come to a verdict, which is in `all`.
Exit RunRehearsal(Session& session, const RehearseArgs& args, v1::RehearseResponse& all) {
  v1::RehearseRequest request = RehearseRequestOf(args);
  grpc::Status status = FollowRehearsal(session, request, all);
  if (all.has_full_copy_bytes()) {
    session.Say("The node's files cannot be linked, so the rehearsal needs a full copy of " +
                FormatBytes(all.full_copy_bytes()) + ".");
    if (!session.Confirm("Copy them?", args.yes)) return Exit::kError;
    request.set_full_copy(true);
    status = FollowRehearsal(session, request, all);
  }
  if (status.error_code() == grpc::StatusCode::CANCELLED) {
    session.Say("interrupted: the controller will remove the rehearsal node");
    return Exit::kAborted;
  }
  if (!status.ok()) return session.Fail(status);
  v1::RehearsalComparison& comparison = *all.mutable_comparison();
  if (const auto& lines = args.searches.skipped_lines; !lines.empty()) {
    comparison.add_left_out("Not sent from " + args.searches.name +
                            (lines.size() == 1 ? ", because it is not a search: line "
                                               : ", because they are not searches: lines ") +
                            Joined(lines, ", ") + ".");
  }
  return Exit::kOk;
}

// Sets the version and image that the plan ends with.
void AimAtTarget(const v1::Plan& plan, RehearseArgs& args) {
  args.to = plan.final_version().empty() ? plan.to_version() : plan.final_version();
  if (plan.final_version().empty() && !plan.members().empty())
    args.image = plan.members(0).to_image();
}

// What the rehearsal has left, and what the owner can do about a difference.
void SayWhatFollows(Session& session, const RehearseArgs& args, const v1::RehearseResponse& all) {
  const std::string container = Sanitize(all.place().container());
  if (all.has_taken_snapshot()) {
    session.Say("The new snapshot stays. To delete it: drover snapshot delete " + args.cluster +
                " " + Sanitize(all.taken_snapshot()));
  }
  if (args.keep) {
    session.Say("The temporary node is kept on host " + Sanitize(all.place().host()) +
                ", until another rehearsal starts there or its agent restarts.");
    session.Say("  To query it there: docker exec " + container + " curl -s localhost:9200");
    session.Say("  To remove it: docker rm -f -v " + container);
  }
  if (!HasDifferences(all)) return;
  session.Say(
      "Next: adapt these searches or reindex their indexes, and rehearse again. For known causes, "
      "see docs/reference/versions.md. If only a reindex on the new version helps, upgrade with "
      "--waive rehearsal and a --reason, and reindex then.");
  if (!args.keep)
    session.Say(
        "To query the new version yourself, add --keep. -o json has the body of each search that "
        "Drover made.");
}

Exit Rehearse(Session& session, const RehearseArgs& given) {
  if (const Status shows = session.CanShow(); !shows.ok()) return session.Fail(shows);
  RehearseArgs args = given;
  args.cluster = local::ClusterNamed(session.local(), given.cluster);
  if (IsVersionRange(args.to)) {
    // The same release that an upgrade would choose.
    PlanArgs upgrade;
    upgrade.cluster = args.cluster;
    upgrade.to = args.to;
    upgrade.image = args.image;
    v1::Plan plan;
    const grpc::Status planned = CreatePlan(session, local::WithDefaults(session, upgrade), plan);
    if (!planned.ok()) return session.Fail(planned);
    if (ChangesNothing(plan) || plan.to_version() == plan.from_version()) {
      for (const std::string& note : plan.target_notes()) session.Say(Sanitize(note));
      session.Fail("nothing was rehearsed: --to " + args.to + " allows no release newer than " +
                   Sanitize(plan.from_version()));
      return Exit::kRefused;
    }
    AimAtTarget(plan, args);
  }
  v1::RehearseResponse all;
  if (const Exit ran = RunRehearsal(session, args, all); ran != Exit::kOk) return ran;
  // Without a comparison, a file of searches has shown nothing.
  if (!args.searches.name.empty() && !all.place().has_current_version())
    all.set_verdict(v1::REHEARSAL_VERDICT_FAILED);
  const Exit shown = session.Show(all, RenderRehearsal(all, args.searches.name, session.OutView()));
  if (shown != Exit::kOk) return shown;
  SayWhatFollows(session, args, all);
  const bool passed = all.verdict() == v1::REHEARSAL_VERDICT_PASSED;
  session.Say(
      (passed ? "passed: " : "failed: ") + RehearsalInWords(all) +
          (passed || all.has_taken_snapshot() ? "" : "; nothing in the cluster was changed"),
      passed ? Tone::kGood : Tone::kBad);
  return passed ? Exit::kOk : Exit::kRefused;
}

// The file is read with the command line, so that a broken one starts nothing.
ArgOption* AddSearches(ArgParser* sub, SearchFile& file) {
  return sub
      ->add_option_function(
          "--searches",
          [&file](const std::string& path) -> std::string {
            StatusOr<SearchFile> read = ReadSearchFile(path);
            if (!read.ok()) return Message(read.status());
            file = *std::move(read);
            return "";
          },
          "Also compare the searches in this file, from Dev Tools, an .http file, curl commands or "
          "_msearch")
      ->type_name("FILE");
}

void AddRehearsalOptions(ArgParser* sub, RehearsalArgs& args) {
  AddSearches(sub, args.searches);
  sub->add_option("--host", args.host,
                  "Host to rehearse on (default: the one with the most free resources)")
      ->type_name("HOST");
  sub->add_option("--snapshot", args.snapshot,
                  "Rehearse on this snapshot (default: a copy of a single node, or else a recent "
                  "or new snapshot)")
      ->type_name("SNAPSHOT");
  auto* const indices =
      sub->add_option("--indices", args.indices, "Comma-separated indexes to rehearse")
          ->type_name("INDEX")
          ->delimiter(',');
  auto* const sample = sub->add_option("--sample", args.sample,
                                       "With a snapshot: rehearse at least this many indexes of "
                                       "each creation version (default 2)")
                           ->InRange(1, 1000);
  auto* const all =
      sub->add_flag("--all-indices", args.all, "With a snapshot: rehearse all indexes");
  indices->excludes(sample);
  indices->excludes(all);
  sample->excludes(all);
  sub->add_flag("--keep", args.keep, "Keep the rehearsal's temporary node for inspection");
}

int64_t MajorOf(const std::string& version) { return std::strtoll(version.c_str(), nullptr, 10); }

}  // namespace

std::optional<Exit> RehearseFirst(Session& session, const PlanArgs& args, const v1::Plan& plan) {
  if (!args.rehearse) return std::nullopt;
  const bool is_waived = std::ranges::count(args.waive.checks, kRehearsalWaiver) > 0;
  RehearseArgs rehearsal{args.rehearsal, plan.cluster(), "",
                         args.image,     args.yes,       is_waived ? args.waive.reason : ""};
  AimAtTarget(plan, rehearsal);
  session.Say("");
  v1::RehearseResponse all;
  const Exit ran = RunRehearsal(session, rehearsal, all);
  if (ran == Exit::kAborted) return ran;
  if (ran == Exit::kOk) {
    session.Explain(RenderRehearsal(all, rehearsal.searches.name,
                                    session.is_table() ? session.OutView() : session.ErrView()));
    SayWhatFollows(session, rehearsal, all);
    if (all.verdict() == v1::REHEARSAL_VERDICT_PASSED && all.place().has_current_version()) {
      session.Say("passed: " + RehearsalInWords(all), Tone::kGood);
      return std::nullopt;
    }
  }
  const std::string why = ran == Exit::kOk
                              ? "in the rehearsal, " + RehearsalInWords(all)
                              : "the rehearsal did not finish" +
                                    (args.unattended ? ": " + session.last_error() : std::string());
  if (is_waived) {
    session.Say("waived: " + why, Tone::kWarn);
    return std::nullopt;
  }
  const std::string refusal =
      "refused: " + why + "; the upgrade has not started. To upgrade anyway, add --waive " +
      kRehearsalWaiver + (args.waive.reason.empty() ? " --reason TEXT" : "");
  // An unattended run prints it as its last line.
  if (args.unattended) {
    session.set_last_error(refusal);
  } else {
    session.Fail(refusal);
  }
  return Exit::kRefused;
}

Lines PlanLinesFor(const PlanArgs& args, const v1::Plan& plan, const View& view) {
  Lines lines = local::PlanLines(plan, view);
  const auto minor = [](const std::string& version) {
    return version.substr(0, version.rfind('.'));
  };
  const std::string& from = plan.from_version();
  const bool reaches_end =
      !plan.final_version().empty() && MajorOf(plan.final_version()) <= MajorOf(from) + 1;
  const std::string& to = reaches_end ? plan.final_version() : plan.to_version();
  const bool has_nodes = !plan.members().empty() && !plan.members(0).roles().empty();
  if (plan.kind() != v1::ROLLOUT_KIND_UPGRADE || args.rehearse || args.adopt || args.unattended ||
      plan.has_ends() || !has_nodes || IsBlocked(plan) || ChangesNothing(plan) ||
      minor(from) == minor(to))
    return lines;
  std::string image = args.image;
  // A vendor's tag does not follow from the version.
  if (const std::string& planned = plan.members(0).to_image();
      !reaches_end && (args.from_files || planned.find(to) == std::string::npos))
    image = planned;
  AppendPlanRow(lines, "Rehearse",
                "unless you have compared your searches: drover rehearse " + plan.cluster() +
                    " --to " + to + (image.empty() ? "" : " --image " + ShellWord(image)),
                Tone::kPlain, view);
  return lines;
}

void AddRehearseFirst(ArgParser* sub, PlanArgs& args) {
  ArgOption* const rehearse =
      sub->add_flag("--rehearse", args.rehearse,
                    "Rehearse first, and refuse the upgrade if a search or write differs");
  AddRehearsalOptions(sub, args.rehearsal);
  for (const char* name :
       {"--searches", "--host", "--snapshot", "--indices", "--sample", "--all-indices", "--keep"})
    sub->get_option(name)->needs(rehearse);
}

void AddRehearsals(ArgParser& app, Command& selected) {
  auto args = std::make_shared<RehearseArgs>();
  ArgParser* sub = app.add_subcommand(
      "rehearse", "Compare your searches on a temporary node of another version, without downtime");
  AddName(sub, "cluster", args->cluster, "CLUSTER", "Cluster name");
  sub->add_option("--to", args->to,
                  "Target version, or the newest in a range: 3.8, 3, patch or latest")
      ->type_name("VERSION")
      ->required();
  sub->add_option("--image", args->image,
                  "Target image (default: the current image with a new tag)")
      ->type_name("REF");
  AddRehearsalOptions(sub, *args);
  sub->add_flag("-y,--yes", args->yes, "Do not ask before a full copy of the data");
  OnRun(sub, selected, args, &Rehearse);
  Declare(sub, selected, {.path = local::PathUse::kProject});
}

}  // namespace drover::cli
