#include "controller/api/snapshots/snapshot_service.h"

#include <algorithm>
#include <utility>

#include "common/base/time_name.h"
#include "common/base/words.h"
#include "controller/api/server/unary.h"
#include "controller/api/snapshots/prepare_repository.h"
#include "controller/api/snapshots/restores.h"
#include "controller/api/snapshots/snapshot_removal.h"
#include "controller/api/snapshots/snapshots.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "controller/rollout/planning/snapshots/own_repository.h"

namespace drover::api {
namespace {

Status Get(const jobs::Parts& parts, const pb::GetSnapshotRequest& request, pb::Snapshot* out) {
  DROVER_ASSIGN_OR_RETURN(ClusterAtHand cluster, OpenCluster(parts, request.cluster()));
  DROVER_ASSIGN_OR_RETURN(const rollout::SnapshotView snapshot,
                          FindSnapshot(cluster, request.name()));
  ToProto(snapshot, out);
  return OkStatus();
}

Status List(const jobs::Parts& parts, const std::string& name,
            pb::ListSnapshotsResponse* response) {
  DROVER_ASSIGN_OR_RETURN(ClusterAtHand cluster, OpenCluster(parts, name));
  DROVER_ASSIGN_OR_RETURN(const auto all,
                          opensearch::ListAllSnapshots(*cluster.api, cluster.repository()));
  for (const auto& snapshot : all.snapshots) ToProto(snapshot, response->add_snapshots());
  for (const auto& problem : all.unreadable) response->add_unreadable(problem);
  return OkStatus();
}

// FAILED_PRECONDITION where the cluster or a node cannot use it.
Status Verify(ClusterAtHand& cluster, pb::VerifyRepositoryResponse* response) {
  bool registered = false;
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView repository,
                          EnsureRepository(cluster, &registered));
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView verified,
                          cluster.api->VerifyRepository(cluster.repository()));
  if (!verified.verify_error.empty()) {
    // One that no node can use is not left behind. That it may stay is the smaller harm.
    if (registered) (void)cluster.api->DeleteRepository(cluster.repository());
    return FailedPrecondition("repository " + cluster.repository() + " of cluster " +
                              cluster.spec.name + " failed verification: " + verified.verify_error);
  }
  DROVER_ASSIGN_OR_RETURN(const auto nodes, cluster.api->Nodes());
  response->set_repository(cluster.repository());
  response->set_type(repository.type);
  for (const rollout::NodeView& node : nodes) {
    const auto& ids = verified.verified_node_ids;
    if (std::find(ids.begin(), ids.end(), node.id) != ids.end()) {
      response->add_verified_nodes(node.name);
    }
  }
  for (const auto& missing : rollout::NotVerifiedBy(nodes, verified)) {
    response->add_missing_nodes(missing);
  }
  return OkStatus();
}

}  // namespace

Handler SnapshotService::CreateSnapshot() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::CreateSnapshotResponse>>>;
  return Streaming<pb::CreateSnapshotRequest, pb::CreateSnapshotResponse>(
      [this](const Caller&, const auto& question, const auto& stream) -> Made {
        DROVER_ASSIGN_OR_RETURN(ClusterAtHand cluster, OpenCluster(parts_, question.cluster()));
        const std::string name =
            question.name().empty() ? "drover-" + NameByTime(parts_.clock->Now()) : question.name();
        return BeginSnapshot(desk_, parts_, std::move(cluster), name, poll_, stream);
      });
}

Handler SnapshotService::GetSnapshot() {
  return Unary<pb::GetSnapshotRequest, pb::GetSnapshotResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(Get(parts_, question, answer->mutable_snapshot()));
      });
}

Handler SnapshotService::ListSnapshots() {
  return Unary<pb::ListSnapshotsRequest, pb::ListSnapshotsResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(List(parts_, question.cluster(), answer));
      });
}

Handler SnapshotService::PrepareRepository() {
  return Unary<pb::PrepareRepositoryRequest, pb::PrepareRepositoryResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        // To prove that they can, nodes write to what is registered.
        const bool verify = Authorize(caller, "SnapshotService/VerifyRepository").ok();
        return rpc::ToGrpc(api::PrepareRepository(parts_, verify, question, answer));
      });
}

Handler SnapshotService::VerifyRepository() {
  return Unary<pb::VerifyRepositoryRequest, pb::VerifyRepositoryResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        auto cluster = OpenCluster(parts_, question.cluster());
        if (!cluster.ok()) return rpc::ToGrpc(cluster.status());
        return Refused(WithPathAdvice(parts_, *cluster, Verify(*cluster, answer)));
      });
}

Handler SnapshotService::ListExpiredSnapshots() {
  return Unary<pb::ListExpiredSnapshotsRequest, pb::ListExpiredSnapshotsResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(api::ListExpiredSnapshots(parts_, question, answer));
      });
}

Handler SnapshotService::DeleteSnapshots() {
  return Unary<pb::DeleteSnapshotsRequest, pb::DeleteSnapshotsResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return api::DeleteSnapshots(parts_, caller, question, answer);
      });
}

Handler SnapshotService::PlanRestore() {
  return Unary<pb::PlanRestoreRequest, pb::PlanRestoreResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return Preview(parts_, question, answer);
      });
}

Handler SnapshotService::RestoreSnapshot() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::RestoreSnapshotResponse>>>;
  return Streaming<pb::RestoreSnapshotRequest, pb::RestoreSnapshotResponse>(
      [this](const Caller& caller, const auto& question, const auto& stream) -> Made {
        return BeginRun(desk_, parts_, caller, question, poll_, stream);
      });
}

Handler SnapshotService::ProveSnapshot() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::ProveSnapshotResponse>>>;
  return Streaming<pb::ProveSnapshotRequest, pb::ProveSnapshotResponse>(
      [this](const Caller& caller, const auto& question, const auto& stream) -> Made {
        return BeginRun(desk_, parts_, caller, question, poll_, stream);
      });
}

}  // namespace drover::api
