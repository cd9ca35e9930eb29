// Nodes whose cluster did not answer, put together by what their environment says. Pure.
#ifndef DROVER_CONTROLLER_JOBS_DISCOVERY_SEED_GROUPS_H_
#define DROVER_CONTROLLER_JOBS_DISCOVERY_SEED_GROUPS_H_

#include <vector>

#include "controller/jobs/discovery/node_groups.h"

namespace drover::jobs {

// By cluster.name, else by discovery.seed_hosts, else by the project's name.
std::vector<NodeGroup> GroupByWords(const std::vector<const NodeContainer*>& nodes,
                                    const FleetSearch& search);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_DISCOVERY_SEED_GROUPS_H_
