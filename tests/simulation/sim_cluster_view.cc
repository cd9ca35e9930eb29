// What the simulated cluster says of itself, and how whole it is.
#include <algorithm>

#include "tests/simulation/sim_cluster.h"

namespace drover::simulation {

using rollout::ShardState;

bool SimCluster::Whole() const {
  const bool placed = std::all_of(shards_.begin(), shards_.end(), [this](const Shard& shard) {
    return std::all_of(shard.copies.begin(), shard.copies.end(), [&](const Copy& copy) {
      const bool homeless = !shard.only.empty() && !copy.primary && !TakenBy(shard, kOldVersion);
      return copy.state == ShardState::kStarted || shard.of_client ||
             (copy.state == ShardState::kUnassigned && homeless);
    });
  });
  return HasManager() && placed &&
         std::all_of(nodes_.begin(), nodes_.end(), [](const Node& node) { return node.joined; });
}

bool SimCluster::HasStartedPrimary(const Shard& shard) {
  return std::ranges::any_of(shard.copies, [](const Copy& copy) {
    return copy.primary && copy.state == ShardState::kStarted;
  });
}

bool SimCluster::TakenBy(const Shard& shard, const std::string& primary_version) const {
  for (int node = 0; node < static_cast<int>(nodes_.size()); ++node) {
    if (MayHold(shard, node, primary_version)) return true;
  }
  return false;
}

void SimCluster::Explain(const Shard& shard, rollout::ShardView* view) const {
  for (const Copy& copy : shard.copies) {
    if (!copy.primary || copy.node < 0) continue;
    if (TakenBy(shard, nodes_[static_cast<size_t>(copy.node)].version)) return;
    view->no_home = "each node holds a copy, is older, or may have none of the index";
    view->home_after_upgrade = TakenBy(shard, kOldVersion);
  }
}

int SimCluster::DeadShards() const {
  int dead = 0;
  for (const Shard& shard : shards_) {
    if (shard.phantom || shard.is_new || shard.index == "tmp") continue;
    const bool alive = std::any_of(shard.copies.begin(), shard.copies.end(), [](const Copy& copy) {
      return copy.state == ShardState::kStarted && !copy.search;
    });
    dead += alive ? 0 : 1;
  }
  return dead;
}

rollout::HealthView SimCluster::Health() const {
  rollout::HealthView health;
  health.status = "green";
  for (const Node& node : nodes_) health.nodes += node.joined ? 1 : 0;
  health.data_nodes = health.nodes;
  for (const Shard& shard : shards_) {
    for (const Copy& copy : shard.copies) {
      const bool started = copy.state == ShardState::kStarted;
      health.active_shards += started ? 1 : 0;
      health.active_primary_shards += started && copy.primary ? 1 : 0;
      health.initializing += copy.state == ShardState::kInitializing ? 1 : 0;
      health.unassigned += copy.state == ShardState::kUnassigned ? 1 : 0;
      const bool is_delayed = copy.state == ShardState::kUnassigned && !copy.primary &&
                              copy.delayed_until > schedule_.now();
      health.delayed_unassigned += is_delayed ? 1 : 0;
      if (started) continue;
      if (copy.primary && !shard.is_new && (!shard.from_snapshot || shard.failed)) {
        health.status = "red";
      } else if (health.status == "green") {
        health.status = "yellow";
      }
    }
  }
  return health;
}

std::vector<rollout::NodeView> SimCluster::Nodes() const {
  std::vector<rollout::NodeView> views;
  for (const Node& node : nodes_) {
    if (!node.joined) continue;
    rollout::NodeView view;
    view.id = node.id;
    view.name = node.name;
    view.version = node.version;
    view.roles = {"data", "ingest"};
    if (node.eligible) view.roles.emplace_back("cluster_manager");
    view.http_publish_address = "192.0.2." + node.name.substr(3) + ":9200";
    view.data_paths = {"/usr/share/opensearch/data"};
    view.disk_used_percent = 40;
    view.breaker_trips = node.breaker_trips;
    view.uptime = schedule_.now() - node.joined_at;
    views.push_back(std::move(view));
  }
  return views;
}

void SimCluster::AddOperations(rollout::ClusterObservation* seen) const {
  for (rollout::IndexView& index : seen->indices) {
    const auto is_down = [&index](const Shard& shard) {
      return shard.index == index.name && !HasStartedPrimary(shard);
    };
    if (std::ranges::any_of(shards_, is_down)) continue;
    index.operations = 0;
    for (const Shard& shard : shards_) {
      if (shard.index != index.name) continue;
      *index.operations += shard.documents.size();
      index.new_operations += shard.new_writes;
    }
  }
}

rollout::ClusterObservation SimCluster::Observe() const {
  rollout::ClusterObservation seen;
  seen.at = schedule_.now();
  seen.cluster_name = "search";
  seen.cluster_uuid = uuid_;
  seen.health = Health();
  seen.nodes = Nodes();
  seen.recovery.shards = seen.health.initializing;
  seen.manager_node_id = nodes_[static_cast<size_t>(manager_)].id;
  seen.low_disk_watermark = "85%";
  seen.persistent_settings.insert(settings.begin(), settings.end());
  for (const Node& node : nodes_) {
    seen.endpoints.push_back({"http://192.0.2." + node.name.substr(3) + ":9200", node.name,
                              "search", uuid_,
                              node.joined && !node.closed ? "" : "connection refused"});
  }
  for (int voter : voters_) {
    seen.last_committed_config.push_back(nodes_[static_cast<size_t>(voter)].votes_as);
  }
  seen.voting_exclusions.assign(exclusions.begin(), exclusions.end());
  seen.last_accepted_config = seen.last_committed_config;
  for (const std::string& name : running_policies) seen.snapshot_policies->push_back({name, true});
  for (const std::string& name : stopped_policies) seen.snapshot_policies->push_back({name, false});
  for (const auto& [name, snapshot] : snapshots_) {
    if (snapshot.view.state == "IN_PROGRESS") seen.snapshot_running = true;
  }
  if (work && work->is_snapshot) seen.snapshot_running = true;
  if (work && !work->is_snapshot)
    seen.tasks = {{"id-1:7", "reindex", 0, 1000, schedule_.now() - work->since}};
  const bool explains = seen.health.status == "yellow" && seen.health.initializing == 0;
  for (const Shard& shard : shards_) {
    if (seen.indices.empty() || seen.indices.back().name != shard.index) {
      rollout::IndexView index;
      index.name = shard.index;
      index.replicas = shard.replicas;
      index.uuid = shard.uuid;
      index.created_at = shard.created_at;
      index.created_version = shard.of_client ? shard.created_version : newest_index_;
      seen.indices.push_back(std::move(index));
    }
    rollout::IndexView& index = seen.indices.back();
    ++index.shards;
    if (HasStartedPrimary(shard)) index.docs = index.docs.value_or(0) + shard.documents.size();
    for (const Copy& copy : shard.copies) {
      rollout::ShardView view;
      view.index = shard.index;
      view.shard = shard.number;
      view.primary = copy.primary;
      view.search_only = copy.search;
      view.state = copy.state;
      if (shard.is_new || (!copy.primary && copy.state != ShardState::kStarted)) {
        view.unassigned_reason = shard.is_new          ? "INDEX_CREATED"
                                 : copy.last_node >= 0 ? "NODE_LEFT"
                                                       : "REPLICA_ADDED";
        view.allocation_status = "no_attempt";
      }
      if (shard.failed && copy.primary) {
        view.unassigned_reason = "ALLOCATION_FAILED";
        view.allocation_status = "deciders_no";
        view.retries_exhausted = true;
        view.explanation = view.no_home = "failed to create index";
      }
      const bool missing = copy.state == ShardState::kUnassigned && !copy.primary;
      if (explains && missing) Explain(shard, &view);
      if (copy.node >= 0) view.node_id = nodes_[static_cast<size_t>(copy.node)].id;
      seen.shards.push_back(std::move(view));
    }
  }
  return seen;
}

}  // namespace drover::simulation
