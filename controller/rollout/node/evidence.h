// What a rollout remembers about its nodes gives way to what the hosts and the cluster show. People
// start and stop containers by hand, above all while a rollout is paused.
#ifndef DROVER_CONTROLLER_ROLLOUT_NODE_EVIDENCE_H_
#define DROVER_CONTROLLER_ROLLOUT_NODE_EVIDENCE_H_

#include "controller/rollout/rollout.h"

namespace drover::rollout {

class Engine;

// Updates which nodes serve, which image has opened their data, and whether the backups are still
// current. A node whose host was not inspected stays as it is. True if a node's state has changed.
bool ApplyEvidence(Engine& e, const World& world);

// The same on a copy, for planning.
Rollout WithEvidence(const Rollout& rollout, const World& world);

// The node's service as its agent has just inspected it; null if it could not.
const ServiceView* InspectedService(const PlannedMember& node, const World& world);

// Whether the rollout has ordered a stop of the node at some time.
inline bool WasStoppedOnce(const MemberState& member) {
  return member.cells[static_cast<size_t>(Cell::kStop)].started_at.has_value();
}

// Whether the rollout has begun with the node, and still has work to do on it.
inline bool IsUnfinished(const MemberState& member) {
  return WasStoppedOnce(member) && member.step != MemberStep::kDone && !member.skipped;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_NODE_EVIDENCE_H_
