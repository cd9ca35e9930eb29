// Asks the hosts which releases exist and what an image contains, to make a target exact.
#ifndef DROVER_CONTROLLER_DRIVER_TARGETS_H_
#define DROVER_CONTROLLER_DRIVER_TARGETS_H_

#include <string>

#include "controller/driver/releases/rejections.h"
#include "controller/driver/releases/tags.h"
#include "controller/fleet/agents.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

// Whether MakeTargetExact can have anything to do.
bool MayNeedLookup(const rollout::PlanRequest& request, const rollout::ClusterSpec& spec);

struct ExactTarget {
  rollout::PlanRequest request;
  bool reached = false;  // there is nothing to upgrade; `request.to_version` is the running one
};
// Turns a range, a vendor's tag or an image alone into an OpenSearch version. `world` has the nodes
// and the hosts' last reports. Blocks, and may pull an image to read its version.
StatusOr<ExactTarget> MakeTargetExact(fleet::Agents& agents, const rollout::PlanRequest& wanted,
                                      const rollout::ClusterSpec& spec, const rollout::World& world,
                                      const rollout::Rejections& rejected = {});

// The hosts' last reports, and nodes with the comma-separated `versions` of a look.
rollout::World ReportedWorld(fleet::Agents& agents, const rollout::ClusterSpec& spec,
                             const std::string& versions);

// Whether the target is a range, an image alone or a vendor's tag, which cannot be compared with
// the version that the nodes report.
bool IsIndirectTarget(fleet::Agents& agents, const rollout::PlanRequest& wanted,
                      const rollout::ClusterSpec& spec, const std::string& versions);

// Whether MakeTargetExact would find nothing to upgrade; false if that is unknown. Blocks, but
// pulls no image and does not contact the cluster.
bool HasReachedTarget(fleet::Agents& agents, store::RolloutStore& store,
                      const rollout::PlanRequest& wanted, const rollout::ClusterSpec& spec,
                      const std::string& versions, TagCache& cache);

// The first path.home that a node reports; may be empty.
std::string HomeOfNodes(const rollout::ClusterObservation& cluster);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_TARGETS_H_
