// Chooses the indexes that are filled after the cluster has opened, to keep the downtime short.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_DEFERRED_INDEXES_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_DEFERRED_INDEXES_H_

#include <string>
#include <vector>

#include "controller/jobs/kept_writes/closed_plan.h"
#include "controller/jobs/kept_writes/retained_cluster.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::jobs {

struct BothClusters {
  RetainedCluster& nodes;
  const RetainedState& retained;
  opensearch::RestClient& live;
  const LiveState& present;
  const ClosedPlan& plan;
};

// The largest of `names` in which clients lose nothing but time if they find them partly filled,
// as with logs, until the others take well under a minute.
std::vector<std::string> ChooseDeferred(const BothClusters& both, std::vector<std::string> names);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_DEFERRED_INDEXES_H_
