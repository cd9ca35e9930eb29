// What the rollouts of one drain know of each other. Like the host locks, it is not stored: the
// driver derives it from the committed rollouts, right before a step.
#ifndef DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAIN_PEERS_H_
#define DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAIN_PEERS_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/rollout/event.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// Null if the rollout drains no host.
const DrainRequest* DrainOf(const Rollout& rollout);

// Whether all its nodes are at HELD, and it is not on its way to an end.
bool HoldsNodes(const Rollout& rollout);

// Its held nodes whose containers have started again, according to `host`.
std::vector<std::string> RunningAgain(const Rollout& rollout, const HostView& host);

// `peers` are the other rollouts of the drain that exist.
DrainPeers PeersOf(const Rollout& asking, const std::vector<const Rollout*>& peers, Time now);

// Whether it has stopped no node and is not at its gate, where it would notice its peers.
bool IsPreparing(const Rollout& rollout);

// FAILED_PRECONDITION if the request would start nodes while the host runs the action of `first`.
Status CheckActionAllows(const Rollout& first, const Asked& asked);

// Whether a request that `asked_of` accepts also goes to `peer`.
bool AppliesToPeer(const Asked& asked, const Rollout& asked_of, const Rollout& peer);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAIN_PEERS_H_
