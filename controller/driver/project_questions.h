// What the connected hosts are asked about each project of a cluster and of its companions.
#ifndef DROVER_CONTROLLER_DRIVER_PROJECT_QUESTIONS_H_
#define DROVER_CONTROLLER_DRIVER_PROJECT_QUESTIONS_H_

#include <map>
#include <string>
#include <utility>

#include "controller/driver/world_observer.h"

namespace drover::driver {

using ProjectKey = std::pair<std::string, std::string>;  // host and project
using Questions = std::map<ProjectKey, fleet::ProjectQuestion>;

Questions QuestionsFor(const rollout::ClusterSpec& spec, const ObserveOptions& options,
                       const rollout::World& world);

// What `whole` has in the projects whose companions `asked` does not name yet.
rollout::ClusterSpec NotAskedYet(const rollout::ClusterSpec& asked, rollout::ClusterSpec whole);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_PROJECT_QUESTIONS_H_
