#include "controller/jobs/discovery/node_groups.h"

#include <algorithm>
#include <map>
#include <set>

#include "controller/jobs/discovery/node_endpoints.h"
#include "controller/jobs/discovery/seed_groups.h"
#include "controller/rollout/planning/match.h"

namespace drover::jobs {
namespace {

using rollout::NodeView;

const NodeView* NodeNamed(const SeenCluster& cluster, const std::string& name) {
  const auto found = std::find_if(cluster.nodes.begin(), cluster.nodes.end(),
                                  [&name](const NodeView& node) { return node.name == name; });
  return found == cluster.nodes.end() ? nullptr : &*found;
}

bool HasAddressOf(const NodeContainer& node, const NodeView& seen) {
  if (!node.service.container) return false;
  const auto& addresses = node.service.container->addresses;
  return std::any_of(addresses.begin(), addresses.end(), [&seen](const std::string& address) {
    return !address.empty() && (address == seen.ip || address == seen.host);
  });
}

class Grouper {
 public:
  Grouper(const std::vector<NodeContainer>& nodes, const Survey& survey, const FleetSearch& search)
      : nodes_(nodes), survey_(survey), search_(search), at_(nodes.size()) {
    for (const rollout::HostView& host : search.hosts) hosts_[host.name] = &host;
  }

  std::vector<NodeGroup> Group() {
    ByEndpoint();
    ByOwnWords();
    for (const SeenCluster& cluster : survey_.clusters) ByAddress(cluster);
    std::vector<NodeGroup> groups;
    for (const SeenCluster& cluster : survey_.clusters) groups.push_back(Make(cluster));
    std::vector<const NodeContainer*> rest;
    for (size_t i = 0; i < nodes_.size(); ++i) {
      if (at_[i].cluster == nullptr) rest.push_back(&nodes_[i]);
    }
    for (NodeGroup& group : GroupByWords(rest, search_)) groups.push_back(std::move(group));
    return groups;
  }

 private:
  struct Place {
    const SeenCluster* cluster = nullptr;
    const NodeView* node = nullptr;
    std::string node_name;  // also where the cluster did not describe its nodes
  };

  void Put(size_t i, const SeenCluster& cluster, const NodeView* node, const std::string& name) {
    at_[i] = {&cluster, node, name};
    if (node != nullptr) taken_.insert(node);
  }

  // Who answers at a container's own port is its node.
  void ByEndpoint() {
    for (size_t i = 0; i < nodes_.size(); ++i) {
      const rollout::EndpointView* const found = survey_.AnswerOf(nodes_[i]);
      if (found == nullptr) continue;
      if (AccessOf(nodes_[i], *found) != Access::kOpen) continue;
      for (const SeenCluster& cluster : survey_.clusters) {
        if (cluster.uuid != found->cluster_uuid) continue;
        const NodeView* const node = NodeNamed(cluster, found->node_name);
        if (node == nullptr || !taken_.contains(node)) {
          Put(i, cluster, node, found->node_name);
        }
      }
    }
  }

  // Whether the container may be a node of the cluster at all, as far as it says.
  bool MayBelong(size_t i, const SeenCluster& cluster) const {
    if (at_[i].cluster != nullptr) return false;
    const std::string name = nodes_[i].Variable("cluster.name");
    if (!name.empty() && name != cluster.name) return false;
    // A cluster that answers without a password does so at each of its nodes.
    const rollout::EndpointView* const answer = survey_.AnswerOf(nodes_[i]);
    if (answer == nullptr) return true;
    const Access access = AccessOf(nodes_[i], *answer);
    return access == Access::kSilent || access == Access::kOpen;
  }

  // What MatchMembers makes of a member without `node`, as every later look will. Its address does
  // not count: a member that is down has none.
  std::map<size_t, const NodeView*> Match(const std::vector<size_t>& some,
                                          const SeenCluster& cluster) const {
    rollout::ClusterSpec spec;
    rollout::World world;
    world.cluster.nodes = cluster.nodes;
    std::set<std::string> hosts;
    for (const size_t i : some) {
      const auto host = hosts_.find(nodes_[i].host);
      if (host != hosts_.end() && hosts.insert(host->first).second) {
        world.hosts.push_back(*host->second);
      }
    }
    for (const size_t i : some) {
      spec.members.push_back({nodes_[i].host, nodes_[i].project, nodes_[i].service.name, ""});
      const ProjectKey key(nodes_[i].host, nodes_[i].project);
      if (const auto* project = search_.Project(key)) world.projects.emplace(key, *project);
    }
    for (auto& [key, project] : world.projects) {
      for (rollout::ServiceView& service : project.services) {
        if (service.container) service.container->addresses.clear();
      }
    }
    const std::vector<rollout::Match> matches = rollout::MatchMembers(spec, world);
    std::map<size_t, const NodeView*> found;
    for (size_t m = 0; m < matches.size(); ++m) {
      if (matches[m].node != nullptr) found[some[m]] = NodeNamed(cluster, matches[m].node->name);
    }
    return found;
  }

  void ByOwnWords() {
    std::map<size_t, std::vector<std::pair<const SeenCluster*, const NodeView*>>> claims;
    for (const SeenCluster& cluster : survey_.clusters) {
      std::vector<size_t> some;
      for (size_t i = 0; i < nodes_.size(); ++i) {
        if (MayBelong(i, cluster)) some.push_back(i);
      }
      for (const auto& [i, node] : Match(some, cluster)) {
        if (!taken_.contains(node)) claims[i].emplace_back(&cluster, node);
      }
    }
    for (auto& [i, all] : claims) {
      if (all.size() > 1) {
        std::erase_if(
            all, [&, i = i](const auto& claim) { return !HasAddressOf(nodes_[i], *claim.second); });
      }
      if (all.size() == 1) Put(i, *all[0].first, all[0].second, all[0].second->name);
    }
  }

  bool HasMemberOn(const SeenCluster& cluster, const std::string& host,
                   const std::string& project) const {
    for (size_t i = 0; i < nodes_.size(); ++i) {
      if (at_[i].cluster != &cluster || nodes_[i].host != host) continue;
      if (project.empty() || nodes_[i].project == project) return true;
    }
    return false;
  }

  // Addresses within a host's networks are another's on the next host.
  void ByAddress(const SeenCluster& cluster) {
    for (const NodeView& node : cluster.nodes) {
      if (taken_.contains(&node)) continue;
      std::vector<size_t> fitting;
      for (size_t i = 0; i < nodes_.size(); ++i) {
        if (MayBelong(i, cluster) && HasAddressOf(nodes_[i], node) &&
            HasMemberOn(cluster, nodes_[i].host, "")) {
          fitting.push_back(i);
        }
      }
      if (fitting.size() == 1) Put(fitting[0], cluster, &node, node.name);
    }
  }

  NodeGroup Make(const SeenCluster& cluster) const {
    NodeGroup group;
    group.cluster = &cluster;
    group.name = cluster.name;
    std::vector<size_t> some;
    for (size_t i = 0; i < nodes_.size(); ++i) {
      if (at_[i].cluster == &cluster) some.push_back(i);
    }
    const std::map<size_t, const NodeView*> told = Match(some, cluster);
    for (const size_t i : some) {
      const auto own = told.find(i);
      const bool tells = at_[i].node != nullptr && own != told.end() && own->second == at_[i].node;
      const std::string name = nodes_[i].Variable("node.name");
      const bool says = at_[i].node == nullptr && name == at_[i].node_name;
      group.members.push_back(
          {&nodes_[i], tells || says ? "" : at_[i].node_name, at_[i].node_name.empty()});
    }
    for (const NodeView& node : cluster.nodes) {
      if (!taken_.contains(&node)) group.absent.push_back(&node);
    }
    return group;
  }

  const std::vector<NodeContainer>& nodes_;
  const Survey& survey_;
  const FleetSearch& search_;
  std::map<std::string, const rollout::HostView*> hosts_;
  std::vector<Place> at_;  // as nodes_
  std::set<const NodeView*> taken_;
};

}  // namespace

std::vector<NodeGroup> GroupNodes(const std::vector<NodeContainer>& nodes, const Survey& survey,
                                  const FleetSearch& search) {
  return Grouper(nodes, survey, search).Group();
}

}  // namespace drover::jobs
