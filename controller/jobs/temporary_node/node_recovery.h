// Readies a temporary node that has started on existing data.
#ifndef DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_NODE_RECOVERY_H_
#define DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_NODE_RECOVERY_H_

#include "controller/opensearch/http/rest_client.h"

namespace drover::jobs {

class NodeRecovery {
 public:
  explicit NodeRecovery(opensearch::RestClient& client) : client_(client) {}

  // Stops what would change the indexes by itself. It fails until the node has read its cluster
  // state.
  Status StopJobs();
  // Whether every shard has started or failed.
  StatusOr<bool> HasRecovered();

 private:
  Status Disable(const std::string& setting);

  opensearch::RestClient& client_;
  bool was_idle_ = false;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_NODE_RECOVERY_H_
