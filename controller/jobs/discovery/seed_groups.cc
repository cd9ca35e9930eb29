#include "controller/jobs/discovery/seed_groups.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <string>
#include <unordered_map>

namespace drover::jobs {
namespace {

// "os-2" of "os-2:9300"; an IPv6 address without its brackets.
std::string WithoutPort(const std::string& seed) {
  if (seed.starts_with("[")) return seed.substr(1, seed.find(']') - 1);
  const size_t colon = seed.find(':');
  return seed.find(':', colon + 1) == std::string::npos ? seed.substr(0, colon) : seed;
}

std::vector<std::string> SeedsOf(const NodeContainer& node) {
  std::vector<std::string> seeds;
  std::string word;
  for (const char c : node.Variable("discovery.seed_hosts") + ",") {
    if (c != ',' && c != ' ' && c != '"' && c != '\'') {
      word += c;
    } else if (!word.empty()) {
      seeds.push_back(WithoutPort(word));
      word.clear();
    }
  }
  return seeds;
}

// What a node says of its cluster.
struct OwnWords {
  explicit OwnWords(const NodeContainer& node)
      : cluster(node.Variable("cluster.name")),
        seeds(SeedsOf(node)),
        is_alone(node.Variable("discovery.type") == "single-node") {}

  std::string cluster;
  std::vector<std::string> seeds;
  bool is_alone;
};

// Whom a seed means: a fleet has thousands of nodes, and each names some others.
class Callings {
 public:
  Callings(const std::vector<const NodeContainer*>& nodes, const FleetSearch& search) {
    for (size_t i = 0; i < nodes.size(); ++i) {
      AddNames(i, *nodes[i]);
      AddHost(i, *nodes[i], search);
    }
  }

  // By a name or address of the container itself. Within one host's networks they mean something
  // on that host alone.
  std::vector<size_t> Called(const std::string& seed, const std::string& from_host) const {
    std::vector<size_t> called = At(anywhere_, seed);
    const std::vector<size_t> there = At(on_host_, Key(from_host, seed));
    called.insert(called.end(), there.begin(), there.end());
    std::sort(called.begin(), called.end());
    called.erase(std::unique(called.begin(), called.end()), called.end());
    return called;
  }

  // By a name or address of its host.
  std::vector<size_t> OnHost(const std::string& seed) const { return At(hosts_, seed); }

 private:
  using Index = std::unordered_map<std::string, std::vector<size_t>>;

  static std::string Key(const std::string& host, const std::string& word) {
    return host + "/" + word;
  }
  static std::vector<size_t> At(const Index& index, const std::string& word) {
    const auto found = index.find(word);
    return found == index.end() ? std::vector<size_t>() : found->second;
  }
  static void Add(Index& index, const std::string& word, size_t i) {
    std::vector<size_t>& some = index[word];
    if (some.empty() || some.back() != i) some.push_back(i);
  }

  void AddNames(size_t i, const NodeContainer& node) {
    const std::string name = node.Variable("node.name");
    if (!name.empty()) Add(anywhere_, name, i);
    std::vector<std::string> words = {node.service.name, node.service.hostname};
    if (const auto& container = node.service.container) {
      words.push_back(container->name);
      // The Engine's names begin with a slash.
      if (container->name.starts_with("/")) words.push_back(container->name.substr(1));
      words.push_back(container->hostname);
      words.insert(words.end(), container->addresses.begin(), container->addresses.end());
    }
    for (const std::string& word : words) {
      if (!word.empty()) Add(on_host_, Key(node.host, word), i);
    }
  }

  void AddHost(size_t i, const NodeContainer& node, const FleetSearch& search) {
    const auto address = search.addresses.find(node.host);
    for (const std::string& word :
         {node.host, node.Variable("network.publish_host"), node.Variable("network.host"),
          address == search.addresses.end() ? "" : address->second}) {
      if (!word.empty()) Add(hosts_, word, i);
    }
  }

  Index anywhere_, on_host_, hosts_;
};

class Words {
 public:
  Words(const std::vector<const NodeContainer*>& nodes, const FleetSearch& search)
      : nodes_(nodes), callings_(nodes, search), parent_(nodes.size()) {
    std::iota(parent_.begin(), parent_.end(), size_t{0});
    for (const NodeContainer* node : nodes) words_.emplace_back(*node);
  }

  std::vector<NodeGroup> Groups() {
    for (size_t i = 0; i < nodes_.size(); ++i) FollowSeeds(i);
    LinkNamesakes();
    std::map<size_t, std::vector<size_t>> by_root;
    for (size_t i = 0; i < nodes_.size(); ++i) by_root[Root(i)].push_back(i);
    std::vector<NodeGroup> groups;
    for (const auto& [root, some] : by_root) {
      for (const auto& part : SplitCopies(some)) groups.push_back(Make(part));
    }
    return groups;
  }

 private:
  size_t Root(size_t i) {
    while (parent_[i] != i) i = parent_[i] = parent_[parent_[i]];
    return i;
  }
  void Link(size_t i, size_t j) { parent_[Root(i)] = Root(j); }

  // Those of one cluster.name; where nodes say nothing at all, those of one project's name.
  void LinkNamesakes() {
    std::map<std::string, size_t> clusters, projects;
    for (size_t i = 0; i < nodes_.size(); ++i) {
      const OwnWords& own = words_[i];
      if (own.is_alone) continue;
      if (!own.cluster.empty()) {
        Link(i, clusters.try_emplace(own.cluster, i).first->second);
      } else if (own.seeds.empty()) {
        Link(i, projects.try_emplace(nodes_[i]->project, i).first->second);
      }
    }
  }

  bool MayBeOne(size_t i, size_t j) const {
    const std::string& one = words_[i].cluster;
    const std::string& other = words_[j].cluster;
    const bool other_name = !one.empty() && !other.empty() && one != other;
    return !words_[i].is_alone && !words_[j].is_alone && !other_name;
  }

  // Whom node `i` means by one of its seeds. Of several on the host that it names, those that seek
  // the same ones.
  std::vector<size_t> Meant(size_t i, const std::string& seed) const {
    const std::vector<size_t> called = callings_.Called(seed, nodes_[i]->host);
    if (!called.empty()) return called;
    std::vector<size_t> there = callings_.OnHost(seed);
    if (there.size() > 1) {
      std::erase_if(there, [&](size_t j) { return words_[j].seeds != words_[i].seeds; });
    }
    return there;
  }

  void FollowSeeds(size_t i) {
    for (const std::string& seed : words_[i].seeds) {
      const std::vector<size_t> meant = Meant(i, seed);
      if (meant.empty()) unknown_seeds_[i].push_back(seed);
      for (const size_t j : meant) {
        if (i == j || !MayBeOne(i, j)) continue;
        Link(i, j);
        by_seeds_.insert({i, j});
      }
    }
  }

  bool HasCopies(const std::vector<size_t>& some) const {
    std::set<std::string> names;
    return std::any_of(some.begin(), some.end(), [&](size_t i) {
      const std::string name = nodes_[i]->Variable("node.name");
      return !name.empty() && !names.insert(name).second;
    });
  }

  // Two nodes of one name are never in one cluster: these are copies of a project that kept its
  // names, side by side or on several hosts.
  std::vector<std::vector<size_t>> SplitCopies(const std::vector<size_t>& some) const {
    if (!HasCopies(some)) return {some};
    std::vector<std::vector<size_t>> parts;
    for (const bool by_host : {false, true}) {
      std::map<std::string, std::vector<size_t>> split;
      for (const size_t i : some) {
        split[(by_host ? nodes_[i]->host + "/" : "") + nodes_[i]->project].push_back(i);
      }
      parts.clear();
      for (const auto& [key, part] : split) parts.push_back(part);
      if (std::none_of(parts.begin(), parts.end(),
                       [this](const auto& p) { return HasCopies(p); })) {
        break;
      }
    }
    return parts;
  }

  NodeGroup Make(const std::vector<size_t>& some) const {
    NodeGroup group;
    group.by = GroupedBy::kProject;
    group.name = nodes_[some.front()]->project;
    for (const size_t i : some) {
      group.members.push_back({nodes_[i], "", false});
      if (by_seeds_.contains(i)) group.by = GroupedBy::kSeedHosts;
      const auto unknown = unknown_seeds_.find(i);
      if (unknown == unknown_seeds_.end()) continue;
      for (const std::string& seed : unknown->second) {
        auto& seeds = group.unknown_seeds;
        if (std::find(seeds.begin(), seeds.end(), seed) == seeds.end()) seeds.push_back(seed);
      }
    }
    for (const size_t i : some) {
      if (words_[i].cluster.empty()) continue;
      group.name = words_[i].cluster;
      group.by = GroupedBy::kClusterName;
      break;
    }
    return group;
  }

  const std::vector<const NodeContainer*>& nodes_;
  const Callings callings_;
  std::vector<OwnWords> words_;  // as nodes_
  std::vector<size_t> parent_;   // the same
  std::set<size_t> by_seeds_;
  std::map<size_t, std::vector<std::string>> unknown_seeds_;
};

}  // namespace

std::vector<NodeGroup> GroupByWords(const std::vector<const NodeContainer*>& nodes,
                                    const FleetSearch& search) {
  return Words(nodes, search).Groups();
}

}  // namespace drover::jobs
