// What volumes that are copied, emptied and put back mean for the simulated cluster.
#include <algorithm>

#include "tests/simulation/sim_cluster.h"

namespace drover::simulation {

using rollout::ShardState;

void SimCluster::Copied(int i) {
  std::set<std::string>& whole = copied_[i];
  whole.clear();
  for (const Shard& shard : shards_) {
    if (shard.in_sync.contains(i)) whole.insert(shard.Name());
  }
  copied_settings_ = settings;
}

void SimCluster::Empty(int i) {
  Node& node = nodes_[static_cast<size_t>(i)];
  node.emptied = true;
  node.id += "-anew";
  for (Shard& shard : shards_) {
    shard.in_sync.erase(i);
    for (Copy& copy : shard.copies) {
      if (copy.last_node == i) copy.last_node = -1;
    }
  }
  if (std::all_of(nodes_.begin(), nodes_.end(), [](const Node& n) { return n.emptied; })) {
    BeginAnew();
  }
}

void SimCluster::BeginAnew() {
  shards_.clear();
  settings.clear();
  exclusions.clear();
  archived.clear();
  repositories_.clear();
  uuid_ = "uuid-2";
}

void SimCluster::BringBack(int i) {
  brought_back_.insert(i);
  for (Shard& shard : shards_) {
    if (copied_[i].contains(shard.Name())) {
      shard.in_sync.insert(i);
    } else {
      shard.in_sync.erase(i);
    }
  }
  if (brought_back_.size() == copied_.size()) settings = copied_settings_;
}

void SimCluster::Retain() {
  if (!retained_) retained_ = {nodes_, shards_, settings, repositories_, uuid_};
}

// While other nodes keep their data, this one's is outdated.
void SimCluster::Revert(int i) {
  Node& node = nodes_[static_cast<size_t>(i)];
  node.id = retained_->nodes[static_cast<size_t>(i)].id;
  node.emptied = false;
  for (Shard& shard : shards_) shard.in_sync.erase(i);
  reverted_.insert(i);
  if (reverted_.size() < nodes_.size()) return;
  shards_ = retained_->shards;
  settings = retained_->settings;
  repositories_ = retained_->repositories;
  uuid_ = retained_->uuid;
}

void SimCluster::RestoreIndices(std::vector<std::string> indices, bool with_settings, bool rest) {
  if (with_settings) settings = snapshot_settings_;
  for (const Shard& first : first_shards_) {
    if (rest && (indices.empty() || indices.back() != first.index)) indices.push_back(first.index);
  }
  for (const std::string& index : indices) {
    const auto of_index = [&index](const Shard& shard) { return shard.index == index; };
    if (std::any_of(shards_.begin(), shards_.end(), of_index)) continue;
    for (const Shard& first : first_shards_) {
      if (!of_index(first)) continue;
      Shard shard;
      shard.index = first.index;
      shard.number = first.number;
      shard.replicas = first.replicas;
      shard.copies.resize(first.copies.size());
      shard.copies.front().primary = true;
      shard.only = first.only;
      for (size_t i = 0; i < first.copies.size(); ++i)
        shard.copies[i].search = first.copies[i].search;
      shard.from_snapshot = true;
      shards_.push_back(std::move(shard));
    }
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

int SimCluster::Lost() const {
  int lost = 0;
  for (const Shard& first : first_shards_) {
    const bool whole = std::any_of(shards_.begin(), shards_.end(), [&first](const Shard& shard) {
      return shard.index == first.index && shard.number == first.number && !shard.in_sync.empty();
    });
    lost += whole ? 0 : 1;
  }
  return lost;
}

}  // namespace drover::simulation
