// Which newer releases exist for each cluster: on request, and at an interval if that is set.
#ifndef DROVER_CONTROLLER_API_CLUSTERS_NEWER_RELEASES_H_
#define DROVER_CONTROLLER_API_CLUSTERS_NEWER_RELEASES_H_

#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "controller/api/convert/convert.h"
#include "controller/jobs/cluster_looks.h"
#include "controller/jobs/parts.h"
#include "controller/model/version.h"
#include "drover/control/v1/cluster.pb.h"

namespace drover::api {

// Thread safe.
class NewerReleases {
 public:
  // Both outlive it.
  NewerReleases(const jobs::Parts& parts, jobs::ClusterLooks& looks)
      : parts_(parts), looks_(looks) {}

  // Blocks. Asks each repository's registry once, through the host of one cluster that uses it.
  Status List(const pb::ListVersionsRequest& request, pb::ListVersionsResponse* response);

  // As pb::Cluster::newest_patch, for a cluster that runs `version`. Contacts nobody.
  std::optional<std::string> NewestPatch(const rollout::ClusterSpec& spec,
                                         const std::string& version,
                                         std::string* held_back = nullptr);

  void StartChecks(Millis interval);
  void Shutdown();

 private:
  struct Listing {
    std::vector<rollout::Version> versions;
    Time at{};
  };

  void CheckAll(Millis interval);

  const jobs::Parts& parts_;
  jobs::ClusterLooks& looks_;
  std::atomic<bool> stopping_{false};
  std::mutex mutex_;
  std::map<std::string, Listing> listings_;  // by repository and tag pattern
  Millis max_age_{86'400'000};               // after which a listing no longer counts
  Executor timer_;                           // last: its task uses the other members
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CLUSTERS_NEWER_RELEASES_H_
