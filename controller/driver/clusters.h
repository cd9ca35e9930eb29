// The REST clients of the clusters, one for each, made when first needed.
#ifndef DROVER_CONTROLLER_DRIVER_CLUSTERS_H_
#define DROVER_CONTROLLER_DRIVER_CLUSTERS_H_

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "controller/opensearch/cluster_api.h"

namespace drover::driver {

// Thread safe.
class Clusters {
 public:
  // The cluster file that is applied now, by the cluster's name.
  using FindSpec = std::function<StatusOr<rollout::ClusterSpec>(const std::string&)>;

  explicit Clusters(opensearch::ClusterApiFactory factory, FindSpec find_spec = nullptr);

  // The client of `spec`; made anew where the spec has changed.
  // With an `identity` it talks only to that cluster. It then takes endpoints and credentials from
  // the file that is applied now, so that they can be corrected during a rollout.
  StatusOr<std::shared_ptr<opensearch::ClusterApi>> Get(
      const rollout::ClusterSpec& spec, const rollout::ClusterIdentity& identity = {});

  // The cluster file that is applied now; no value if there is none, or it cannot be read.
  std::optional<rollout::ClusterSpec> AppliedFile(const std::string& name) const;

 private:
  struct Entry {
    rollout::ClusterSpec spec;
    rollout::ClusterIdentity identity;
    std::shared_ptr<opensearch::ClusterApi> api;
  };
  opensearch::ClusterApiFactory factory_;
  FindSpec find_spec_;
  std::mutex mutex_;
  // By name, and whether it has an identity.
  std::map<std::pair<std::string, bool>, Entry> entries_;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_CLUSTERS_H_
