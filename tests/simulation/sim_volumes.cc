// What the nodes of the simulated cluster keep on disk, and which cluster forms from that.
#include <algorithm>
#include <utility>

#include "tests/simulation/sim_cluster.h"

namespace drover::simulation {

std::set<std::string> SimCluster::Volume::Indexes() const {
  std::set<std::string> names;
  if (state == nullptr) return names;
  for (const Shard& shard : state->shards) names.insert(shard.index);
  return names;
}

std::set<std::string> SimCluster::Indexes() const {
  std::set<std::string> names;
  for (const Shard& shard : shards_) names.insert(shard.index);
  return names;
}

std::shared_ptr<const SimCluster::State> SimCluster::SaveState() {
  State state{next_id_++, uuid_, newest_index_, shards_, settings, repositories, exclusions, {}};
  for (const Node& node : nodes_) state.voter_ids.push_back(node.votes_as);
  return std::make_shared<const State>(std::move(state));
}

SimCluster::Volume SimCluster::LinkVolume(int i) {
  if (!nodes_[static_cast<size_t>(i)].joined) return VolumeOf(i);
  State state = *SaveState();
  state.is_linked = true;
  return {IdOf(i), std::make_shared<const State>(std::move(state))};
}

SimCluster::Volume SimCluster::WithShards(Volume volume, const std::vector<std::string>& shards) {
  if (volume.state == nullptr || !volume.state->is_linked) return volume;
  State state = *volume.state;
  for (Shard& shard : state.shards) {
    if (!std::ranges::contains(shards, shard.uuid + "/" + std::to_string(shard.number)))
      shard.is_omitted = true;
  }

  volume.state = std::make_shared<const State>(std::move(state));
  return volume;
}

rollout::Routing SimCluster::Routing() const {
  rollout::Routing routing;
  for (const Shard& shard : shards_) {
    rollout::IndexRouting& index = routing[shard.uuid];
    rollout::ShardRouting& seen = index.shards.emplace_back();
    seen.operations = shard.documents.size();
    for (const Copy& copy : shard.copies) {
      if (copy.state != rollout::ShardState::kStarted || copy.search) continue;
      index.checksum +=
          IdOf(copy.node) + (copy.primary ? "p" : "r") + std::to_string(copy.recovery);
      (copy.primary ? seen.primary : seen.replicas.emplace_back()) = IdOf(copy.node);
    }
  }
  return routing;
}

void SimCluster::LoadState(const State& state) {
  uuid_ = state.uuid;
  newest_index_ = state.newest_index;
  shards_ = state.shards;
  // Its fault may have ended while this data was set aside.
  if (!is_broken_) std::erase_if(shards_, [](const Shard& shard) { return shard.phantom; });
  settings = state.settings;
  repositories = state.repositories;
  exclusions = state.exclusions;
  for (size_t i = 0; i < nodes_.size(); ++i) nodes_[i].votes_as = state.voter_ids[i];
  for (Shard& shard : shards_) {
    shard.new_writes = 0;
    for (Copy& copy : shard.copies) {
      copy = {.primary = copy.primary,
              .last_node = copy.node >= 0 ? copy.node : copy.last_node,
              .search = copy.search};
    }
  }
}

void SimCluster::ReplaceVolume(int i, Volume volume) {
  Node& node = nodes_[static_cast<size_t>(i)];
  node.id = volume.node_id;
  node.replaced = true;
  volumes_[static_cast<size_t>(i)] = std::move(volume);
}

// The cluster of most voters forms, from their newest state. Empty volumes bootstrap a new one.
void SimCluster::Discover() {
  if (std::ranges::any_of(nodes_, &Node::joined) || std::ranges::none_of(nodes_, &Node::replaced))
    return;
  std::map<std::string, size_t> votes;  // by UUID
  std::map<std::string, std::shared_ptr<const State>> newest;
  for (const int voter : voters_) {
    const auto& state = VolumeOf(voter).state;
    ++votes[state == nullptr ? "" : state->uuid];
  }
  for (const Volume& volume : volumes_) {
    if (volume.state == nullptr) continue;
    auto& known = newest[volume.state->uuid];
    if (known == nullptr || known->version < volume.state->version) known = volume.state;
  }
  const auto winner = std::ranges::find_if(
      votes, [this](const auto& entry) { return 2 * entry.second > voters_.size(); });
  if (winner == votes.end()) return;
  State fresh{0, "uuid-" + std::to_string(next_id_++), "2.17.1", {}, {}, {}, {}, {}};
  for (Node& node : nodes_) {
    fresh.voter_ids.push_back(node.id);
    node.replaced = true;
  }
  if (winner->first.empty()) archived.clear();
  State state = winner->first.empty() ? fresh : *newest.at(winner->first);
  // The nodes were linked at different moments, and a shard has what its primary had.
  for (Shard& shard : state.shards) {
    shard.is_omitted = false;
    const auto primary = std::ranges::find(shard.copies, true, &Copy::primary);
    if (!state.is_linked || primary == shard.copies.end() || primary->node < 0) continue;
    const auto& own = VolumeOf(primary->node).state;
    for (const Shard& one : own == nullptr ? std::vector<Shard>() : own->shards) {
      if (one.uuid == shard.uuid && one.number == shard.number) shard.documents = one.documents;
    }
  }
  LoadState(state);
}

bool SimCluster::HasOnDisk(int i, const Shard& shard) const {
  const auto& saved = VolumeOf(i).state;
  return saved != nullptr && std::ranges::any_of(saved->shards, [&](const Shard& one) {
           return one.uuid == shard.uuid && one.number == shard.number && one.in_sync.contains(i) &&
                  !one.is_omitted && one.documents == shard.documents;
         });
}

void SimCluster::CompareVolume(int i) {
  nodes_[static_cast<size_t>(i)].replaced = false;
  for (Shard& shard : shards_) {
    if (!HasOnDisk(i, shard)) shard.in_sync.erase(i);
    for (Copy& copy : shard.copies) {
      // The cluster goes on waiting for the node that has left.
      if (copy.last_node == i && VolumeOf(i).state == nullptr) copy.last_node = -1;
    }
  }
}

bool SimCluster::HasWholeCopy(const Shard& shard) const {
  return std::ranges::any_of(shard.in_sync, [&](int i) {
    return !nodes_[static_cast<size_t>(i)].replaced || HasOnDisk(i, shard);
  });
}

std::map<std::string, std::vector<Document>> SimCluster::Documents() const {
  std::map<std::string, std::vector<Document>> all;
  for (const Shard& shard : shards_) {
    std::vector<Document>& of_index = all[shard.index];
    if (HasWholeCopy(shard))
      of_index.insert(of_index.end(), shard.documents.begin(), shard.documents.end());
  }
  return all;
}

int SimCluster::Lost() const {
  return static_cast<int>(std::ranges::count_if(first_shards_, [this](const Shard& first) {
    return std::ranges::none_of(shards_, [&](const Shard& shard) {
      return shard.Name() == first.Name() && HasWholeCopy(shard);
    });
  }));
}

}  // namespace drover::simulation
