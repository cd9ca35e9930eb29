#include "controller/opensearch/snapshots/upgrade_snapshots.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "controller/opensearch/snapshots/refill.h"
#include "controller/opensearch/snapshots/repositories.h"
#include "controller/rollout/planning/snapshots/own_repository.h"

namespace drover::opensearch {
namespace {

std::string FolderOf(const rollout::RepositoryView& repository) {
  const auto found = repository.settings.find(rollout::FolderSetting(repository.type));
  return found == repository.settings.end() ? repository.name : found->second;
}

Status Register(ClusterApi& api, const rollout::TakeSnapshot& order) {
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView parent, api.GetRepository(order.parent));
  if (!parent.exists) {
    return FailedPrecondition("repository " + order.parent + " is not registered any more");
  }
  const auto own = rollout::OwnRepository(parent, order.repository);
  if (!own) {
    return FailedPrecondition("repository " + order.parent + " is now of type " + parent.type +
                              ", so no upgrade repository can be created under it; plan again");
  }
  return api.RegisterRepository(*own);
}

// The cluster has taken the call and said no: asking it the same again changes nothing by itself.
bool IsRefusal(const Status& status) { return status.code() == StatusCode::kFailedPrecondition; }

Status Verify(ClusterApi& api, const rollout::TakeSnapshot& order) {
  const std::string what =
      "repository " + order.repository + ", created for this upgrade under " + order.parent;
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView view,
                          api.VerifyRepository(order.repository));
  if (!view.verify_error.empty()) {
    return FailedPrecondition(what + " (" + FolderOf(view) +
                              "), failed verification: " + view.verify_error);
  }
  DROVER_ASSIGN_OR_RETURN(const std::vector<rollout::NodeView> nodes, api.Nodes());
  const std::vector<std::string> missing = rollout::NotVerifiedBy(nodes, view);
  if (missing.empty()) return OkStatus();
  return FailedPrecondition(what + " (" + FolderOf(view) + "), was not verified by " +
                            missing.front());
}

// What a snapshot that is not listed may have written; an error where it stays.
Status CleanUp(ClusterApi& api, const std::string& repository) {
  const Status cleaned = api.CleanUpRepository(repository);
  return cleaned.code() == StatusCode::kNotFound ? OkStatus() : cleaned;
}

// `parent` and what was made below it.
StatusOr<std::vector<std::string>> RepositoriesOf(ClusterApi& api, const std::string& parent) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<rollout::RepositoryView> all, api.ListRepositories());
  std::vector<std::string> names = {parent};
  for (const rollout::RepositoryView& repository : all) {
    if (rollout::IsOwnRepository(repository, parent)) names.push_back(repository.name);
  }
  return names;
}

// Why the cluster's own repository cannot be listed; before its first rollout it is not there.
Status Explained(ClusterApi& api, const std::string& repository, const Status& failure) {
  const StatusOr<rollout::RepositoryView> view = api.GetRepository(repository);
  if (!view.ok() || view->exists) return failure;
  return FailedPrecondition("repository " + repository +
                            " is not registered in the cluster yet: drover snapshot verify "
                            "registers it, and so does the next rollout");
}

// When the newest snapshot in it began; nothing unless every one is of this cluster as it runs now.
std::optional<Time> LastAttemptIn(ClusterApi& api, const std::string& repository,
                                  const rollout::ClusterObservation& cluster) {
  const auto snapshots = api.ListSnapshots(repository);
  if (!snapshots.ok()) return std::nullopt;
  std::optional<Time> newest;
  for (const rollout::SnapshotView& one : *snapshots) {
    const auto runs_it = [&one](const auto& node) { return node.version == one.version; };
    if (one.state != "SUCCESS" || !one.origin || one.origin->cluster_uuid != cluster.cluster_uuid ||
        !std::ranges::all_of(cluster.nodes, runs_it)) {
      return std::nullopt;
    }
    newest = std::max(newest, std::optional(one.started_at));
  }
  return newest;
}

}  // namespace

rollout::SnapshotBase FindSnapshotBase(ClusterApi& api, const rollout::RepositoryView& parent,
                                       const rollout::ClusterObservation& cluster, bool own) {
  if (!own && parent.exists) return api.NewestSnapshot(parent.name);
  if (!own) return {.error = "repository " + parent.name + " is not registered yet"};
  // A new repository is always possible.
  const auto all = api.ListRepositories();
  if (!all.ok()) return {};
  std::optional<Time> newest;
  std::string found;
  for (const rollout::RepositoryView& one : *all) {
    if (!rollout::IsOwnRepository(one, parent.name)) continue;
    // Not one that is read-only, or below a place that the parent has left.
    const auto wanted = rollout::OwnRepository(parent, one.name);
    if (!wanted || wanted->type != one.type || wanted->settings != one.settings) continue;
    const std::optional<Time> began = LastAttemptIn(api, one.name, cluster);
    if (began <= newest) continue;
    newest = began;
    found = one.name;
  }
  return found.empty() ? rollout::SnapshotBase() : api.NewestSnapshot(found);
}

Status PrepareRepository(ClusterApi& api, const rollout::TakeSnapshot& order) {
  if (order.parent.empty()) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView own, api.GetRepository(order.repository));
  if (own.exists) {
    // Begun before a restart of the controller: it was verified then, and is written to now.
    const auto snapshot = api.GetSnapshot(order.repository, order.name);
    if (snapshot.ok() && !snapshot->state.empty()) return OkStatus();
  } else if (const Status made = Register(api, order); !made.ok()) {
    return Annotate(made, "repository " + order.repository + " for this upgrade");
  }
  return Verify(api, order);
}

Status RemoveSnapshot(ClusterApi& api, const rollout::DeleteSnapshot& order,
                      std::vector<std::string>* left) {
  Status deleted = api.DeleteSnapshot(order.repository, order.name);
  const bool missing = deleted.code() == StatusCode::kNotFound;
  if (!order.with_repository && IsRepositoryDisabled(deleted)) {
    left->push_back("nothing was deleted, because repository " + order.repository + " is disabled");
    return OkStatus();
  }
  if (!order.with_repository) return missing ? OkStatus() : deleted;
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView own, api.GetRepository(order.repository));
  if (!own.exists) return OkStatus();
  if (missing) deleted = CleanUp(api, order.repository);
  if (!deleted.ok() && !IsRefusal(deleted)) return deleted;
  // Refused while the snapshot runs on.
  const Status gone = api.DeleteRepository(order.repository);
  if (!gone.ok() && gone.code() != StatusCode::kNotFound) return gone;
  if (!deleted.ok()) {
    left->push_back("the files of " + order.name + " remain in " + FolderOf(own) +
                    ", which is no longer registered, because the cluster could not delete them (" +
                    Message(deleted) + "): delete that directory");
  }
  return OkStatus();
}

StatusOr<std::vector<std::string>> DeletedSince(ClusterApi& api,
                                                const std::map<std::string, uint64_t>& planned,
                                                const rollout::SnapshotView& snapshot) {
  if (snapshot.state != "SUCCESS") return std::vector<std::string>();  // it is no backup at all
  const std::set<std::string> held(snapshot.indices.begin(), snapshot.indices.end());
  std::vector<std::string> missing;
  for (const auto& [name, documents] : planned) {
    if (!held.contains(name)) missing.push_back(name);
  }
  if (missing.empty()) return missing;
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterObservation cluster, api.Observe());
  for (const rollout::IndexView& index : cluster.indices) {
    // A client may have created another one of the same name since.
    if (!index.created_at || *index.created_at < snapshot.started_at)
      std::erase(missing, index.name);
  }
  return missing;
}

Status JudgeFinishedSnapshot(ClusterApi& api, const std::map<std::string, uint64_t>& planned,
                             rollout::SnapshotSeen* seen) {
  DROVER_ASSIGN_OR_RETURN(seen->deleted, DeletedSince(api, planned, seen->snapshot));
  if (!rollout::IsWhole(seen->snapshot)) return OkStatus();
  const StatusOr<rollout::RestoreTrial> trial = TryRestore(api, seen->snapshot);
  if (trial.ok()) seen->trial = *trial;
  if (!IsRefusal(trial.status())) return trial.status();
  seen->defect = Message(trial.status());
  return OkStatus();
}

StatusOr<AllSnapshots> ListAllSnapshots(ClusterApi& api, const std::string& parent) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> names, RepositoriesOf(api, parent));
  AllSnapshots all;
  for (const std::string& name : names) {
    StatusOr<std::vector<rollout::SnapshotView>> found = api.ListSnapshots(name);
    if (!found.ok()) {
      if (!IsRefusal(found.status())) return found.status();
      const Status why = Explained(api, name, found.status());
      // A cluster that began anew from an upgrade's snapshot knows of that one's repository alone.
      if (name == parent && names.size() == 1) return why;
      all.unreadable.push_back("repository " + name + " cannot be read: " + Message(why));
      continue;
    }
    std::move(found->begin(), found->end(), std::back_inserter(all.snapshots));
  }
  return all;
}

StatusOr<rollout::SnapshotView> FindAnySnapshot(ClusterApi& api, const std::string& parent,
                                                const std::string& name) {
  DROVER_ASSIGN_OR_RETURN(std::vector<std::string> names, RepositoriesOf(api, parent));
  // The likeliest first.
  const std::string own = rollout::OwnRepositoryName(parent, name);
  std::stable_partition(names.begin(), names.end(),
                        [&](const std::string& repository) { return repository == own; });
  Status unreadable = OkStatus();
  rollout::SnapshotView none;
  none.repository = parent;
  none.name = name;
  for (const std::string& repository : names) {
    StatusOr<rollout::SnapshotView> found = api.GetSnapshot(repository, name);
    if (found.ok() && !found->state.empty()) return found;
    if (!found.ok() && unreadable.ok()) unreadable = found.status();
  }
  if (!unreadable.ok()) return unreadable;
  return none;
}

StatusOr<bool> DropIfEmpty(ClusterApi& api, const std::string& parent,
                           const std::string& repository) {
  if (repository == parent) return false;
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView view, api.GetRepository(repository));
  if (!view.exists || !rollout::IsOwnRepository(view, parent)) return false;
  DROVER_ASSIGN_OR_RETURN(const auto left, api.ListSnapshots(repository));
  if (!left.empty()) return false;
  const Status gone = api.DeleteRepository(repository);
  if (!gone.ok() && gone.code() != StatusCode::kNotFound) return gone;
  return true;
}

}  // namespace drover::opensearch
