#include "controller/opensearch/refill.h"

#include <algorithm>

#include "controller/rollout/planning/restore.h"

namespace drover::opensearch {
namespace {

Status DeleteAll(ClusterApi& api, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const Status status = api.DeleteIndex(name);
    if (status.ok() || status.code() == StatusCode::kNotFound) continue;
    return Annotate(status, "index " + name +
                                " was created in the new cluster and could not be deleted, so it "
                                "cannot be restored from the snapshot; delete it, then resume");
  }
  return OkStatus();
}

// As it is once they are deleted.
void Erase(const std::vector<std::string>& names, rollout::ClusterObservation* cluster) {
  std::erase_if(cluster->indices, [&names](const rollout::IndexView& index) {
    return std::find(names.begin(), names.end(), index.name) != names.end();
  });
}

}  // namespace

Status RefillFromSnapshot(ClusterApi& api, const rollout::RestoreSnapshot& order) {
  DROVER_ASSIGN_OR_RETURN(const rollout::SnapshotView snapshot,
                          api.GetSnapshot(order.repository, order.snapshot));
  if (snapshot.state.empty()) {
    return FailedPrecondition("snapshot " + order.snapshot + " is missing from repository " +
                              order.repository + ": restore its files, then resume");
  }
  DROVER_ASSIGN_OR_RETURN(rollout::ClusterObservation cluster, api.Observe());
  rollout::RestoreRequest request;
  request.global_state = order.global_state;
  request.is_admin = api.IsAdmin().value_or(false);
  // The first group had the security index. Its users should not wait for all the data;
  // RestoreMetadata insists.
  if (request.is_admin && !order.global_state) api.ReloadSecurity().IgnoreError();
  DROVER_ASSIGN_OR_RETURN(rollout::Refill refill,
                          rollout::PlanRefill(order, snapshot, cluster, request.is_admin));
  request.indices = std::move(refill.indices);
  request.state_only = request.indices.empty();
  if (request.state_only && !request.global_state) return OkStatus();
  Erase(refill.replaced, &cluster);
  DROVER_ASSIGN_OR_RETURN(const rollout::RestorePlan plan,
                          rollout::PlanRestore(request, snapshot, cluster));
  // Plugins make their indexes again once they miss them, so the restore follows at once.
  DROVER_RETURN_IF_ERROR(DeleteAll(api, refill.replaced));
  const Status status = api.BeginRestore(plan, false);
  if (status.ok() || refill.replaced.empty()) return status;
  return Annotate(status, "Drover deleted " + refill.replaced.front() +
                              (refill.replaced.size() > 1 ? " and others" : "") +
                              ", which had been created in the new cluster; stop clients and "
                              "Dashboards until the restore finishes");
}

StatusOr<std::vector<std::string>> RestoreMetadata(ClusterApi& api,
                                                   const rollout::RestoreMetadata& order) {
  std::vector<std::string> refusals;
  const auto note = [&refusals](const std::string& what, const Status& status) {
    if (status.code() == StatusCode::kUnavailable) return status;
    if (!status.ok()) refusals.push_back(what + ": " + Message(status));
    return OkStatus();
  };
  for (const rollout::RepositorySpec& one : order.repositories) {
    const auto now = api.GetRepository(one.repository);
    // It may have settings that the cluster does not show.
    if (now.ok() && now->type == one.type && now->settings == one.settings) continue;
    DROVER_RETURN_IF_ERROR(note("registering repository " + one.repository + " failed",
                                now.ok() ? api.RegisterRepository(one) : now.status()));
  }
  for (const std::string& index : order.closed_indices) {
    DROVER_RETURN_IF_ERROR(note("closing index " + index + " failed", api.CloseIndex(index)));
  }
  // A restore of the security index does not replace the users that the new cluster began with.
  DROVER_RETURN_IF_ERROR(note("reloading the security configuration failed", api.ReloadSecurity()));
  return refusals;
}

Status ValidateRefill(ClusterApi& api, const rollout::SnapshotView& snapshot) {
  rollout::ClusterObservation empty;
  empty.nodes.emplace_back().version = snapshot.version;
  const bool is_admin = api.IsAdmin().value_or(false);
  rollout::RestoreSnapshot first{snapshot.repository, snapshot.name, snapshot.indices, true};
  std::erase_if(first.indices, [is_admin](const std::string& name) {
    return !name.starts_with(".") || (rollout::NeedsAdmin(name) && !is_admin);
  });
  for (const auto& order : {first, {snapshot.repository, snapshot.name, {}, true, true}}) {
    DROVER_ASSIGN_OR_RETURN(const rollout::Refill refill,
                            rollout::PlanRefill(order, snapshot, empty, is_admin));
    if (refill.indices.empty()) continue;
    DROVER_ASSIGN_OR_RETURN(
        const rollout::RestorePlan plan,
        rollout::PlanRestore({refill.indices, "", true, is_admin}, snapshot, empty));
    DROVER_RETURN_IF_ERROR(api.ValidateRestore(plan));
  }
  return OkStatus();
}

}  // namespace drover::opensearch
