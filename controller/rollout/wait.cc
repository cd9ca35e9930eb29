#include "controller/rollout/wait.h"

#include <map>

#include "common/base/words.h"

namespace drover::rollout {

std::string EndsWhen(const Wait& wait) {
  static const std::map<WaitKind, const char*> kTexts = {
      {WaitKind::kGate, "the stop gate passes"},
      {WaitKind::kHosts, "the hosts are free"},
      {WaitKind::kOperator, "drover rollout resume {}, or abort"},
      {WaitKind::kApproval, "drover rollout approve {}, or abort"},
      {WaitKind::kCleanup, "the cluster accepts the settings"},
      {WaitKind::kServing, "it serves without interruption"},
      {WaitKind::kCluster, "the cluster answers"},
      {WaitKind::kObservation, "the cluster and the hosts answer"},
      {WaitKind::kRequest, "the cluster processes the request"},
      {WaitKind::kRefusedRequest, "the cluster accepts the request"},
      {WaitKind::kSettings, "the cluster shows the new settings"},
      {WaitKind::kRestoredSettings, "the cluster shows the original settings"},
      {WaitKind::kLateRequest, "the request can no longer take effect"},
      {WaitKind::kFlush, "the flush ends"},
      {WaitKind::kGreen, "the shards have recovered"},
      {WaitKind::kPrimaries, "each of them is started"},
      {WaitKind::kShardCopies, "each shard has one"},
      {WaitKind::kVote, "the committed voting configuration excludes it"},
      {WaitKind::kSnapshot, "the snapshot is SUCCESS"},
      {WaitKind::kNodeLeaves, "GET _nodes does not list it"},
      {WaitKind::kNodeJoins, "GET _nodes lists it with {}"},
      {WaitKind::kNodeRejoins, "GET _nodes lists it"},
      {WaitKind::kNodeOrAgent, "GET _nodes lists it, or the agent connects"},
      {WaitKind::kAgentConnects, "the agent of {} connects"},
      {WaitKind::kAgentAnswers, "the agent answers"},
      {WaitKind::kOperation, "{} ends"},
      {WaitKind::kEngine, "the Engine answers"},
      {WaitKind::kRegistry, "the registry answers"},
      {WaitKind::kImages, "every host has the image"},
      {WaitKind::kContainerStarts, "it starts; fix the cause on {}, Drover keeps retrying"},
      {WaitKind::kContainerHealthy, "its container runs and is healthy"},
      {WaitKind::kRetry, "the delay is over"},
      {WaitKind::kFenced, "this controller stops"},
      {WaitKind::kDrained, "every node on {} is down"},
      {WaitKind::kUndrain, "drover host undrain {}"},
      {WaitKind::kWindow, "the maintenance window opens"},
      {WaitKind::kNodeAnswers, "it answers where it did before its stop"},
      {WaitKind::kStaysHealthy, "it has served for that long"},
      {WaitKind::kCopy, "the writes are copied"},
      {WaitKind::kHook, "{} succeeds"},
  };
  const auto found = kTexts.find(wait.ends_when.kind);
  if (found == kTexts.end()) return wait.ends_when.subject;
  return Replaced(found->second, "{}", wait.ends_when.subject);
}

}  // namespace drover::rollout
