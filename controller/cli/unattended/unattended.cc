#include "controller/cli/unattended/unattended.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "common/base/words.h"
#include "controller/cli/backup/backup.h"
#include "controller/cli/commands/rollouts/keep_backups.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/render/campaign.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/text.h"
#include "controller/cli/unattended/failed_rollout.h"
#include "controller/cli/unattended/final_health.h"
#include "controller/cli/unattended/last_run.h"

namespace drover::cli {
namespace {

// The next night's run takes over what is still open.
constexpr Millis kLongestRun = std::chrono::hours(12);

RunFailure FailedCall(Session& session, const grpc::Status& status) {
  const Exit exit = session.Fail(status);
  return {exit, session.last_error()};
}

void AddIfNotCurrent(const PlanArgs& args, const std::string& cluster,
                     const v1::ReleaseLookup& lookup, RunFailures* failures) {
  if (!lookup.held_back().empty()) {
    failures->push_back({Exit::kNotCurrent, cluster + " is not current: " + lookup.held_back() +
                                                " is held back: " + lookup.reason()});
  } else if (!lookup.incomplete().empty() && !args.offline) {
    failures->push_back(
        {Exit::kNotCurrent, cluster + " may not be current: " + lookup.incomplete() +
                                "; if you load the images yourself, add --offline"});
  }
}

RunFailures HandleCampaign(Session& session, const PlanArgs& args, const std::string& id) {
  v1::Campaign campaign;
  if (const grpc::Status status = FetchCampaign(session, id, campaign); !status.ok())
    return {FailedCall(session, status)};
  const Exit exit = ExitOf(campaign);
  const bool is_open = !HasEnded(campaign.state());
  const std::string next = "; next: drover rollout show " + id;
  RunFailures failures, behind;
  for (const v1::CampaignCluster& row : campaign.clusters()) {
    const v1::ClusterStanding standing = row.standing();
    if (standing == v1::CLUSTER_STANDING_DONE) {
      AddIfNotCurrent(args, row.name(), row.lookup(), &behind);
    } else if (standing == v1::CLUSTER_STANDING_LEFT) {
      behind.push_back({Exit::kNotCurrent, row.name() + " was left out" + next});
    } else if (standing == v1::CLUSTER_STANDING_FAILED ||
               standing == v1::CLUSTER_STANDING_BLOCKED ||
               standing == v1::CLUSTER_STANDING_UNREACHABLE) {
      const auto handled = row.rollout_id().empty()
                               ? std::nullopt
                               : HandleFailedRollout(session, args, row.rollout_id());
      failures.push_back({exit, handled ? handled->why : row.name() + ": " + row.reason()});
    }
  }
  if (is_open || exit == Exit::kAborted) {
    std::string text = "campaign " + id +
                       (!is_open                ? " was aborted"
                        : exit == Exit::kPaused ? " waits for you"
                                                : " is still running");
    if (failures.empty()) {
      failures.push_back(
          {exit, text + (campaign.reason().empty() ? "" : ": " + campaign.reason()) + next});
    } else {
      failures.front().why.insert(0, text + ": ");
    }
  }
  failures.insert(failures.end(), behind.begin(), behind.end());
  return failures;
}

RunFailures UpgradeSelected(Session& session, const SeveralArgs& args) {
  const v1::ListCampaignsResponse known = KnownCampaigns(session);
  RunFailures earlier;
  for (const v1::Campaign& open : known.campaigns()) {
    if (HasEnded(open.state()) || !open.cluster().empty() || open.kind() != args.kind ||
        open.selector() != args.choice.selector || open.to_version() != args.to)
      continue;
    session.Say("campaign " + open.id() + " has not finished; attaching to it");
    if (FollowCampaign(session, {.id = open.id(), .since = open.sequence()}) == Exit::kOk) continue;
    earlier = HandleCampaign(session, args, open.id());
    // The controller decides whether a newer release ends a campaign that has stopped.
    if (!earlier.empty() && open.state() != v1::CAMPAIGN_STATE_STOPPED) return earlier;
  }
  std::string id;
  const Exit exit = StartCampaign(session, args, &id);
  if (id.empty()) return earlier.empty() ? RunFailures{{exit, session.last_error()}} : earlier;
  return HandleCampaign(session, args, id);
}

// What an earlier run has left open, for example at a reboot. Empty once nothing is.
RunFailures FinishOpenWork(Session& session, const PlanArgs& args) {
  const auto all = local::ListOpenWork(session.connection());
  if (!all.ok()) return {{Exit::kError, "cannot list the open rollouts: " + Message(all.status())}};
  const auto open = std::ranges::find(*all, args.cluster, &local::OpenWork::cluster);
  if (open == all->end()) return {};
  if (open->is_campaign) {
    if (FollowCampaign(session, {.id = open->id}) == Exit::kOk) return {};
    return HandleCampaign(session, args, open->id);
  }
  if (!open->paused_at) {
    session.Say("rollout " + open->id + " has not finished; attaching to it");
    Watch(session, {.id = open->id});
  } else if (v1::Plan plan;
             CreatePlan(session, args, plan).ok() && plan.lookup().supersedes() == open->id &&
             AbortPausedRollout(session, open->id, *open->paused_at,
                                "the newer release " + plan.to_version() + " is tried")) {
    return {};
  }
  const std::optional<RunFailure> failure = HandleFailedRollout(session, args, open->id);
  return failure ? RunFailures{*failure} : RunFailures();
}

RunFailures UpgradeOneCluster(Session& session, const PlanArgs& args) {
  RunFailures failures = FinishOpenWork(session, args);
  if (!failures.empty()) return failures;
  v1::Plan plan;
  if (const grpc::Status status = CreatePlan(session, args, plan); !status.ok())
    return {FailedCall(session, status)};
  const Exit exit = RunPlan(session, args, plan);
  if (exit == Exit::kOk) {
    AddIfNotCurrent(args, args.cluster, plan.lookup(), &failures);
    return failures;
  }
  if (IsBlocked(plan))
    return {{exit, args.cluster + " was not changed: " +
                       WithServices(session, plan.members(), DescribeFirstBlock(plan.checks()))}};
  if (const auto failure = HandleFailedRollout(session, args, plan.id())) return {*failure};
  // Each of several hops has a plan of its own.
  if (exit == Exit::kPaused) failures = FinishOpenWork(session, args);
  if (!failures.empty()) return failures;
  return {{exit, session.last_error().empty()
                     ? "the upgrade has not finished; next: drover status " + args.cluster
                     : session.last_error()}};
}

// A rollout that has changed something explains bad health, and bad health explains a refusal.
int Urgency(const RunFailure& failure) {
  switch (failure.exit) {
    case Exit::kPaused:
    case Exit::kRolledBack:
    case Exit::kFailed:
    case Exit::kWatchEnded:
      return 2;
    default:
      return failure.exit == Exit::kProblems ? 1 : 0;
  }
}

std::string InOneLine(const std::string& text) { return Sanitize(Replaced(text, "\n", "; ")); }

}  // namespace

Exit ReportFailures(Session& session, const RunFailures& failures) {
  const RunFailure& worst = *std::ranges::max_element(failures, {}, Urgency);
  for (const RunFailure& other : failures) {
    if (&other != &worst) session.Say("also: " + InOneLine(other.why), Tone::kWarn);
  }
  session.Say("failed: " + InOneLine(worst.why), Tone::kBad);
  RecordRun(session, "failed: " + InOneLine(worst.why));
  return worst.exit;
}

void AddUnattended(ArgParser* sub, PlanArgs& args) {
  ArgOption* const unattended =
      sub->add_flag("--unattended", args.unattended,
                    "For a timer: change only the image, watch the new version, and exit with 0 "
                    "only if every cluster is healthy, writable and current. Implies --yes")
          ->excludes(sub->get_option("--detach"));
  sub->add_flag("--offline", args.offline,
                "With --unattended: do not fail if the registry cannot be asked")
      ->needs(unattended);
}

Exit UpgradeUnattended(Session& session, const SeveralArgs& given) {
  session.KeepRolloutIds();
  SeveralArgs args{local::WithDefaults(session, given), given.wave};
  args.yes = true;
  if (const Status valid = CheckCommand(args); !valid.ok()) return session.Fail(valid);
  v1::ListClustersResponse selected;
  if (const grpc::Status status = FetchSettledClusters(session, args, selected); !status.ok())
    return ReportFailures(session, {FailedCall(session, status)});
  if (selected.clusters().empty() && !args.choice.empty())
    return ReportFailures(session,
                          {{Exit::kError, "no cluster is selected; see drover cluster ls"}});
  session.set_watch_deadline(std::chrono::steady_clock::now() + session.Patience(kLongestRun));
  RunFailures failures =
      args.choice.empty() ? UpgradeOneCluster(session, args) : UpgradeSelected(session, args);
  const Exit upgraded = failures.empty() ? Exit::kOk : failures.front().exit;
  const bool was_interrupted =
      upgraded == Exit::kWatchEnded && std::chrono::steady_clock::now() < session.watch_deadline();
  if (was_interrupted) return ReportFailures(session, failures);
  const Status upload = UploadAfterUpgrade(session, args, upgraded);
  // After the upload, which can take hours. Before the removal, which may end a write block that
  // the owner has to hear of.
  RunFailures unhealthy = FindUnhealthyClusters(session, args, upgraded != Exit::kRefused);
  if (upgraded == Exit::kWatchEnded && !unhealthy.empty()) {
    // "Still running" alone would hide an outage from whoever reads only the last line.
    failures.front().why.insert(0, unhealthy.front().why + "; ");
    unhealthy.erase(unhealthy.begin());
  }
  failures.insert(failures.end(), unhealthy.begin(), unhealthy.end());
  if (!upload.ok()) failures.push_back({Exit::kProblems, Message(upload)});
  if (KeepNewestBackups(session, args, Exit::kOk) != Exit::kOk)
    failures.push_back({Exit::kError, "old backups could not be removed; next: drover leftovers"});
  if (!failures.empty()) return ReportFailures(session, failures);
  session.Say("ok: " + (args.choice.empty() ? Sanitize(args.cluster) : "every selected cluster") +
                  " is healthy, writable and current",
              Tone::kGood);
  RecordRun(session, "");
  return Exit::kOk;
}

}  // namespace drover::cli
