// Snapshots and their repository, by the cluster's file.
#ifndef DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOTS_H_
#define DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOTS_H_

#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>
#include <vector>

#include "controller/api/convert/convert.h"
#include "controller/api/server/stream.h"
#include "controller/jobs/parts.h"
#include "controller/rollout/planning/health/path_advice.h"

namespace drover::api {

// A cluster that was applied, ready to be asked.
struct ClusterAtHand {
  rollout::ClusterSpec spec;
  std::shared_ptr<opensearch::ClusterApi> api;
  const std::string& repository() const { return spec.snapshot.repository; }
};

// NOT_FOUND names the clusters that exist; FAILED_PRECONDITION where the file names no repository.
StatusOr<ClusterAtHand> OpenCluster(const jobs::Parts& parts, const std::string& name);

// Wherever it is: in the cluster's repository or in one that was made for a single upgrade.
// NOT_FOUND names those that exist; INVALID_ARGUMENT for what OpenSearch would take for several.
StatusOr<rollout::SnapshotView> FindSnapshot(ClusterAtHand& cluster, const std::string& name);

// A FAILED_PRECONDITION with the detail REFUSED_BY_CHECK; other errors as they are.
grpc::Status Refused(const Status& status);

// The repository as registered; registered first where it is missing and the file says how, and
// then `registered`, where given, is set. NOT_FOUND where it is missing and the file doesn't say
// how.
StatusOr<rollout::RepositoryView> EnsureRepository(ClusterAtHand& cluster,
                                                   bool* registered = nullptr);

// Asks the hosts about the paths in an error of the cluster's repository. Blocks.
std::optional<rollout::PathAdvice> AdviseOnRepositoryError(const jobs::Parts& parts,
                                                           const ClusterAtHand& cluster,
                                                           const std::string& error);
// `status`, with that advice if there is any.
Status WithPathAdvice(const jobs::Parts& parts, const ClusterAtHand& cluster, const Status& status);

// Begins the snapshot `name` and follows it to its end, looking each `poll`. The stream ends OK
// after SUCCESS, FAILED_PRECONDITION after any other end. Blocks while it begins.
StatusOr<std::unique_ptr<jobs::Source<pb::CreateSnapshotResponse>>> BeginSnapshot(
    Desk& desk, const jobs::Parts& parts, ClusterAtHand cluster, const std::string& name,
    Millis poll, const std::shared_ptr<Stream>& stream);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOTS_H_
