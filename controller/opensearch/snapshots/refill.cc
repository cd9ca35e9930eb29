#include "controller/opensearch/snapshots/refill.h"

#include <re2/re2.h>
#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <set>

#include "common/base/words.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/snapshots/ism.h"
#include "controller/opensearch/snapshots/repositories.h"
#include "controller/opensearch/snapshots/restorable.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::opensearch {
namespace {

// A node whose default security configuration has not loaded by then will not load it any more.
constexpr Millis kSecurityStartup{300'000};
constexpr int kMostAliasRounds = 20;

Status DeleteAll(ClusterApi& api, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const Status status = api.DeleteIndex(name);
    if (status.ok() || status.code() == StatusCode::kNotFound) continue;
    return Annotate(
        status, "index " + name +
                    " was created in the new cluster and could not be deleted, so it "
                    "cannot be restored from the snapshot; delete it, and the rollback continues");
  }
  return OkStatus();
}

// As it is once they are deleted.
void Erase(const std::vector<std::string>& names, rollout::ClusterObservation* cluster) {
  std::erase_if(cluster->indices, [&names](const rollout::IndexView& index) {
    return std::find(names.begin(), names.end(), index.name) != names.end();
  });
}

// Of indexes that clients have created, because the owner has opened the cluster too early.
Status RefuseIfInTheWay(const std::vector<std::string>& names) {
  if (names.empty()) return OkStatus();
  return FailedPrecondition(
      "clients have reached the empty cluster, and have created index " + Joined(names, ", ") +
      ", which is in the way of the restore. Pause the rollback and repeat it with --tier 3, which "
      "closes the cluster and retains those documents; or delete them");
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
                                                      const std::string& name,
                                                      const std::vector<std::string>& present) {
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterObservation cluster, api.Observe());
  if (!UsesIsm({}, cluster)) return std::vector<std::string>();
  DROVER_ASSIGN_OR_RETURN(const rollout::SnapshotView snapshot, api.GetSnapshot(repository, name));
  DROVER_ASSIGN_OR_RETURN(const IsmAssignments saved, api.ReadIsmAssignments(snapshot));
  IsmAssignments wanted;
  for (const rollout::IndexView& index : cluster.indices) {
    // ISM refuses closed indexes. An earlier attempt has closed them after attaching their policy.
    if (index.open && saved.contains(index.name)) wanted[index.name] = saved.at(index.name);
  }
  return AttachUnlessDue(api, wanted, present);
}

// A write to a missing alias creates an index, as when somebody opens Dashboards. A client may also
// set the alias up again, with a write index of its own. Only the refusal of the restore tells
// which aliases a snapshot has.
std::vector<std::string> IndexesInPlaceOfAliases(const Status& restore,
                                                 const rollout::SnapshotView& snapshot,
                                                 const rollout::ClusterObservation& cluster) {
  const std::string message = Message(restore);
  re2::StringPiece rest(message);
  std::set<std::string> named;
  for (std::string name;
       RE2::FindAndConsume(&rest, R"(([^\s\[,]+) \(alias of [^)]*\) conflicts with index)", &name);)
    named.insert(name);
  std::string writers;
  RE2::PartialMatch(message, R"(has more than one write index \[([^\]]*)\])", &writers);
  std::vector<std::string> names;
  for (const rollout::IndexView& index : cluster.indices) {
    const bool is_new = rollout::IsClientsNewIndex(index, snapshot);
    if (named.contains(index.name) ? is_new || !rollout::IsUserIndex(index.name)
                                   : is_new && std::ranges::count(Texts(writers), index.name) > 0)
      names.push_back(index.name);
  }
  return names;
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
  rollout::Refill refill = rollout::PlanRefill(order, snapshot, cluster, request.is_admin);
  DROVER_RETURN_IF_ERROR(RefuseIfInTheWay(refill.in_the_way));
  request.indices = std::move(refill.indices);
  request.state_only = request.indices.empty();
  if (request.state_only && !request.global_state) return OkStatus();
  if (request.global_state) {
    DROVER_ASSIGN_OR_RETURN(request.rolled_over, api.RolledOverStreams(snapshot));
  }
  Erase(refill.replaced, &cluster);
  DROVER_ASSIGN_OR_RETURN(const rollout::RestorePlan plan,
                          rollout::PlanRestore(request, snapshot, cluster));
  if (InterruptsSecurityStartup(refill, cluster)) DROVER_RETURN_IF_ERROR(RequireSecurityUp(api));
  // Plugins make their indexes again once they miss them, so the restore follows at once.
  DROVER_RETURN_IF_ERROR(DeleteAll(api, refill.replaced));
  const auto begin = [&] {
    return UsesIsm(snapshot, cluster) ? api.BeginUnmanagedRestore(plan)
                                      : api.BeginRestore(plan, false);
  };
  Status status = begin();
  // One refusal may not name them all.
  for (int round = 0;
       round < kMostAliasRounds && Message(status).find("alias") != std::string::npos; ++round) {
    DROVER_ASSIGN_OR_RETURN(cluster, api.Observe());
    std::vector<std::string> of_clients, of_plugins;
    for (const std::string& name : IndexesInPlaceOfAliases(status, snapshot, cluster))
      (rollout::IsUserIndex(name) ? of_clients : of_plugins).push_back(name);
    if (of_clients.empty() && of_plugins.empty()) break;
    DROVER_RETURN_IF_ERROR(RefuseIfInTheWay(of_clients));
    DROVER_RETURN_IF_ERROR(DeleteAll(api, of_plugins));
    status = begin();
  }
  if (status.ok() || refill.replaced.empty()) return status;
  return Annotate(status, "Drover deleted " + refill.replaced.front() +
                              (refill.replaced.size() > 1 ? " and others" : "") +
                              ", which had been created in the new cluster; stop clients and "
                              "Dashboards until the restore finishes");
}

Status TryRequest(ClusterApi& api, const rollout::SnapshotView& snapshot,
                  const rollout::RestoreRequest& request) {
  if (request.indices.empty()) return OkStatus();
  rollout::ClusterObservation empty;
  empty.nodes.emplace_back().version = snapshot.version;
  DROVER_ASSIGN_OR_RETURN(const rollout::RestorePlan plan,
                          rollout::PlanRestore(request, snapshot, empty));
  return api.ValidateRestore(plan);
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
                                                   const std::string& snapshot,
                                                   const std::vector<std::string>& present) {
  std::vector<std::string> sentences;
  const auto note = [&sentences](const std::string& what, const Status& status) {
    if (status.code() == StatusCode::kUnavailable) return status;
    if (!status.ok()) sentences.push_back(what + ": " + Message(status));
    return OkStatus();
  };
  const auto note_all = [&](const std::string& what, const auto& refusals) {
    if (refusals.ok()) sentences.insert(sentences.end(), refusals->begin(), refusals->end());
    return note(what, refusals.status());
  };
  // A restore of the security index does not replace the users that the new cluster began with.
  DROVER_RETURN_IF_ERROR(note("the security configuration", api.ReloadSecurity()));
  if (!snapshot.empty()) {
    const auto ism = order.without_policies
                         ? std::vector<std::string>()
                         : RestoreIsmPolicies(api, repository, snapshot, present);
    if (ism.status().code() == StatusCode::kUnavailable) return ism.status();
    if (ism.ok()) sentences.insert(sentences.end(), ism->begin(), ism->end());
    if (!ism.ok()) sentences.push_back(DescribeUnmanaged(Message(ism.status())));
    // Not earlier: ISM needs its own index to manage the new write indexes.
    DROVER_RETURN_IF_ERROR(
        note_all("the search for placeholder indexes failed", api.RemovePlaceholders()));
    DROVER_RETURN_IF_ERROR(note_all("the check of rolled-over aliases failed",
                                    api.RestoreWriteAliases(repository, snapshot)));
  } else if (!present.empty()) {
    const StatusOr<IsmAssignments> due = api.RemoveDueDeletions(present);
    DROVER_RETURN_IF_ERROR(note("ISM may delete indexes again that are back", due.status()));
    if (due.ok()) std::ranges::move(DescribeDueDeletions(*due), std::back_inserter(sentences));
  }
  for (const rollout::RepositorySpec& one : order.repositories) {
    DROVER_RETURN_IF_ERROR(note("registering repository " + one.repository + " failed",
                                RestoreRegistration(api, one)));
  }
  if (!order.settings_versions.empty()) {
    auto left = api.KeepSnapshotsRestorable(order.settings_versions);
    if (left.ok() && !left->empty())
      left = std::vector{"index " + NearestInWords(*left, "") + ": " + kMayNotBeRestorable};
    DROVER_RETURN_IF_ERROR(note_all(kMayNotBeRestorable, left));
  }
  for (const std::string& index : order.closed_indices) {
    DROVER_RETURN_IF_ERROR(note("closing index " + index + " failed", api.CloseIndex(index)));
  }
  return sentences;
}

StatusOr<rollout::RestoreTrial> TryRestore(ClusterApi& api, const rollout::SnapshotView& snapshot) {
  rollout::RestoreRequest request{
      .indices = snapshot.indices, .global_state = true, .is_admin = api.IsAdmin().value_or(false)};
  if (!request.is_admin) std::erase_if(request.indices, rollout::NeedsAdmin);
  rollout::RestoreTrial trial;
  const auto rolled_over = api.RolledOverStreams(snapshot);
  if (rolled_over.ok()) request.rolled_over = trial.rolled_over = *rolled_over;
  Status status = rolled_over.ok() ? TryRequest(api, snapshot, request) : rolled_over.status();
  if (status.code() == StatusCode::kPermissionDenied) trial.denied = Message(status);
  if (!trial.denied.empty() && rolled_over.ok()) {
    // The Security plugin lets only the admin certificate restore global state and system indexes.
    request.global_state = false;
    std::erase_if(request.indices, std::not_fn(rollout::IsUserIndex));
    status = TryRequest(api, snapshot, request);
  }
  trial.indexes_tried = status.code() != StatusCode::kPermissionDenied;
  if (!status.ok() && trial.indexes_tried) return status;
  return trial;
}

Status ValidateRefill(ClusterApi& api, const rollout::SnapshotView& snapshot,
                      const rollout::RepositoryView& stored, std::vector<std::string>* rolled_over,
                      bool starts_closed) {
  if (!starts_closed && api.IsAdmin() == false &&
      std::ranges::any_of(snapshot.indices, rollout::NeedsAdmin)) {
    return FailedPrecondition(
        "tls.client_certificate is not an admin certificate, which the security index needs; "
        "give the rollback another one with --admin-certificate FILE --admin-key FILE");
  }
  DROVER_ASSIGN_OR_RETURN(const rollout::RestoreTrial trial, TryRestore(api, snapshot));
  if (!starts_closed && !trial.denied.empty()) return PermissionDenied(trial.denied);
  if (rolled_over != nullptr) *rolled_over = trial.rolled_over;
  return Annotate(api.ProbeRepository({stored.name, stored.type, stored.settings}, snapshot.name),
                  "repository " + stored.name + " cannot be read with the settings that Drover " +
                      "has stored for the new cluster");
}

}  // namespace drover::opensearch
