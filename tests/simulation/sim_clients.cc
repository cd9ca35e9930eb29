// What clients write, create, change and delete in the simulated cluster.
#include <algorithm>
#include <vector>

#include "tests/simulation/sim_cluster.h"

namespace drover::simulation {

void SimCluster::CreateIndex(const std::string& name, int replicas) {
  Shard& shard = shards_.emplace_back();
  shard.index = name;
  shard.of_client = shard.is_new = true;
  shard.copies.emplace_back().primary = true;
  shard.uuid = "created-" + std::to_string(next_id_++);
  shard.created_at = schedule_.now();
  shard.created_version = OldestVersionWithout(-1);
  SetReplicas(name, replicas);
}

void SimCluster::SetReplicas(const std::string& name, int replicas) {
  const auto shard = std::ranges::find(shards_, name, &Shard::index);
  if (shard == shards_.end()) return;
  std::ranges::stable_partition(shard->copies, &Copy::primary);
  for (size_t i = static_cast<size_t>(replicas) + 1; i < shard->copies.size(); ++i) {
    // Of a red shard, such a copy may be the only one with data.
    if (shard->copies.front().state == rollout::ShardState::kStarted)
      shard->in_sync.erase(shard->copies[i].node);
  }
  shard->replicas = replicas;
  shard->copies.resize(static_cast<size_t>(replicas) + 1);
  Reroute();
}

void SimCluster::DeleteIndex(const std::string& name) {
  std::erase_if(shards_, [&name](const Shard& shard) { return shard.index == name; });
  Changed();
}

SimCluster::Shard* SimCluster::ShardFor(const std::string& index, Document id) {
  const auto count = static_cast<uint64_t>(std::ranges::count(shards_, index, &Shard::index));
  Shard& shard = std::ranges::find(shards_, index, &Shard::index)[static_cast<int>(id % count)];
  // A write waits for the primary of a new index.
  if (Copy& first = shard.copies.front(); shard.is_new && first.recovery != 0)
    FinishRecovery(shard, first);
  return HasStartedPrimary(shard) ? &shard : nullptr;
}

bool SimCluster::IsOpen() const {
  return std::ranges::any_of(nodes_, [](const Node& node) { return node.joined && !node.closed; });
}

std::optional<Document> SimCluster::Write(const std::string& index) {
  if (!HasManager() || !IsOpen()) return std::nullopt;
  if (!Indexes().contains(index)) CreateIndex(index, 1);
  const Document id = ++last_document_;
  Shard* shard = ShardFor(index, id);
  if (shard == nullptr) return std::nullopt;
  shard->documents.push_back(id);
  ++shard->new_writes;
  ++operations_;
  return id;
}

void SimCluster::PlaceNewPrimary(Shard& shard) {
  std::vector<int> candidates;
  for (int node = 0; node < std::ssize(nodes_); ++node) {
    if (nodes_[static_cast<size_t>(node)].joined && !IsExcluded(node)) candidates.push_back(node);
  }
  if (candidates.empty()) return;
  const int chosen = random_.Below(static_cast<int>(candidates.size()));
  Recover(shard.copies.front(), candidates[static_cast<size_t>(chosen)]);
}

bool SimCluster::IsExcluded(int node) const {
  const auto ids = settings.find("cluster.routing.allocation.exclude._id");
  return ids != settings.end() &&
         ("," + ids->second + ",").find("," + IdOf(node) + ",") != std::string::npos;
}

}  // namespace drover::simulation
