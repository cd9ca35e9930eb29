// What a rehearsal reads from the live cluster.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_LIVE_CLUSTER_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_LIVE_CLUSTER_H_

#include <set>
#include <string>

#include "controller/opensearch/cluster_api.h"

namespace drover::jobs {

// Where its nodes read opensearch.yml, as far as they say.
std::set<std::string> ReadConfigDirectories(opensearch::ClusterApi& cluster);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_LIVE_CLUSTER_H_
