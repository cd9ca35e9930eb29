#include "controller/rollout/planning/grouping.h"

#include <algorithm>
#include <limits>

#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/zones.h"

namespace drover::rollout {
namespace {

// The cluster manager asks for each copy that comes back, one after the other.
constexpr int kMostCopies = 10'000;
constexpr int kPercent = 100;

// The limit of shards shrinks with the nodes that are there: beyond it no index can be made.
int MostDataNodes(const ClusterObservation& cluster) {
  const auto nodes = static_cast<int>(std::count_if(cluster.nodes.begin(), cluster.nodes.end(),
                                                    [](const auto& n) { return n.HoldsData(); }));
  const int limit = cluster.max_shards_per_node.value_or(0);
  if (limit <= 0) return nodes;
  const int needed = (cluster.health.active_shards + limit - 1) / limit;
  return std::max(1, nodes - needed);
}

// Of each member, in the order in which the hosts first come.
std::vector<size_t> HostNumbers(const std::vector<PlannedMember>& members) {
  std::vector<size_t> numbers;
  numbers.reserve(members.size());
  std::unordered_map<std::string, size_t> hosts;
  for (const PlannedMember& member : members) {
    numbers.push_back(hosts.try_emplace(member.host, hosts.size()).first->second);
  }
  return numbers;
}

// Ids of the members' nodes, by the numbers of their hosts.
std::vector<std::vector<std::string>> NodesByHost(const std::vector<PlannedMember>& members) {
  std::vector<std::vector<std::string>> nodes;
  const std::vector<size_t> numbers = HostNumbers(members);
  for (size_t i = 0; i < members.size(); ++i) {
    if (numbers[i] == nodes.size()) nodes.emplace_back();
    if (!members[i].node_id.empty()) nodes[numbers[i]].push_back(members[i].node_id);
  }
  return nodes;
}

}  // namespace

int MostMembers(const Rules& rules, size_t members) {
  if (rules.whole_zones) return std::numeric_limits<int>::max();
  if (rules.max_unavailable_percent == 0) return rules.max_unavailable;
  return std::max(1, static_cast<int>(members) * rules.max_unavailable_percent / kPercent);
}

Neighbours::Neighbours(const ClusterObservation& cluster, const Rules& rules,
                       const std::vector<PlannedMember>& members, const std::vector<NodeView>& away,
                       const std::vector<HomelessReplicas>& homeless)
    : most_members_(MostMembers(rules, members.size())),
      most_voters_(MostVotersAway(cluster, away)),
      most_data_nodes_(MostDataNodes(cluster)),
      map_(cluster, homeless, rules.min_copies, NodesByHost(members)) {
  CountRoles(cluster.nodes, true);
  CountRoles(away, false);
  const std::vector<std::string> attributes = AwarenessAttributes(cluster);
  std::unordered_map<std::string, const NodeView*> nodes;
  for (const NodeView& node : cluster.nodes) nodes[node.id] = &node;
  const std::vector<size_t> hosts = HostNumbers(members);
  for (const PlannedMember& planned : members) {
    Member member;
    member.name = planned.name;
    member.host = static_cast<int>(hosts[members_.size()]);
    member.elected = planned.elected_manager;
    if (const auto it = nodes.find(planned.node_id); it != nodes.end()) {
      const NodeView& node = *it->second;
      if (!attributes.empty()) member.zone = AttributeOf(node, attributes.front());
      for (const std::string& role : node.roles) member.roles.push_back(role_numbers_.at(role));
      member.votes = node.ManagerEligible();
      member.holds_shards = HoldsShards(node);
    }
    members_.push_back(std::move(member));
  }
}

void Neighbours::CountRoles(const std::vector<NodeView>& nodes, bool there) {
  for (const NodeView& node : nodes) {
    for (const std::string& name : node.roles) {
      const auto [it, is_new] = role_numbers_.try_emplace(name, static_cast<int>(roles_.size()));
      if (is_new) roles_.push_back({name});
      Role& role = roles_[static_cast<size_t>(it->second)];
      ++role.all;
      if (there) ++role.there;
      if (there) role.load += node.cpu_percent.value_or(0);
    }
  }
}

Grouping::Grouping(const Neighbours& all)
    : all_(all),
      newest_use_(static_cast<size_t>(all.map().shards()), kNoUse),
      batches_of_(all.map().places()) {}

int Grouping::Open() {
  batches_.push_back({{}, std::vector<int>(all_.roles().size())});
  return size() - 1;
}

bool Grouping::Touches(int batch, int host) const {
  const std::vector<int>& batches = batches_of_[static_cast<size_t>(host)];
  return std::find(batches.begin(), batches.end(), batch) != batches.end();
}

int Grouping::UseIn(int batch, int shard) const {
  int use = newest_use_[static_cast<size_t>(shard)];
  while (use != kNoUse && uses_[static_cast<size_t>(use)].batch != batch) {
    use = uses_[static_cast<size_t>(use)].before;
  }
  return use;
}

int Grouping::Used(int batch, int shard) const {
  const int use = UseIn(batch, shard);
  return use == kNoUse ? 0 : uses_[static_cast<size_t>(use)].copies;
}

void Grouping::Join(int number, int member) {
  Batch& batch = batches_[static_cast<size_t>(number)];
  const Neighbours::Member& joining = Of(member);
  batch.members.push_back(member);
  for (const int role : joining.roles) ++batch.roles[static_cast<size_t>(role)];
  if (joining.votes) ++batch.voters;
  if (joining.holds_shards) ++batch.data_nodes;
  if (Touches(number, joining.host)) return;  // its copies are counted
  batches_of_[static_cast<size_t>(joining.host)].push_back(number);
  for (const Held& held : all_.map().At(joining.host)) {
    batch.copies += held.copies;
    const int use = UseIn(number, held.shard);
    if (use != kNoUse) {
      uses_[static_cast<size_t>(use)].copies += held.copies;
      continue;
    }
    int& newest = newest_use_[static_cast<size_t>(held.shard)];
    uses_.push_back({number, held.copies, newest});
    newest = static_cast<int>(uses_.size()) - 1;
  }
}

KeptOut Grouping::WhyNot(int number, int member) const {
  const Batch& batch = At(number);
  if (batch.members.empty()) return {};
  const Neighbours::Member& joining = Of(member);
  KeptOut kept = WhyNotByKind(batch, joining);
  if (kept.rule.empty()) kept = WhyNotByHost(Of(batch.members.front()).host);
  if (kept.rule.empty()) kept = WhyNotByHost(joining.host);
  return kept.rule.empty() ? WhyNotByCopies(number, joining) : kept;
}

// R3 to R7, and how many the rules allow.
KeptOut Grouping::WhyNotByKind(const Batch& batch, const Neighbours::Member& member) const {
  const Neighbours::Member& first = Of(batch.members.front());
  const auto others = static_cast<int>(batch.members.size());
  if (member.elected || first.elected) {
    return {"R3", "", "the elected cluster manager restarts last, on its own"};
  }
  // Nodes without shards often have no zone.
  const bool anywhere = member.zone.empty() && !member.holds_shards;
  if (member.zone != first.zone && !anywhere) {
    return {"R5", "", "it is in zone " + member.zone + ", " + first.name + " in " + first.zone};
  }
  if (others >= all_.most_members()) {
    return {"max_unavailable", "",
            "at most " + std::to_string(all_.most_members()) + " may be down at once"};
  }
  if (member.votes && batch.voters >= all_.most_voters()) {
    return {"R3", "", "cluster managers restart one at a time"};
  }
  for (const int number : member.roles) {
    const Neighbours::Role& role = all_.roles()[static_cast<size_t>(number)];
    const int left = role.there - batch.roles[static_cast<size_t>(number)] - 1;
    if (role.all < 2) continue;
    if (left * 2 < role.all) {
      return {"R4", "",
              "less than half of the nodes with the role " + role.name + " would be left"};
    }
    if (batch.roles[static_cast<size_t>(number)] == 0) continue;
    const std::string overload = OverloadReason(role.name, role.load, left);
    if (!overload.empty()) return {"R6", "", overload};
  }
  if (member.holds_shards && batch.data_nodes >= all_.most_data_nodes()) {
    return {"R7", "", "cluster.max_shards_per_node would be too low for the nodes that are left"};
  }
  return {};
}

KeptOut Grouping::WhyNotByHost(int host) const {
  for (const Held& held : all_.map().At(host)) {
    const int most = all_.map().MayBeAway(held.shard);
    if (held.copies <= most) continue;
    const std::string shard = all_.map().Name(held.shard);
    if (most == 0) return {"R2", "", shard + " cannot lose copies on more than one node"};
    return {"R8", "", "one host has " + std::to_string(held.copies) + " copies of " + shard};
  }
  return {};
}

KeptOut Grouping::WhyNotByCopies(int number, const Neighbours::Member& member) const {
  if (Touches(number, member.host)) return {};
  const std::vector<Held>& all_held = all_.map().At(member.host);
  for (const Held& held : all_held) {
    const int used = Used(number, held.shard);
    if (used == 0 || used + held.copies <= all_.map().MayBeAway(held.shard)) continue;
    const std::string other = HolderIn(number, held.shard);
    return {
        "R1", other,
        "together with " + other + ", it holds too many copies of " + all_.map().Name(held.shard)};
  }
  int copies = At(number).copies;
  for (const Held& held : all_held) copies += held.copies;
  if (copies > kMostCopies) {
    return {"R7", "",
            "more than " + std::to_string(kMostCopies) + " shard copies would recover at once"};
  }
  return {};
}

std::string Grouping::HolderIn(int batch, int shard) const {
  for (const int member : MembersOf(batch)) {
    const std::vector<Held>& held = all_.map().At(Of(member).host);
    const auto has = [shard](const Held& one) { return one.shard == shard; };
    if (std::any_of(held.begin(), held.end(), has)) return Of(member).name;
  }
  return "";
}

void Grouping::Place(int member) {
  std::vector<bool> closed(batches_.size());
  for (const Held& held : all_.map().At(Of(member).host)) {
    const int most = all_.map().MayBeAway(held.shard);
    for (int i = newest_use_[static_cast<size_t>(held.shard)]; i != kNoUse;) {
      const Use& use = uses_[static_cast<size_t>(i)];
      if (use.copies + held.copies > most) closed[static_cast<size_t>(use.batch)] = true;
      i = use.before;
    }
  }
  for (int batch = 0; batch < size(); ++batch) {
    const bool full = static_cast<int>(At(batch).members.size()) >= all_.most_members();
    // A batch that has the member's host counts its copies already.
    const bool barred = closed[static_cast<size_t>(batch)] && !Touches(batch, Of(member).host);
    if (!full && !barred && WhyNot(batch, member).rule.empty()) return Join(batch, member);
  }
  Join(Open(), member);
}

}  // namespace drover::rollout
