// Promise 10: whatever is outstanding has a wait that says what for, since when and until when.
#include "controller/rollout/engine.h"

namespace drover::rollout {
namespace {

struct Words {
  std::string reason;
  WaitCondition ends_when;
  std::optional<Time> until;
};

// For an action whose step did not say more. Limits are those of the calls themselves.
struct ActionWords {
  const Engine& e;

  Words operator()(const ObserveWorld&) const {
    return {"the cluster state", {WaitKind::kCluster}, {}};
  }
  Words operator()(const StartOperation& start) const {
    const std::string& host = start.order.host;
    if (e.Lost(host)) {
      return {"the agent of " + host + ", which is not connected",
              {WaitKind::kAgentConnects, host},
              {}};
    }
    const std::string verb = OperationInWords(start.order.verb);
    return {verb + " on " + start.order.host, {WaitKind::kOperation, verb}, start.order.deadline};
  }
  Words operator()(const CancelOperation&) const { return {"a cancel", {WaitKind::kCluster}, {}}; }
  Words operator()(const TakeSnapshot& take) const {
    return {"snapshot " + take.name, {WaitKind::kCluster}, {}};
  }
  Words operator()(const DeleteSnapshot& order) const {
    return {"the unfinished snapshot " + order.name + " to be deleted", {WaitKind::kCluster}, {}};
  }
  Words operator()(const PutSettings&) const {
    return {"a cluster settings update", {WaitKind::kCluster}, {}};
  }
  Words operator()(const ClearArchived&) const {
    return {"archived settings to be removed", {WaitKind::kCluster}, {}};
  }
  Words operator()(const Flush&) const { return {"the flush", {WaitKind::kFlush}, {}}; }
  Words operator()(const RetryFailedShards&) const {
    return {"stuck shard recoveries to be retried", {WaitKind::kCluster}, {}};
  }
  Words operator()(const AddVotingExclusion&) const {
    return {"the vote to move to the other cluster manager", {WaitKind::kCluster}, {}};
  }
  Words operator()(const ClearVotingExclusions&) const {
    return {"the voting exclusions to be cleared", {WaitKind::kCluster}, {}};
  }
  Words operator()(const StopPolicies&) const {
    return {"snapshot policies to be stopped", {WaitKind::kCluster}, {}};
  }
  Words operator()(const StartPolicies&) const {
    return {"snapshot policies to be started again", {WaitKind::kCluster}, {}};
  }
  Words operator()(const RegisterRepository& order) const {
    return {"repository " + order.name + " to be registered", {WaitKind::kCluster}, {}};
  }
  Words operator()(const RestoreSnapshot& order) const {
    return {"snapshot " + order.snapshot + " to be restored", {WaitKind::kCluster}, {}};
  }
  Words operator()(const RestoreMetadata&) const {
    return {"repositories to be registered and indexes to be closed", {WaitKind::kCluster}, {}};
  }
  Words operator()(const CopyWrites&) const {
    return {"the copy of the writes", {WaitKind::kCopy}, {}};
  }
  Words operator()(const AwaitHealth& await) const {
    return {"the cluster's health", {WaitKind::kCluster}, e.now() + await.timeout};
  }
  Words operator()(const ReadNodes&) const {
    return {"the list of nodes", {WaitKind::kCluster}, {}};
  }
  Words operator()(const ReadContainer& read) const {
    return {"the container of " + read.service + " on " + read.host, {WaitKind::kAgentAnswers}, {}};
  }
  Words operator()(const ReadLog& read) const {
    return {"the log of " + read.service + " on " + read.host, {WaitKind::kAgentAnswers}, {}};
  }
  Words operator()(const SetTimer& timer) const {
    return {"the next try", {WaitKind::kRetry}, timer.at};
  }
};

// Kept although no action is outstanding: an operator, or the members' own waits, end it.
bool OwnWaitStands(Phase phase) {
  return phase == Phase::kPaused || phase == Phase::kPrefetching || phase == Phase::kPlanned;
}

}  // namespace

void Engine::TidyWaits() {
  if (HasEnded(r().phase)) return;
  const bool shards = r().phase == Phase::kRolling && Busy(kOwnSlot);
  const bool hooks = WaitsFor(r().wait, WaitKind::kHook);
  if (!Busy(kOwnSlot) && !hooks && !OwnWaitStands(r().phase)) r().wait.reset();
  for (int i = 0; i < slots(); ++i) {
    const bool recovers = shards && member(i).step == MemberStep::kRecovered;
    if (!Busy(i) && !recovers) member(i).wait.reset();
  }
  for (const Outstanding& o : r().outstanding) {
    if (o.member == kClockSlot || o.member == kHookSlot) continue;
    const std::optional<Wait>& wait = o.member == kOwnSlot ? r().wait : member(o.member).wait;
    if (wait) continue;
    const Words words = std::visit(ActionWords{*this}, o.action);
    WaitFor(o.member, words.reason, words.until, words.ends_when);
  }
}

}  // namespace drover::rollout
