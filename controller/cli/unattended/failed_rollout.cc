#include "controller/cli/unattended/failed_rollout.h"

#include <algorithm>

#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/verdict.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

using RolloutStub = v1::RolloutService::Stub;

bool BlamesNewVersion(const v1::MemberProgress& node) { return node.failure().blames_container(); }

bool WasNeverStopped(const v1::MemberProgress& node) {
  return std::ranges::none_of(node.cells(), [](const v1::Cell& cell) {
    return cell.column() != v1::COLUMN_PREFETCH && cell.state() != v1::CELL_STATE_PENDING;
  });
}

// Writes can be counted only while the cluster answers, so this waits for Docker to restart a node.
StatusOr<v1::Plan> PlanLosslessRollback(Session& session, const v1::Rollout& rollout) {
  v1::RollBackRolloutRequest request;
  request.set_id(rollout.id());
  request.set_unattended(true);
  const Time until = session.env().clock->Now() + std::chrono::minutes(3);
  const auto fetch = [&] {
    return FetchClusterNow(session, rollout.cluster()).value_or(v1::Cluster());
  };
  const auto has_primaries = [](const v1::Cluster& one) {
    return one.health() == "green" || one.health() == "yellow";
  };
  for (bool is_first = true;; is_first = false) {
    if (!is_first) session.env().sleep(std::chrono::seconds(2));
    const v1::Cluster before = fetch();
    if (before.has_verdict() && !HasBadVerdict(before))
      return FailedPrecondition("every node serves again");
    const bool is_late = session.env().clock->Now() >= until;
    if (!is_first && !is_late && !has_primaries(before)) continue;
    v1::RollBackRolloutResponse response;
    const grpc::Status status =
        session.Call(session.connection().rollouts(), &RolloutStub::RollBackRollout, request,
                     response, kObserveTimeout);
    if (!status.ok()) return FailedPrecondition(status.error_message());
    if (!response.plan().unattended())
      return FailedPrecondition("the new version has opened no data");
    if (!IsBlocked(response.plan())) return response.plan();
    if (is_late || (has_primaries(before) && has_primaries(fetch())))
      return FailedPrecondition(DescribeFirstBlock(response.plan().checks()));
  }
}

RunFailure RollBackWithoutLoss(Session& session, const v1::Rollout& rollout) {
  const std::string failed =
      rollout.cluster() + ": " + rollout.to_version() + " has failed: " + rollout.reason();
  session.Say("Checking whether a rollback of " + rollout.cluster() + " would lose anything.");
  const StatusOr<v1::Plan> plan = PlanLosslessRollback(session, rollout);
  if (!plan.ok()) {
    return {Exit::kPaused, failed + "; it was not rolled back: " + Message(plan.status()) +
                               "; for your choices: drover rollout show " + rollout.id()};
  }
  PlanArgs confirmed;
  confirmed.yes = true;
  const Exit exit = RunPlan(session, confirmed, *plan);
  if (exit == Exit::kOk || exit == Exit::kProblems)
    return {Exit::kRolledBack,
            failed + "; Drover has rolled back to " + rollout.from_version() +
                (exit == Exit::kOk ? "" : ", with problems: drover status " + rollout.cluster())};
  if (exit == Exit::kFailed)
    return {exit, failed + "; its rollback has failed too: drover rollout show " + plan->id()};
  return {exit == Exit::kWatchEnded ? exit : Exit::kPaused,
          failed + "; its rollback has not finished: drover status " + rollout.cluster()};
}

RunFailure HandleOutcome(Session& session, const PlanArgs& args, const v1::Rollout& rollout) {
  const std::string& id = rollout.id();
  const Exit exit = ExitOf(rollout);
  const std::string what =
      rollout.cluster() + ": " + KindWord(rollout.kind()) + " to " + rollout.to_version();
  const std::string next = "; next: drover rollout show " + id;
  if (exit == Exit::kWatchEnded) return {exit, what + " is still running" + next};
  if (exit == Exit::kRolledBack) return {exit, what + " has finished" + next};
  if (exit == Exit::kProblems)
    return {exit, what + " has finished, but " + rollout.problems(0).text()};
  if (const std::string block = DescribeFirstBlock(rollout.checks());
      exit == Exit::kRefused && !block.empty())
    return {exit, what + " was refused: " + block};
  if (exit != Exit::kPaused) return {exit, what + " has ended: " + rollout.reason() + next};
  const bool is_ours =
      rollout.unattended() && rollout.kind() == v1::ROLLOUT_KIND_UPGRADE &&
      rollout.pause_cause() == v1::PAUSE_CAUSE_FAILURE && !rollout.returned_to_service() &&
      std::ranges::count(rollout.holds(), v1::PAUSE_CAUSE_OPERATOR, &v1::Hold::cause) == 0;
  if (is_ours && std::ranges::all_of(rollout.members(), WasNeverStopped) &&
      AbortPausedRollout(session, id, rollout.sequence(), "the next run tries again"))
    return {Exit::kFailed, what + " failed before it stopped a node: " + rollout.reason()};
  if (is_ours && !args.leave_failed && std::ranges::any_of(rollout.members(), BlamesNewVersion))
    return RollBackWithoutLoss(session, rollout);
  return {exit, what + " is paused: " + rollout.reason() + next};
}

}  // namespace

std::optional<v1::Rollout> FetchRolloutNow(Session& session, const std::string& id) {
  v1::GetRolloutRequest request;
  request.set_id(id);
  v1::GetRolloutResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &RolloutStub::GetRollout, request, response);
  return status.ok() ? std::optional(response.rollout()) : std::nullopt;
}

std::string DescribeFirstBlock(const google::protobuf::RepeatedPtrField<v1::CheckResult>& checks) {
  const auto check = std::ranges::find(checks, v1::VERDICT_BLOCK, &v1::CheckResult::verdict);
  if (check == checks.end()) return "";
  // A script does not fit into one line.
  const bool fits = !check->remedy().empty() && check->remedy().find('\n') == std::string::npos;
  return check->evidence() + " (" + check->id() + ")" + (fits ? "; " + check->remedy() : "");
}

bool AbortPausedRollout(Session& session, const std::string& id, uint64_t sequence,
                        const std::string& reason) {
  v1::AbortRolloutRequest request;
  request.set_id(id);
  request.set_reason(reason);
  v1::AbortRolloutResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &RolloutStub::AbortRollout, request, response,
                   kObserveTimeout);
  return status.ok() && Watch(session, {.id = id, .since = sequence}) == Exit::kAborted;
}

std::optional<RunFailure> HandleFailedRollout(Session& session, const PlanArgs& args,
                                              const std::string& id) {
  const std::optional<v1::Rollout> found = FetchRolloutNow(session, id);
  if (!found || ExitOf(*found) == Exit::kOk) return std::nullopt;
  RunFailure failure = HandleOutcome(session, args, *found);
  failure.why = WithServices(session, found->members(), failure.why);
  return failure;
}

}  // namespace drover::cli
