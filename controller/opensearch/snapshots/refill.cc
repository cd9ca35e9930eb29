#include "controller/opensearch/snapshots/refill.h"

#include <algorithm>

#include "controller/opensearch/snapshots/ism.h"
#include "controller/opensearch/snapshots/repositories.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::opensearch {
namespace {

// A node whose default security configuration has not loaded by then will not load it any more.
constexpr Millis kSecurityStartup{300'000};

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

// A refusal is not waited for: RestoreMetadata reports it.
Status RequireSecurityUp(ClusterApi& api) {
  const Status status = api.ReloadSecurity();
  return status.code() == StatusCode::kUnavailable ? status : OkStatus();
}

// Each new node writes its default configuration into the security index, and can hang permanently
// if that index is deleted meanwhile.
bool InterruptsSecurityStartup(const rollout::Refill& refill,
                               const rollout::ClusterObservation& cluster) {
  const auto is_starting = [](const rollout::NodeView& node) {
    return node.uptime.value_or(Millis(0)) < kSecurityStartup;
  };
  return std::ranges::any_of(refill.replaced, rollout::NeedsAdmin) &&
         std::ranges::any_of(cluster.nodes, is_starting);
}

StatusOr<std::vector<std::string>> RestoreIsmPolicies(ClusterApi& api,
                                                      const std::string& repository,
                                                      const std::string& name) {
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterObservation cluster, api.Observe());
  if (!UsesIsm({}, cluster)) return std::vector<std::string>();
  DROVER_ASSIGN_OR_RETURN(const rollout::SnapshotView snapshot, api.GetSnapshot(repository, name));
  DROVER_ASSIGN_OR_RETURN(const IsmAssignments saved, api.ReadIsmAssignments(snapshot));
  IsmAssignments wanted;
  for (const rollout::IndexView& index : cluster.indices) {
    // ISM refuses closed indexes. An earlier attempt has closed them after attaching their policy.
    if (index.open && saved.contains(index.name)) wanted[index.name] = saved.at(index.name);
  }
  return api.AttachIsmPolicies(wanted);
}

Status RestoreGroup(ClusterApi& api, const rollout::RestoreSnapshot& order) {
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
  // The first group had the security index. Its users should not wait for all the data.
  if (request.is_admin && !order.global_state && !order.rest) api.ReloadSecurity().IgnoreError();
  DROVER_ASSIGN_OR_RETURN(rollout::Refill refill,
                          rollout::PlanRefill(order, snapshot, cluster, request.is_admin));
  request.indices = std::move(refill.indices);
  request.state_only = request.indices.empty();
  if (request.state_only && !request.global_state) return OkStatus();
  Erase(refill.replaced, &cluster);
  DROVER_ASSIGN_OR_RETURN(const rollout::RestorePlan plan,
                          rollout::PlanRestore(request, snapshot, cluster));
  if (InterruptsSecurityStartup(refill, cluster)) DROVER_RETURN_IF_ERROR(RequireSecurityUp(api));
  // Plugins make their indexes again once they miss them, so the restore follows at once.
  DROVER_RETURN_IF_ERROR(DeleteAll(api, refill.replaced));
  const Status status =
      UsesIsm(snapshot, cluster) ? api.BeginUnmanagedRestore(plan) : api.BeginRestore(plan, false);
  if (status.ok() || refill.replaced.empty()) return status;
  return Annotate(status, "Drover deleted " + refill.replaced.front() +
                              (refill.replaced.size() > 1 ? " and others" : "") +
                              ", which had been created in the new cluster; stop clients and "
                              "Dashboards until the restore finishes");
}

}  // namespace

Status RefillFromSnapshot(ClusterApi& api, const rollout::RestoreSnapshot& order) {
  DROVER_RETURN_IF_ERROR(RestoreGroup(api, order));
  // After the last group the nodes count as recovered, and hooks return them to the load balancer.
  return order.rest ? RequireSecurityUp(api) : OkStatus();
}

StatusOr<std::vector<std::string>> RestoreMetadata(ClusterApi& api,
                                                   const rollout::RestoreMetadata& order,
                                                   const std::string& repository,
                                                   const std::string& snapshot) {
  std::vector<std::string> sentences;
  const auto note = [&sentences](const std::string& what, const Status& status) {
    if (status.code() == StatusCode::kUnavailable) return status;
    if (!status.ok()) sentences.push_back(what + ": " + Message(status));
    return OkStatus();
  };
  // A restore of the security index does not replace the users that the new cluster began with.
  DROVER_RETURN_IF_ERROR(note("the security configuration", api.ReloadSecurity()));
  if (!snapshot.empty()) {
    const auto ism = RestoreIsmPolicies(api, repository, snapshot);
    if (ism.status().code() == StatusCode::kUnavailable) return ism.status();
    if (ism.ok()) sentences.insert(sentences.end(), ism->begin(), ism->end());
    if (!ism.ok()) sentences.push_back(DescribeUnmanaged(Message(ism.status())));
  }
  for (const rollout::RepositorySpec& one : order.repositories) {
    DROVER_RETURN_IF_ERROR(note("registering repository " + one.repository + " failed",
                                RestoreRegistration(api, one)));
  }
  for (const std::string& index : order.closed_indices) {
    DROVER_RETURN_IF_ERROR(note("closing index " + index + " failed", api.CloseIndex(index)));
  }
  return sentences;
}

Status ValidateRefill(ClusterApi& api, const rollout::SnapshotView& snapshot,
                      const rollout::RepositoryView& stored) {
  rollout::ClusterObservation empty;
  empty.nodes.emplace_back().version = snapshot.version;
  const std::optional<bool> admin = api.IsAdmin();
  if (admin == false && std::ranges::any_of(snapshot.indices, rollout::NeedsAdmin)) {
    return FailedPrecondition(
        "tls.client_certificate is not an admin certificate, which the security index needs");
  }
  const bool is_admin = admin.value_or(false);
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
  return Annotate(api.ProbeRepository({stored.name, stored.type, stored.settings}, snapshot.name),
                  "repository " + stored.name + " cannot be read with the settings that Drover " +
                      "has stored for the new cluster");
}

}  // namespace drover::opensearch
