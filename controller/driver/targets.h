// Asks the hosts which releases exist and what an image contains, to make a target exact.
#ifndef DROVER_CONTROLLER_DRIVER_TARGETS_H_
#define DROVER_CONTROLLER_DRIVER_TARGETS_H_

#include <string>
#include <vector>

#include "controller/fleet/agents.h"
#include "controller/rollout/planning/releases.h"

namespace drover::driver {

// From the registry, or else those that every host of the cluster has. Blocks.
StatusOr<fleet::ImageTags> FindTags(fleet::Agents& agents, const rollout::ClusterSpec& spec,
                                    const rollout::RunningRelease& running,
                                    const std::string& image);

// Whether MakeTargetExact can have anything to do.
bool MayNeedLookup(const rollout::PlanRequest& request, const rollout::ClusterSpec& spec);

struct ExactTarget {
  rollout::PlanRequest request;
  bool reached = false;  // there is nothing to upgrade; `request.to_version` is the running one
};
// Turns a range, a vendor's tag or an image alone into an OpenSearch version. `world` has the nodes
// and the hosts' last reports. Blocks, and may pull an image to read its version.
StatusOr<ExactTarget> MakeTargetExact(fleet::Agents& agents, const rollout::PlanRequest& wanted,
                                      const rollout::ClusterSpec& spec,
                                      const rollout::World& world);

// The first path.home that a node reports; may be empty.
std::string HomeOfNodes(const rollout::ClusterObservation& cluster);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_TARGETS_H_
