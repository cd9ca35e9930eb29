// Which snapshot and which indexes a rehearsal uses.
#include <algorithm>
#include <tuple>

#include "common/base/quoting.h"
#include "controller/jobs/rehearsal/rehearsal.h"
#include "controller/model/version.h"

namespace drover::rollout {
namespace {

// Empty if it should open.
std::string WhyNeverOpened(const IndexView& index, const std::set<std::string>& red) {
  if (NeedsAdmin(index.name)) return "the temporary node runs without the security plugin";
  if (!index.open) return "it is closed";
  const auto store = index.settings.find("index.store.type");
  if (store != index.settings.end() && store->second == "remote_snapshot")
    return "it is a searchable snapshot";
  return red.contains(index.name) ? "a primary shard is not started" : "";
}

// Puts every index that could be rehearsed into `plan->indices`, and the others into its other
// lists.
void SortIndexes(const RehearsalRequest& request, const ClusterObservation& cluster,
                 RehearsalPlan* plan) {
  const SnapshotView& snapshot = plan->snapshot;
  const std::set<std::string> saved(snapshot.indices.begin(), snapshot.indices.end());
  const std::set<std::string> named(request.indices.begin(), request.indices.end());
  std::set<std::string> red;
  for (const ShardView& shard : cluster.shards) {
    if (shard.primary && shard.state != ShardState::kStarted &&
        shard.state != ShardState::kRelocating)
      red.insert(shard.index);
  }
  for (const IndexView& index : cluster.indices) {
    // Another index may have had its name.
    const bool is_saved = saved.contains(index.name) && !(index.created_at > snapshot.ended_at);
    const bool is_there = snapshot.name.empty() || is_saved;
    const std::string why = WhyNeverOpened(index, red);
    // A restore opens a closed index.
    if (!why.empty() && (index.open || !is_saved)) {
      plan->left_alone.push_back({index.name, why});
      continue;
    }
    const IndexKind kind =
        request.kinds.contains(index.name) ? request.kinds.at(index.name) : IndexKind();
    // Clients can create an index during every snapshot.
    if (is_there || request.snapshot != RehearsalRequest::Snapshot::kJustTaken)
      plan->expected[index.name] = kind.id;
    if (!is_there) {
      plan->omitted.push_back({index.name, "not in snapshot " + snapshot.name});
    } else if (!named.empty() && !named.contains(index.name)) {
      plan->omitted.push_back({index.name, "not named by --indices"});
    } else {
      plan->indices.push_back(
          {index.name, index.created_version, index.docs,
           index.primary_bytes.value_or(index.store_bytes /
                                        static_cast<uint64_t>(1 + std::max(0, index.replicas))),
           kind});
    }
  }
}

// In the order of their importance: one of each kind, those that are searched, some of each
// creation version and of each plugin, and the newest records of Query Insights.
void KeepSample(const RehearsalRequest& request, uint64_t free_bytes, RehearsalPlan* plan) {
  std::vector<RehearsedIndex>& all = plan->indices;
  std::map<std::string, bool> fits;
  std::map<std::string, size_t> taken;
  const auto take = [&](const auto& is_wanted) {
    for (const RehearsedIndex& index : all) {
      if (is_wanted(index) && fits.emplace(index.name, index.bytes <= free_bytes).second &&
          fits[index.name])
        free_bytes -= index.bytes;
    }
  };
  std::ranges::sort(all, {}, [](const RehearsedIndex& index) {
    return std::make_tuple(index.documents.value_or(0) == 0, index.bytes, index.name);
  });
  take([&](const RehearsedIndex& index) {
    return !index.kind.id.empty() && ++taken[index.kind.id] == 1;
  });
  take([&](const RehearsedIndex& index) { return request.searched.contains(index.name); });
  take([&](const RehearsedIndex& index) {
    return ++taken[index.created_version + " " +
                   (IsUserIndex(index.name) ? "" : FamilyOf(index.name))] <= request.sample;
  });
  std::ranges::sort(all, std::greater(), &RehearsedIndex::name);
  take([&](const RehearsedIndex& index) {
    return index.name.starts_with(kInsightsPrefix) && ++taken[kInsightsPrefix] <= request.sample;
  });
  std::erase_if(all, [&](const RehearsedIndex& index) {
    if (fits.contains(index.name) && fits[index.name]) return false;
    plan->omitted.push_back(
        {index.name, fits.contains(index.name)
                         ? "too large for the host's free disk space"
                         : "not in the sample; to include all, add --all-indices"});
    return true;
  });
}

}  // namespace

std::string FamilyOf(const std::string& name) {
  return name.substr(0, name.find_last_not_of("0123456789-._") + 1);
}

Status CheckRestorable(const SnapshotView& snapshot, const std::string& version) {
  const Version to = ParseVersion(version).value_or(Version());
  DROVER_RETURN_IF_ERROR(CheckWhole(snapshot));
  const std::optional<Version> taken = ParseVersion(snapshot.version);
  if (!taken)
    return FailedPrecondition("the version of snapshot " + snapshot.name + " is not known");
  if (*taken > to) {
    return FailedPrecondition("snapshot " + snapshot.name + " was taken by " + taken->ToString() +
                              ": " + to.ToString() +
                              " cannot restore snapshots from a newer version");
  }
  if (taken->major + 1 < to.major) {
    return FailedPrecondition(
        "snapshot " + snapshot.name + " was taken by " + taken->ToString() + ": " + to.ToString() +
        " cannot restore snapshots from before " + std::to_string(to.major - 1) +
        ".0.0. Rehearse the next hop first: --to " + std::to_string(taken->major + 1) + ".…");
  }
  return OkStatus();
}

bool HasWhatIsNeeded(const SnapshotView& snapshot, const RehearsalRequest& request,
                     const ClusterObservation& cluster) {
  for (const NodeView& node : cluster.nodes) {
    if (!CheckRestorable(snapshot, node.version).ok()) return false;
  }
  if (!CheckRestorable(snapshot, request.to_version).ok()) return false;
  RehearsalPlan plan;
  plan.snapshot = snapshot;
  SortIndexes(request, cluster, &plan);
  std::set<std::string> names, kinds = {""};
  for (const RehearsedIndex& index : plan.indices) {
    names.insert(index.name);
    kinds.insert(index.kind.id);
  }
  return std::ranges::all_of(plan.expected, [&](const auto& entry) {
    const auto& [name, kind] = entry;
    if (names.contains(name)) return true;
    if (!request.indices.empty()) return std::ranges::count(request.indices, name) == 0;
    return kinds.contains(kind) && !request.searched.contains(name) &&
           !(request.all_indices && IsUserIndex(name));
  });
}

Status ChooseIndices(const RehearsalRequest& request, const ClusterObservation& cluster,
                     uint64_t free_bytes, RehearsalPlan* plan) {
  const SnapshotView& snapshot = plan->snapshot;
  SortIndexes(request, cluster, plan);
  for (const std::string& name : std::set(request.indices.begin(), request.indices.end())) {
    const bool is_saved = std::ranges::count(snapshot.indices, name) > 0;
    if (!is_saved && request.snapshot == RehearsalRequest::Snapshot::kNamed) {
      return InvalidArgument("snapshot " + snapshot.name + " has no index '" + name +
                             "': drover snapshot show " + plan->cluster + " " +
                             ShellArguments({snapshot.name}));
    }
    if (std::ranges::count(cluster.indices, name, &IndexView::name) > 0) continue;
    if (!is_saved)
      return InvalidArgument("cluster " + plan->cluster + " has no index '" + name +
                             "': drover index ls " + plan->cluster);
    plan->indices.push_back({name, "", {}, 0, {IsUserIndex(name) ? name : ""}});
  }
  if (!snapshot.name.empty() && request.indices.empty() && !request.all_indices)
    KeepSample(request, free_bytes, plan);
  std::ranges::sort(plan->indices, {}, &RehearsedIndex::name);
  plan->is_owners_choice =
      !request.indices.empty() || request.snapshot == RehearsalRequest::Snapshot::kNamed;
  return OkStatus();
}

}  // namespace drover::rollout
