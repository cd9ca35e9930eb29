// Looks for clusters on the hosts, and tells them one after the other.
#ifndef DROVER_CONTROLLER_JOBS_DISCOVERY_DISCOVERY_H_
#define DROVER_CONTROLLER_JOBS_DISCOVERY_DISCOVERY_H_

#include <memory>

#include "common/base/executor.h"
#include "controller/jobs/discovery/discover.h"
#include "controller/jobs/parts.h"
#include "controller/jobs/source.h"
#include "drover/control/v1/cluster.pb.h"
#include "drover/control/v1/fleet.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

// Thread safe.
class Discovery {
 public:
  // `parts` outlives it. Not more than `most_surveys` clusters wait to be asked.
  Discovery(const Parts& parts, size_t most_surveys);

  // Blocks until the hosts and the clusters have answered, within limits whatever hangs. The source
  // must not outlive this object.
  std::unique_ptr<Source<pb::StreamClustersResponse>> Run(const std::string& focus = "",
                                                          const pb::DiscoveryLogin& login = {});
  // The same in one answer.
  void Run(pb::DiscoverClustersResponse* all);

  // Joins what still asks clusters.
  void Shutdown() { surveys_.Shutdown(); }

 private:
  Proposals Search(const std::string& focus = "", const SurveyLogin& login = {});

  const Parts& parts_;
  Executor surveys_;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_DISCOVERY_DISCOVERY_H_
