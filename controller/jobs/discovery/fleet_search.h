// Asks the hosts where OpenSearch runs.
#ifndef DROVER_CONTROLLER_JOBS_DISCOVERY_FLEET_SEARCH_H_
#define DROVER_CONTROLLER_JOBS_DISCOVERY_FLEET_SEARCH_H_

#include "controller/jobs/discovery/found_nodes.h"
#include "controller/jobs/parts.h"

namespace drover::jobs {

// All hosts at once, each within a limit; then their projects the same way. Blocks meanwhile.
FleetSearch SearchFleet(const Parts& parts);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_DISCOVERY_FLEET_SEARCH_H_
