// Snapshots of the simulated cluster.
#include <algorithm>
#include <utility>

#include "tests/simulation/sim_cluster.h"

namespace drover::simulation {
namespace {

constexpr Millis kSnapshotTick{400};

}  // namespace

void SimCluster::BeginSnapshot(const std::string& repository, const std::string& name, bool own,
                               std::optional<rollout::SnapshotOrigin> origin) {
  if (own) repositories[repository] = {repository, "fs", {}};
  if (snapshots_.contains(name) || !repositories.contains(repository)) return;
  rollout::SnapshotView view;
  view.repository = repository;
  view.name = name;
  view.state = "IN_PROGRESS";
  view.version = nodes_[static_cast<size_t>(manager_)].version;
  view.origin = std::move(origin);
  for (const Shard& shard : shards_) {
    ++view.shards_total;
    if (view.indices.empty() || view.indices.back() != shard.index) {
      view.indices.push_back(shard.index);
    }
  }
  view.started_at = schedule_.now();
  snapshots_[name] = {view, DeadShards() > 0, SaveState()};
  schedule_.After(kSnapshotTick, [this, name] { AdvanceSnapshot(name); });
}

void SimCluster::AdvanceSnapshot(const std::string& name) {
  const auto it = snapshots_.find(name);
  if (it == snapshots_.end() || it->second.view.state != "IN_PROGRESS") return;
  rollout::SnapshotView& view = it->second.view;
  if (!snapshot_stalled_ && HasManager()) ++view.shards_done;
  if (view.shards_done < view.shards_total) {
    schedule_.After(kSnapshotTick, [this, name] { AdvanceSnapshot(name); });
    return;
  }
  view.ended_at = schedule_.now();
  view.state = it->second.disturbed ? "PARTIAL" : "SUCCESS";
  if (!next_snapshot_state.empty()) view.state = std::exchange(next_snapshot_state, "");
  if (view.state != "SUCCESS") view.shards_failed = 1;
}

rollout::SnapshotView SimCluster::Snapshot(const std::string& name) const {
  const auto it = snapshots_.find(name);
  return it == snapshots_.end() ? rollout::SnapshotView{} : it->second.view;
}

std::vector<rollout::SnapshotView> SimCluster::Snapshots() const {
  std::vector<rollout::SnapshotView> all;
  all.reserve(snapshots_.size());
  for (const auto& [name, snapshot] : snapshots_) all.push_back(snapshot.view);
  return all;
}

void SimCluster::RestoreIndices(const std::string& snapshot,
                                const std::vector<std::string>& indices, bool with_settings,
                                bool rest) {
  const State& contents = *snapshots_.at(snapshot).contents;
  if (with_settings) settings = contents.settings;
  std::set<std::string> present;
  for (const Shard& shard : shards_) present.insert(shard.index);
  const std::string uuid = "restored-" + std::to_string(next_id_++);
  for (Shard shard : contents.shards) {
    const bool is_wanted = rest || std::ranges::count(indices, shard.index) > 0;
    if (!is_wanted || present.contains(shard.index)) continue;
    std::ranges::stable_partition(shard.copies, &Copy::primary);
    for (Copy& copy : shard.copies) copy = {.primary = copy.primary, .search = copy.search};
    shard.in_sync.clear();
    shard.history = shard.uuid = uuid + shard.index;
    shard.new_writes = 0;
    shard.from_snapshot = true;
    shards_.push_back(std::move(shard));
  }
  Reroute();
}

void SimCluster::RecoverFromSnapshot(Shard& shard) {
  for (size_t i = 0; i < nodes_.size(); ++i) {
    const size_t node = (i + static_cast<size_t>(shard.number)) % nodes_.size();
    if (!nodes_[node].joined) continue;
    if (!shard.only.empty() && !shard.only.contains(static_cast<int>(node))) continue;
    shard.copies.front().primary = true;
    return Recover(shard.copies.front(), static_cast<int>(node));
  }
}

void SimCluster::DeleteSnapshot(const std::string& repository, const std::string& name,
                                bool with_repository) {
  snapshots_.erase(name);
  if (with_repository) repositories.erase(repository);
}

bool SimCluster::HasBackup() const {
  return std::any_of(snapshots_.begin(), snapshots_.end(), [this](const auto& entry) {
    return entry.second.view.state == "SUCCESS" &&
           repositories.contains(entry.second.view.repository);
  });
}

Time SimCluster::NewestBackup() const {
  Time newest{};
  for (const auto& [name, one] : snapshots_) {
    if (one.view.state == "SUCCESS") newest = std::max(newest, one.view.ended_at);
  }
  return newest;
}

bool SimCluster::HasRuins() const {
  const bool unfinished = std::any_of(snapshots_.begin(), snapshots_.end(), [](const auto& entry) {
    return entry.second.view.state != "SUCCESS";
  });
  const auto has_snapshot = [this](const std::string& repository) {
    return std::any_of(snapshots_.begin(), snapshots_.end(), [&](const auto& entry) {
      return entry.second.view.repository == repository;
    });
  };
  return unfinished ||
         std::any_of(repositories.begin(), repositories.end(), [&](const auto& entry) {
           return entry.first != "backups" && !has_snapshot(entry.first);
         });
}

}  // namespace drover::simulation
