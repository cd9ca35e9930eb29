// What a resume does with nodes whose health has paused the rollout.
#ifndef DROVER_CONTROLLER_ROLLOUT_HEALTH_RETRYING_H_
#define DROVER_CONTROLLER_ROLLOUT_HEALTH_RETRYING_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// The node was started before that pause, and has not been stopped or accepted since.
inline bool AwaitsRetry(const MemberState& m) {
  return m.watch.retried_at && m.step < MemberStep::kStop && !m.skipped;
}

// On a resume, before the failures are cleared. The healthy time begins again.
void RetryUnhealthyNodes(Engine& e);
// Makes the batch of such a node the current one, unless that has a node down.
void TakeRetriesFirst(Engine& e);
// Whether such a node is out of the cluster, so that shards may wait for it.
bool IsRetriedNodeDown(const Engine& e, const ClusterObservation& cluster);
// At the gate: one that is in the cluster restarts if its files have changed, or it does not
// answer.
void RecordNeededRestarts(Engine& e, const StopGate& gate);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_HEALTH_RETRYING_H_
