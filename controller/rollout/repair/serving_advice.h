// What the owner can do if a node has no quorum, rejects requests or fails its health check.
#ifndef DROVER_CONTROLLER_ROLLOUT_REPAIR_SERVING_ADVICE_H_
#define DROVER_CONTROLLER_ROLLOUT_REPAIR_SERVING_ADVICE_H_

#include <optional>
#include <string>
#include <vector>
#include "controller/rollout/repair/advice.h"

namespace drover::rollout {

// Nothing unless `log` says that the node lacks the votes of others, or has no way to find them.
std::optional<Advice> AdviceForLostQuorum(const DiagnosedNode& node,
                                          const std::vector<std::string>& log);

// The Security plugin before 3.1 hides from requests that no cluster manager is elected.
bool MayAwaitElection(const ClusterSpec& spec, const World& world);
// Sets that fault if the log of a running node shows it, well after the last start of any node.
void FindLostQuorumInLogs(const ClusterSpec& spec, World* world);

// For a node that runs; nothing if it has none of these faults.
std::optional<Advice> AdviceForRunningNode(const DiagnosedNode& node, const ClusterSpec& spec,
                                           const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_REPAIR_SERVING_ADVICE_H_
