#include "controller/rollout/planning/health/cluster_health.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "common/base/words.h"

namespace drover::rollout {
namespace {

int CountSingleCopies(const ClusterObservation& cluster) {
  struct Copies {
    int wanted = 0, started = 0;
  };
  std::map<std::pair<std::string, int>, Copies> shards;
  for (const ShardView& copy : cluster.shards) {
    if (copy.search_only) continue;
    Copies& copies = shards[{copy.index, copy.shard}];
    ++copies.wanted;
    if (copy.state == ShardState::kStarted || copy.state == ShardState::kRelocating)
      ++copies.started;
  }
  return static_cast<int>(std::ranges::count_if(shards, [](const auto& shard) {
    return shard.second.wanted > 1 && shard.second.started == 1;
  }));
}

int CountSpareVoters(const ClusterObservation& cluster) {
  const auto& voters = cluster.last_committed_config;
  const auto present = std::ranges::count_if(
      voters, [&cluster](const std::string& id) { return cluster.NodeWithId(id) != nullptr; });
  return std::max(0, static_cast<int>(present - (std::ssize(voters) / 2) - 1));
}

// The cluster is down only if its hosts show that no node serves.
void JudgeSilentCluster(const std::vector<Match>& matches, const World& world, ClusterHealth* out) {
  if (!world.cluster.health.status.empty()) {
    out->text = "is up, but has not listed its nodes in time";
    return;
  }
  std::vector<health::State> states;
  for (size_t i = 0; i < matches.size(); ++i) {
    const auto& container = JudgedContainer(matches[i], world);
    // Unless it looks like a node, its agent cannot tell whether a running container serves.
    if (!container || container->state != "running" || container->run)
      states.push_back(out->nodes[i].state);
  }
  const auto count = [&states](health::State state) { return std::ranges::count(states, state); };
  const auto down = count(health::State::kFailed) + count(health::State::kStopped);
  const auto all = std::ssize(out->nodes);
  if (down == all) {
    out->state = ClusterState::kDown;
    out->text = "is DOWN";
  } else if (down + count(health::State::kStarting) == all) {
    out->state = ClusterState::kStarting;
    out->text = "is starting, and does not answer yet";
  } else {
    const AccessFault fault = world.cluster_fault;
    out->text = fault == AccessFault::kNoManager           ? "has no cluster manager"
                : fault == AccessFault::kLogin             ? "refuses Drover's login"
                : fault == AccessFault::kClientCertificate ? "refuses Drover's certificate"
                : fault == AccessFault::kLocalFile         ? "could not be asked"
                                                           : "does not answer Drover";
    const auto closed = std::ranges::count_if(matches, [&world](const Match& match) {
      const auto& container = JudgedContainer(match, world);
      return container && container->closed && container->state == "running";
    });
    for (const auto& [nodes, are] :
         {std::pair(down - closed, " down"), {closed, " closed to clients"}}) {
      if (nodes > 0)
        out->text += "; " + std::to_string(nodes) + " of " + std::to_string(all) +
                     (nodes == 1 ? " nodes is" : " nodes are") + are;
    }
    // With live-restore, their containers may still run.
    const auto without_engine = std::ranges::count_if(matches, [&world](const Match& match) {
      const HostView* host = world.Host(match.spec->host);
      return host != nullptr && host->connected && !host->engine_error.empty();
    });
    if (without_engine > 0)
      out->text += "; the Docker Engine of " + Count(without_engine, "node") + " is down";
  }
}

std::string DescribeExposure(const ClusterHealth& health) {
  const auto all = std::ssize(health.nodes);
  if (all == 1) return "";
  std::string text =
      " on " + std::to_string(health.nodes_up) + " of " + std::to_string(all) + " nodes";
  if (const int single = health.single_copy_shards.value_or(0); single > 0)
    text +=
        "; " + std::to_string(single) + (single == 1 ? " shard has" : " shards have") + " one copy";
  if (health.nodes_up < all && health.spare_voters == 0)
    text += "; it cannot lose another cluster manager";
  return text;
}

std::string DescribeUnavailableIndexes(const ClusterObservation& cluster) {
  std::set<std::string> names;
  bool recovers = false;
  for (const ShardView& copy : cluster.shards) {
    if (!copy.primary) continue;
    if (copy.state == ShardState::kInitializing || copy.allocation_status == "throttled" ||
        copy.allocation_status == "fetching_shard_data") {
      recovers = true;
    } else if (copy.state == ShardState::kUnassigned) {
      names.insert(copy.index);
    }
  }
  if (names.empty() && recovers) return "some indexes are still recovering";
  if (names.empty()) return "some indexes are unavailable";
  if (names.size() == 1) return "the index " + *names.begin() + " is unavailable";
  return std::to_string(names.size()) + " indexes are unavailable, such as " + *names.rbegin();
}

}  // namespace

ClusterHealth JudgeCluster(const ClusterSpec& spec, const World& world, bool writes_blocked) {
  ClusterHealth out;
  const std::vector<Match> matches = MatchMembers(spec, world);
  for (const Match& match : matches) out.nodes.push_back(HealthOf(match, spec, world));
  if (std::ranges::count(out.nodes, health::Cause::kRejectsRequests, &health::NodeHealth::cause) ==
      std::ssize(out.nodes)) {
    out.state = ClusterState::kImpaired;
    out.text = "rejects requests";
    return out;
  }
  if (!world.cluster_error.empty()) {
    JudgeSilentCluster(matches, world, &out);
    return out;
  }
  const ClusterObservation& cluster = world.cluster;
  // The cluster also counts the nodes that could not be matched with their hosts.
  const auto may_serve = std::ranges::count_if(out.nodes, [](const health::NodeHealth& node) {
    return node.Serves() || node.state == health::State::kUnknown;
  });
  out.nodes_up = static_cast<int>(std::min(may_serve, std::ssize(cluster.nodes)));
  if (!cluster.last_committed_config.empty()) {
    if (!cluster.shards.empty() || cluster.health.status == "green")
      out.single_copy_shards = CountSingleCopies(cluster);
    out.spare_voters = CountSpareVoters(cluster);
  }
  const bool is_red = cluster.health.status == "red";
  const bool all_serve = std::ranges::count(out.nodes, health::State::kServing,
                                            &health::NodeHealth::state) == std::ssize(out.nodes);
  out.state =
      all_serve && !is_red && !writes_blocked ? ClusterState::kServing : ClusterState::kImpaired;
  out.text = "is up" + DescribeExposure(out);
  if (is_red) out.text += "; " + DescribeUnavailableIndexes(cluster);
  if (writes_blocked) out.text += "; it refuses writes";
  return out;
}

const std::optional<ContainerView>& JudgedContainer(const Match& match, const World& world) {
  static const std::optional<ContainerView> none;
  if (match.service != nullptr) return match.service->container;
  const auto* reported = ReportOf(world, *match.spec);
  return reported == nullptr ? none : *reported;
}

std::string Name(ClusterState state) {
  constexpr std::array kNames = {"unknown", "starting", "serving", "impaired", "down"};
  return kNames.at(static_cast<size_t>(state));
}

}  // namespace drover::rollout
