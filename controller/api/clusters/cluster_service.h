#ifndef DROVER_CONTROLLER_API_CLUSTERS_CLUSTER_SERVICE_H_
#define DROVER_CONTROLLER_API_CLUSTERS_CLUSTER_SERVICE_H_

#include <functional>
#include <memory>
#include <string>

#include "controller/api/clusters/newer_releases.h"
#include "controller/api/clusters/outlooks.h"
#include "controller/api/convert/convert.h"
#include "controller/api/server/service.h"
#include "controller/jobs/cluster_looks.h"
#include "controller/jobs/discovery/discovery.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/cluster.pb.h"

namespace drover::api {

class ClusterService final : public Service {
 public:
  // `look_timeout` is how long a cluster may take to answer before it is listed without its state.
  explicit ClusterService(const jobs::Parts& parts, Millis look_timeout = Millis(3'000));

  void Shutdown();
  jobs::ClusterLooks& looks() { return looks_; }
  NewerReleases& releases() { return releases_; }

  using Annotator = std::function<Status(pb::ListClustersResponse*)>;
  // `annotate` completes each list of observed clusters. Set it before the first call.
  void AnnotateLists(const Annotator& annotate) { annotate_ = annotate; }

  Handler DiscoverClusters();
  Handler ApplyCluster();
  Handler ValidateCluster();
  Handler TryClusterAccess();
  Handler StorePassword();
  Handler RetryPassword();
  Handler GetCluster();
  Handler ListClusters();
  Handler RemoveCluster();
  Handler CheckCluster();
  Handler CheckClusters();
  Handler ListChecks();
  Handler ListVersions();
  Handler PlanRepair();  // plan_repair.cc

 private:
  Status Apply(const Caller& caller, const pb::ApplyClusterRequest& request, bool dry_run,
               pb::ApplyClusterResponse* response);
  Status Get(const std::string& name, pb::Cluster* out);
  grpc::Status Remove(const Caller& caller, const std::string& name,
                      pb::RemoveClusterResponse* out);
  grpc::Status Check(const Caller& caller, const pb::CheckClusterRequest& request,
                     pb::CheckClusterResponse* response);
  Status List(const pb::ListClustersRequest& request, pb::ListClustersResponse* response);
  StatusOr<std::unique_ptr<jobs::Source<pb::CheckClustersResponse>>> CheckSeveral(
      const Caller& caller, const pb::CheckClustersRequest& request,
      const std::shared_ptr<Stream>& stream);
  std::vector<std::string> OtherNames(const rollout::ClusterSpec& spec);
  // Id of the cluster's rollout that has not ended; empty where there is none.
  std::string ActiveRollout(const std::string& cluster);

  const jobs::Parts& parts_;
  jobs::ClusterLooks looks_;
  Outlooks outlooks_{parts_, looks_};
  NewerReleases releases_{parts_, looks_};
  const Millis look_timeout_;
  Annotator annotate_;
  jobs::Discovery discovery_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CLUSTERS_CLUSTER_SERVICE_H_
