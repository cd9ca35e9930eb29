// The services under `depends_on` of a node, such as the collector of its log.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_DEPENDENCIES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_DEPENDENCIES_H_

#include <string>
#include <vector>
#include "controller/model/operation.h"

namespace drover::rollout {

// Those that were stopped with the node or after it. One that had exited before is a finished job,
// or not needed. Other nodes are left out.
std::vector<const ServiceView*> StoppedDependencies(const ServiceView& node,
                                                    const ProjectView& project);

// Of a node that runs: those that have exited, and do not look like a finished job.
std::vector<const ServiceView*> LostDependencies(const ServiceView& node,
                                                 const ProjectView& project);

// Creates the service's container from its files. Empty if that command is not known, or needs a
// variable that only the owner's launcher has.
std::string UpCommand(const ServiceView& service, const std::string& options);
// Starts the service's container, which keeps its variables. UpCommand if it has none.
std::string StartCommand(const ServiceView& service);
// In place of an empty StartCommand: "start app in your usual way, because no file sets SALT".
std::string StartAsUsual(const ServiceView& service);

// For the plan of a repair; empty if there is nothing to say.
std::string DescribeDependencies(const ServiceView& node, const ProjectView& project);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_DEPENDENCIES_H_
