// Asks the hosts which releases exist and what an image contains, to make a target exact.
#ifndef DROVER_CONTROLLER_DRIVER_TARGETS_H_
#define DROVER_CONTROLLER_DRIVER_TARGETS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "controller/fleet/agents.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

// By repository: what its registry answered, so that one request for many clusters asks it once.
using TagCache = std::map<std::string, fleet::ImageTags>;

// From the registry, or else those that every host of the cluster has. Blocks.
StatusOr<fleet::ImageTags> FindTags(fleet::Agents& agents, const rollout::ClusterSpec& spec,
                                    const rollout::RunningRelease& running,
                                    const std::string& image, TagCache* cache = nullptr);

// The releases for which a companion's registry lists no image, with that image. If it lists no
// version at all, the checks of the plan decide. Blocks.
std::map<rollout::Version, std::string> FindMissingImages(
    fleet::Agents& agents, const rollout::ClusterSpec& spec,
    const std::vector<rollout::Version>& available, TagCache* cache);

// The tags whose last upgrade was rolled back, by a cluster's rollouts, newest first.
std::set<rollout::Version> RolledBackIn(const std::vector<rollout::Rollout>& newest);
// The same, from the store. Cheap for a cluster without rollbacks.
StatusOr<std::set<rollout::Version>> FindRolledBack(store::RolloutStore& store,
                                                    const std::string& cluster);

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
                                      const std::set<rollout::Version>& rolled_back = {});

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
