// Asks the hosts for the tags of the nodes' and companions' images. Every function blocks.
#ifndef DROVER_CONTROLLER_DRIVER_RELEASES_TAGS_H_
#define DROVER_CONTROLLER_DRIVER_RELEASES_TAGS_H_

#include <map>
#include <string>
#include <vector>

#include "controller/fleet/agents.h"
#include "controller/rollout/planning/versions/releases.h"

namespace drover::driver {

// By image: what its registry answered, so that one request for many clusters asks it once.
using TagCache = std::map<std::string, fleet::ImageTags>;

// From the registry, or else those that every host of the cluster has. `pattern` is an image with
// {version} in its tag.
StatusOr<fleet::ImageTags> FindTags(fleet::Agents& agents, const rollout::ClusterSpec& spec,
                                    const rollout::RunningRelease& running,
                                    const std::string& pattern, TagCache& cache);

// The releases that a companion cannot follow, with the image that its registry lacks. If the tags
// are unknown, the checks of the plan decide.
std::map<rollout::Version, std::string> FindMissingImages(
    fleet::Agents& agents, const rollout::ClusterSpec& spec, const rollout::Version& running,
    const std::vector<rollout::Version>& available, TagCache& cache);

// For PlanRequest::companion_images. Dashboards gets its newest tag of the target's minor version
// that is not above the target.
std::map<std::string, std::string> FindCompanionImages(fleet::Agents& agents,
                                                       const rollout::ClusterSpec& spec,
                                                       const rollout::Version& target,
                                                       TagCache& cache);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_RELEASES_TAGS_H_
