#include "controller/api/snapshots/snapshot_removal.h"

#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/api/snapshots/snapshots.h"
#include "controller/driver/find_rollout.h"
#include "controller/jobs/messages.h"
#include "controller/jobs/parts.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::api {
namespace {

// FAILED_PRECONDITION where a rollout of the cluster that has not ended took the snapshot.
Status NotNeeded(const jobs::Parts& parts, const std::string& cluster,
                 const std::string& snapshot) {
  DROVER_ASSIGN_OR_RETURN(const auto open, driver::OpenRollouts(*parts.rollouts, cluster));
  for (const rollout::Rollout& rollout : open) {
    if (rollout.SnapshotName() != snapshot) continue;
    return FailedPrecondition("snapshot " + snapshot + " is needed to roll back rollout " +
                              rollout.id.str() + ", which has not finished (" +
                              rollout::Name(rollout.phase) + ")");
  }
  return OkStatus();
}

// The repository that was made for it alone goes with the last snapshot in it.
Status DropRepositoryOf(ClusterAtHand& cluster, const rollout::SnapshotView& snapshot,
                        pb::DeleteSnapshotsResponse* response) {
  const StatusOr<bool> dropped =
      opensearch::DropIfEmpty(*cluster.api, cluster.repository(), snapshot.repository);
  if (!dropped.ok()) {
    return Annotate(dropped.status(), "snapshot " + snapshot.name +
                                          " is deleted, but its repository " + snapshot.repository +
                                          " could not be unregistered");
  }
  if (*dropped) response->add_unregistered(snapshot.repository);
  return OkStatus();
}

// OK where it is gone. The end of a deletion may be lost, and somebody else may have been faster:
// then the repository tells.
Status DeleteOrLook(ClusterAtHand& cluster, const rollout::SnapshotView& snapshot) {
  const Status ended = cluster.api->DeleteSnapshot(snapshot.repository, snapshot.name);
  const bool in_doubt = ended.code() == StatusCode::kUnavailable ||
                        ended.code() == StatusCode::kDeadlineExceeded ||
                        ended.code() == StatusCode::kNotFound;
  if (!in_doubt) return ended;
  const auto seen = cluster.api->GetSnapshot(snapshot.repository, snapshot.name);
  if (!seen.ok()) return Annotate(ended, "it is not known whether it was deleted");
  if (seen->state.empty()) return OkStatus();
  return Annotate(ended, "it still exists, but the deletion may be in progress");
}

Status DeleteOne(const jobs::Parts& parts, const Caller& caller, ClusterAtHand& cluster,
                 const rollout::SnapshotView& snapshot, pb::DeleteSnapshotsResponse* response) {
  const std::string& name = snapshot.name;
  // Those before it took their time, and a rollback may have begun meanwhile.
  DROVER_RETURN_IF_ERROR(NotNeeded(parts, cluster.spec.name, name));
  if (const Status status = DeleteOrLook(cluster, snapshot); !status.ok()) {
    return Annotate(status, "snapshot " + name);
  }
  rollout::Record event;
  event.kind = "snapshot.delete";
  event.text = caller.name + " deleted snapshot " + name + " of cluster " + cluster.spec.name;
  event.fields = {{"by", caller.name}, {"cluster", cluster.spec.name}, {"snapshot", name}};
  parts.coordinator->Append(event);
  response->add_deleted(name);
  return DropRepositoryOf(cluster, snapshot, response);
}

// Each named one once.
StatusOr<std::vector<rollout::SnapshotView>> FindAll(ClusterAtHand& cluster,
                                                     const pb::DeleteSnapshotsRequest& request) {
  std::set<std::string> seen;
  std::vector<rollout::SnapshotView> snapshots;
  for (const std::string& name : request.names()) {
    if (!seen.insert(name).second) continue;
    DROVER_ASSIGN_OR_RETURN(rollout::SnapshotView snapshot, FindSnapshot(cluster, name));
    snapshots.push_back(std::move(snapshot));
  }
  return snapshots;
}

// Of one failure its own words alone, where nothing else was to be done.
Status Report(const std::vector<Status>& failures, size_t asked,
              const pb::DeleteSnapshotsResponse& response) {
  if (failures.empty()) return OkStatus();
  if (asked == 1) return failures.front();
  std::vector<std::string> sentences;
  for (const Status& failure : failures) sentences.push_back(Message(failure));
  const std::vector<std::string> deleted(response.deleted().begin(), response.deleted().end());
  const std::string gone = deleted.empty() ? "nothing" : ListInWords(deleted);
  return Status(failures.front().code(), "deleted " + std::to_string(deleted.size()) + " of " +
                                             std::to_string(asked) + " snapshots: " + gone + "; " +
                                             Joined(sentences, "; "));
}

}  // namespace

Status ListExpiredSnapshots(const jobs::Parts& parts,
                            const pb::ListExpiredSnapshotsRequest& request,
                            pb::ListExpiredSnapshotsResponse* response) {
  DROVER_ASSIGN_OR_RETURN(ClusterAtHand cluster, OpenCluster(parts, request.cluster()));
  DROVER_ASSIGN_OR_RETURN(const auto all,
                          opensearch::ListAllSnapshots(*cluster.api, cluster.repository()));
  DROVER_ASSIGN_OR_RETURN(const auto history,
                          driver::LoadHistory(*parts.rollouts, cluster.spec.name));
  const std::set<std::string> keep = history.SnapshotsInUse();
  for (const auto& problem : all.unreadable) response->add_unreadable(problem);
  rollout::Retention retention{request.keep(), std::nullopt};
  if (request.has_age()) retention.age = ToMillis(request.age());
  // A deletion would let the new version write to the repository of an upgrade.
  std::set<std::string> untouched;
  for (const auto& snapshot : all.snapshots) {
    if (keep.contains(snapshot.name)) untouched.insert(snapshot.repository);
  }
  untouched.erase(cluster.repository());
  for (const auto& snapshot : rollout::FindExpired(all.snapshots, retention, parts.clock->Now())) {
    if (keep.contains(snapshot.name) || untouched.contains(snapshot.repository)) continue;
    ToProto(snapshot, response->add_snapshots());
  }
  return OkStatus();
}

grpc::Status DeleteSnapshots(const jobs::Parts& parts, const Caller& caller,
                             const pb::DeleteSnapshotsRequest& request,
                             pb::DeleteSnapshotsResponse* response) {
  if (request.names().empty()) {
    return rpc::ToGrpc(InvalidArgument("name at least one snapshot"));
  }
  auto cluster = OpenCluster(parts, request.cluster());
  if (!cluster.ok()) return rpc::ToGrpc(cluster.status());
  const auto snapshots = FindAll(*cluster, request);
  if (!snapshots.ok()) return rpc::ToGrpc(snapshots.status());
  for (const rollout::SnapshotView& snapshot : *snapshots) {
    const Status free = NotNeeded(parts, cluster->spec.name, snapshot.name);
    if (free.code() == StatusCode::kFailedPrecondition) return jobs::ClusterBusy(free);
    if (!free.ok()) return rpc::ToGrpc(free);
  }
  std::vector<Status> failures;
  for (const rollout::SnapshotView& snapshot : *snapshots) {
    const Status status = DeleteOne(parts, caller, *cluster, snapshot, response);
    if (!status.ok()) failures.push_back(status);
  }
  return rpc::ToGrpc(Report(failures, snapshots->size(), *response));
}

}  // namespace drover::api
