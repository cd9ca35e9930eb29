#include "tests/commands/describe.h"

#include <algorithm>
#include <sstream>

#include "common/base/files.h"
#include "controller/clusterfile/cluster_file.h"
#include "tests/commands/site_cluster.h"

namespace drover::commands {
namespace {

using namespace std::chrono_literals;

void DescribeHealth(const rollout::HealthView& health, std::ostream& out) {
  out << health.status << ", nodes " << health.nodes << "/" << health.data_nodes << ", primaries "
      << health.active_primary_shards << ", active " << health.active_shards << ", initializing "
      << health.initializing << ", relocating " << health.relocating << ", unassigned "
      << health.unassigned << ", delayed " << health.delayed_unassigned << ", fetching "
      << health.in_flight_fetch << ", pending tasks " << health.pending_tasks << "\n";
}

void DescribeShards(const rollout::ClusterObservation& seen, std::ostream& out) {
  std::multiset<std::string> lines;
  for (const rollout::ShardView& shard : seen.shards) {
    std::ostringstream line;
    line << std::boolalpha << "shard " << shard.index << "/" << shard.shard << ": primary "
         << shard.primary << ", state " << static_cast<int>(shard.state) << ", has a node "
         << !shard.node_id.empty() << ", reason '" << shard.unassigned_reason << "', status '"
         << shard.allocation_status << "', retries exhausted " << shard.retries_exhausted
         << ", explained " << !shard.explanation.empty() << ", no home " << !shard.no_home.empty();
    lines.insert(line.str());
  }
  for (const rollout::IndexView& index : seen.indices) {
    lines.insert("index " + index.name + ": shards " + std::to_string(index.shards) +
                 ", replicas " + std::to_string(index.replicas) + ", documents " +
                 (index.docs ? std::to_string(*index.docs) : "unknown") + ", operations " +
                 (index.operations ? std::to_string(*index.operations) : "unknown"));
  }
  for (const std::string& line : lines) out << line << "\n";
}

std::string Describe(opensearch::ClusterApi& api) {
  std::ostringstream out;
  out << std::boolalpha << "endpoints that answer: "
      << std::ranges::count(api.Identify(), "", &rollout::EndpointView::error) << "\n";
  out << "nodes: " << api.Nodes().status().code() << "\n";
  const StatusOr<rollout::HealthView> health = api.Health();
  out << "health: " << health.status().code() << "\n";
  if (health.ok()) DescribeHealth(*health, out);
  StatusOr<rollout::ClusterObservation> seen = api.Observe();
  out << "observation: " << seen.status().code() << "\n";
  if (!seen.ok()) return out.str();
  api.AddOperations(&*seen);
  DescribeHealth(seen->health, out);
  DescribeShards(*seen, out);
  const auto has_tripped = [](const rollout::NodeView& node) { return node.breaker_trips > 0U; };
  out << "cluster manager " << (seen->NodeWithId(seen->manager_node_id) != nullptr) << ", voters "
      << seen->last_committed_config.size() << "/" << seen->last_accepted_config.size()
      << ", snapshot running " << seen->snapshot_running << ", recoveries " << seen->recovery.shards
      << ", tasks " << seen->tasks.size() << ", tripped breaker "
      << std::ranges::any_of(seen->nodes, has_tripped) << "\n";
  return out.str();
}

void Pass(Millis time) {
  for (const Time end = Now() + time; Now() < end;) VirtualTime::Get().Step(end);
}

}  // namespace

StatusOr<std::string> DescribeModel(const std::string& state) {
  Fleet fleet;
  Site& site = fleet.sites.emplace_back("shop", 3, true);
  simulation::SimCluster& cluster = site.cluster;
  if (state == "recovering") {
    cluster.SetReplicas("users", 1);
    cluster.SetStuck(true);
    cluster.SetReplicas("users", 2);
  } else if (state == "failed-primary") {
    cluster.CreateIndex("products", 0);
    cluster.FailPrimaries("products");
  } else if (state == "snapshot") {
    cluster.SetSnapshotStalled(true);
    cluster.BeginSnapshot("backups", "slow", /*own=*/false);
  } else if (state == "tripped-breaker") {
    cluster.TripBreaker(0);
  } else if (state == "no-quorum") {
    site.hosts[1].StopByHand();
    site.hosts[2].StopByHand();
  } else if (state != "idle") {
    return InvalidArgument("the model has no state " + state);
  }
  Pass(10s);
  return Describe(*MakeClusterApi(site));
}

StatusOr<std::string> DescribeRealCluster(const std::string& cluster_file) {
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(cluster_file));
  DROVER_ASSIGN_OR_RETURN(const auto spec, clusterfile::ParseClusterFile(text, cluster_file));
  DROVER_ASSIGN_OR_RETURN(const auto api, opensearch::MakeRestClusterApi(spec));
  return Describe(*api);
}

}  // namespace drover::commands
