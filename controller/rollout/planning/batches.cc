#include "controller/rollout/planning/batches.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/goal.h"
#include "controller/rollout/planning/grouping.h"
#include "controller/rollout/planning/planned_members.h"
#include "controller/rollout/planning/zones.h"

namespace drover::rollout {
namespace {

bool HasRole(const PlannedMember& member, const std::string& role) {
  return std::find(member.roles.begin(), member.roles.end(), role) != member.roles.end();
}

// 0 data without a vote, 1 neither, 2 with a vote, 3 the elected cluster manager.
int Rank(const PlannedMember& member) {
  if (member.elected_manager) return 3;
  if (HasRole(member, "cluster_manager") || HasRole(member, "master")) return 2;
  return HasRole(member, "data") ? 0 : 1;
}

// The only node that answers Drover; empty where there are several. While it is down nobody says
// how the cluster is.
std::string SoleEndpoint(const ClusterObservation& cluster) {
  std::string name;
  for (const EndpointView& endpoint : cluster.endpoints) {
    if (endpoint.node_name.empty() || endpoint.node_name == name) continue;
    if (!name.empty()) return "";
    name = endpoint.node_name;
  }
  return name;
}

bool OneByOne(const Rules& rules) {
  return !rules.whole_zones && rules.max_unavailable_percent == 0 && rules.max_unavailable == 1;
}

using Batches = std::vector<std::vector<int>>;  // positions of members

Batches BatchesOf(const Grouping& grouping) {
  Batches batches;
  for (int i = 0; i < grouping.size(); ++i) batches.push_back(grouping.MembersOf(i));
  return batches;
}

// Another order, the same one each time: a plan that is made again does not differ.
void Mix(Batches* batches, uint32_t* state) {
  constexpr uint32_t kFactor = 1'664'525, kStep = 1'013'904'223, kUpper = 16;
  for (size_t i = batches->size(); i > 1; --i) {
    *state = *state * kFactor + kStep;
    std::swap((*batches)[i - 1], (*batches)[(*state >> kUpper) % i]);
  }
}

// First fit, then again with the members batch by batch in other orders: as every part of a batch
// is one, too, that never needs more batches, and often fewer.
Batches Group(const Neighbours& all, const std::vector<int>& members) {
  constexpr int kRounds = 8;
  uint32_t order = 1;
  Batches best;
  for (int round = 0; round <= kRounds; ++round) {
    Mix(&best, &order);
    Grouping grouping(all);
    if (round == 0) {
      for (const int member : members) grouping.Place(member);
    }
    for (const std::vector<int>& batch : best) {
      for (const int member : batch) grouping.Place(member);
    }
    best = BatchesOf(grouping);
    if (best.size() <= 1) break;
  }
  // As the cluster file has them.
  for (std::vector<int>& batch : best) std::sort(batch.begin(), batch.end());
  std::sort(best.begin(), best.end());
  return best;
}

// Orders batches of one kind by zones.
class ZoneOrder {
 public:
  explicit ZoneOrder(const ClusterObservation& cluster) {
    const std::vector<std::string> attributes = AwarenessAttributes(cluster);
    std::optional<Version> newest, oldest;
    for (const NodeView& node : cluster.nodes) {
      const auto version = ParseVersion(node.version);
      if (!version) continue;
      newest = newest ? std::max(newest, version) : version;
      oldest = oldest ? std::min(oldest, version) : version;
    }
    if (attributes.empty() || newest == oldest) return;
    for (const NodeView& node : cluster.nodes) {
      if (ParseVersion(node.version) == newest) {
        begun_.insert(AttributeOf(node, attributes.front()));
      }
    }
  }
  // A zone that was begun is finished first, so that replicas find a node of their version there.
  std::pair<bool, std::string> operator()(const std::string& zone) const {
    return {!begun_.contains(zone), zone};
  }

 private:
  std::set<std::string> begun_;
};

// Members of one kind, zone by zone; those with most copies first, as they are the hardest to
// place.
void AppendKind(const Neighbours& all, const ZoneOrder& order, const std::vector<int>& members,
                Batches* batches) {
  std::map<std::pair<bool, std::string>, std::vector<int>> zones;
  for (const int member : members) {
    zones[order(all.members()[static_cast<size_t>(member)].zone)].push_back(member);
  }
  for (auto& [zone, those] : zones) {
    std::stable_sort(those.begin(), those.end(), [&](int a, int b) {
      const auto copies = [&](int i) {
        return all.map().At(all.members()[static_cast<size_t>(i)].host).size();
      };
      return copies(a) > copies(b);
    });
    Batches grouped = Group(all, those);
    std::move(grouped.begin(), grouped.end(), std::back_inserter(*batches));
  }
}

// A restart changes no version, so that a cluster manager can go along with others.
std::vector<int> JoinOthers(const std::vector<int>& managers, Grouping* grouping) {
  std::vector<int> left;
  for (const int manager : managers) {
    int batch = 0;
    while (batch < grouping->size() && !grouping->WhyNot(batch, manager).rule.empty()) ++batch;
    if (batch < grouping->size()) {
      grouping->Join(batch, manager);
    } else {
      left.push_back(manager);
    }
  }
  return left;
}

// A bad image then costs one node.
void PutOneFirst(Batches* batches) {
  constexpr size_t kMostAtFirst = 3;
  if (batches->empty() || batches->front().size() <= kMostAtFirst) return;
  const int first = batches->front().front();
  batches->front().erase(batches->front().begin());
  batches->insert(batches->begin(), {first});
}

Grouping GroupingOf(const Neighbours& all, const Batches& batches) {
  Grouping grouping(all);
  for (const std::vector<int>& batch : batches) {
    const int number = grouping.Open();
    for (const int member : batch) grouping.Join(number, member);
  }
  return grouping;
}

Batches GroupAll(const Neighbours& all, const ClusterObservation& cluster, Kind kind,
                 const std::vector<PlannedMember>& members) {
  constexpr int kManagers = 2;
  const std::string endpoint = SoleEndpoint(cluster);
  const ZoneOrder order(cluster);
  std::map<int, std::vector<int>> by_rank;
  std::map<int, int> endpoint_of;
  for (int i = 0; i < static_cast<int>(members.size()); ++i) {
    const PlannedMember& member = members[static_cast<size_t>(i)];
    const int rank = Rank(member);
    if (member.name == endpoint) {
      endpoint_of[rank] = i;
    } else {
      by_rank[rank].push_back(i);
    }
  }
  Batches batches;
  for (int rank = 0; rank <= kManagers + 1; ++rank) {
    std::vector<int>& those = by_rank[rank];
    if (rank == kManagers && kind == Kind::kRestart && !batches.empty()) {
      Grouping grouping = GroupingOf(all, batches);
      those = JoinOthers(those, &grouping);
      batches = BatchesOf(grouping);
    }
    AppendKind(all, order, those, &batches);
    if (const auto it = endpoint_of.find(rank); it != endpoint_of.end()) {
      batches.push_back({it->second});
    }
  }
  PutOneFirst(&batches);
  return batches;
}

void SayWhy(const Grouping& grouping, std::vector<PlannedMember>* members) {
  for (int batch = 1; batch < grouping.size(); ++batch) {
    for (const int i : grouping.MembersOf(batch)) {
      PlannedMember& member = (*members)[static_cast<size_t>(i)];
      member.kept_out = grouping.WhyNot(batch - 1, i);
    }
  }
}

int AssignSeveral(const ClusterObservation& cluster, const Rules& rules, Kind kind,
                  std::vector<PlannedMember>* members) {
  const Neighbours all(cluster, rules, *members, {}, {});
  const Batches batches = GroupAll(all, cluster, kind, *members);
  SayWhy(GroupingOf(all, batches), members);
  std::vector<PlannedMember> sorted;
  sorted.reserve(members->size());
  for (size_t batch = 0; batch < batches.size(); ++batch) {
    for (const int i : batches[batch]) {
      sorted.push_back(std::move((*members)[static_cast<size_t>(i)]));
      sorted.back().batch = static_cast<int>(batch);
    }
  }
  if (batches.size() > 1 && batches[0].size() == 1 && batches[1].size() > 1) {
    AddNote("canary: restarts first, on its own", &sorted.front());
  }
  *members = std::move(sorted);
  return static_cast<int>(batches.size());
}

int AssignOneByOne(const ClusterObservation& cluster, std::vector<PlannedMember>* members) {
  const std::string endpoint = SoleEndpoint(cluster);
  const auto order = [&endpoint](const PlannedMember& member) {
    return std::make_pair(Rank(member), member.name == endpoint);
  };
  std::stable_sort(
      members->begin(), members->end(),
      [&order](const PlannedMember& a, const PlannedMember& b) { return order(a) < order(b); });
  int batch = 0;
  for (PlannedMember& member : *members) member.batch = batch++;
  return batch;
}

}  // namespace

int AssignBatches(const ClusterObservation& cluster, const Rules& rules, Kind kind,
                  std::vector<PlannedMember>* members) {
  const int batches = OneByOne(rules) ? AssignOneByOne(cluster, members)
                                      : AssignSeveral(cluster, rules, kind, members);
  for (PlannedMember& member : *members) {
    if (member.elected_manager) AddNote("the elected cluster manager is last", &member);
  }
  return batches;
}

int AssignAdoptedBatches(const ClusterObservation& cluster, const Rules& rules,
                         const std::string& done_version, std::vector<PlannedMember>* members) {
  std::vector<PlannedMember> away, done, rest;
  const std::optional<Version> oldest = LowestVersion(cluster);
  for (PlannedMember& member : *members) {
    const NodeView* node = cluster.NodeWithId(member.node_id);
    const bool is_upgraded =
        node != nullptr && (node->version == done_version || ParseVersion(node->version) > oldest);
    auto& group = node == nullptr ? away : is_upgraded ? done : rest;
    group.push_back(std::move(member));
  }
  AssignBatches(cluster, rules, Kind::kUpgrade, &rest);
  int first = 0;
  for (PlannedMember& member : away) {
    member.batch = first;
    AddNote("not in the cluster, so it starts first", &member);
  }
  first += away.empty() ? 0 : 1;
  for (PlannedMember& member : done) {
    member.batch = first++;
    AddNote(HadGoalImage({.image_id = member.to_image_id}, member)
                ? "runs " + done_version + " already"
                : "runs another image of the new version, which is replaced",
            &member);
  }
  int last = first - 1;
  for (PlannedMember& member : rest) {
    member.batch += first;
    last = std::max(last, member.batch);
  }
  members->clear();
  for (auto* group : {&away, &done, &rest}) {
    std::move(group->begin(), group->end(), std::back_inserter(*members));
  }
  return last + 1;
}

std::string DescribeMost(const Rules& rules) {
  if (rules.whole_zones) return "zone";
  const int percent = rules.max_unavailable_percent;
  return percent > 0 ? std::to_string(percent) + "%" : std::to_string(rules.max_unavailable);
}

bool ParseMost(const std::string& text, Rules* rules) {
  constexpr int kMostMembers = 1'000'000, kMostPercent = 100;
  const bool is_zone = text == "zone";
  const bool is_share = text.ends_with('%');
  const char* const end = text.data() + text.size() - (is_share ? 1 : 0);
  int number = 0;
  const auto [rest, error] = std::from_chars(text.data(), end, number);
  const bool is_number = error == std::errc() && rest == end && number >= 1 &&
                         number <= (is_share ? kMostPercent : kMostMembers);
  if (!is_zone && !is_number) return false;
  rules->whole_zones = is_zone;
  rules->max_unavailable_percent = is_share ? number : 0;
  rules->max_unavailable = is_zone || is_share ? 1 : number;
  return true;
}

std::string WhatSlows(const ClusterObservation& cluster, const Rules& rules,
                      const std::vector<PlannedMember>& members) {
  if (OneByOne(rules) || !AwarenessAttributes(cluster).empty()) return "";
  const auto by_copies = std::count_if(members.begin(), members.end(), [](const auto& member) {
    return member.kept_out.rule == "R1";
  });
  if (by_copies * 2 < static_cast<int64_t>(members.size())) return "";
  return "cluster.routing.allocation.awareness.attributes is not set; zone awareness would allow "
         "fewer batches";
}

}  // namespace drover::rollout
