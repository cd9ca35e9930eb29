// Clusters of two cluster-manager nodes (opensearch.md 1.2 and section 5, R3): one of them holds
// the only vote. It is moved to the other one before the holder stops, and may move back
// afterwards. An exclusion is a change like a setting: durable before the call, taken back in every
// ending.
#include <algorithm>
#include <set>

#include "controller/rollout/engine.h"

namespace drover::rollout {
namespace {

bool HasRole(const PlannedMember& member, const char* role) {
  return std::ranges::contains(member.roles, role);
}

// Of a cluster with more managers no vote has to be moved. An adopted member that is down has no
// roles that are known.
bool HasMoreManagers(const Rollout& rollout) {
  const auto counts = [&rollout](const PlannedMember& node) {
    return IsManager(node) && !rollout.WasRemoved(node);
  };
  return std::ranges::count_if(rollout.plan->members, counts) +
             std::ranges::count_if(rollout.plan->others, counts) >
         2;
}

}  // namespace

bool IsManager(const PlannedMember& member) {
  return HasRole(member, "cluster_manager") || HasRole(member, "master");
}

bool MayBeManager(const PlannedMember& member) {
  return IsManager(member) || (member.node_id.empty() && member.roles.empty());
}

std::string VoteToMove(const Engine& e, const ClusterObservation& cluster,
                       const std::set<std::string>& stopping) {
  if (HasMoreManagers(e.r())) return "";
  std::string from;
  int to = 0;
  for (const NodeView& node : cluster.nodes) {
    if (!node.ManagerEligible()) continue;
    if (stopping.contains(node.id)) from = node.name;
    if (!stopping.contains(node.id)) ++to;
  }
  // Asked for already: the cluster is at it.
  if (to != 1 || std::ranges::contains(cluster.voting_exclusions, from)) return "";
  return from;
}

void MoveVote(Engine& e, const std::string& node) {
  e.r().cleanup.Excludes(node);
  e.Say("voting.moves", "the vote moves away from " + node + " before it stops", kOwnSlot,
        {{"node", node}});
  e.WaitFor(kOwnSlot, "the vote to move away from " + node, std::nullopt, {WaitKind::kVote});
  e.Do(kOwnSlot, "exclude", AddVotingExclusion{{node}});
}

bool OweExclusionsOfOthers(const Engine& e, const std::vector<int>& batch) {
  const auto of_other = [&](const VotingExclusion& exclusion) {
    if (!exclusion.set) return false;
    const auto named = [&](const PlannedMember& m) { return m.name == exclusion.node; };
    const auto& members = e.plan().members;
    // A name that no plan knows is that of a node which got another one since: it may be of the
    // batch, and its gate finds out.
    if (std::none_of(members.begin(), members.end(), named)) return false;
    return std::none_of(batch.begin(), batch.end(), [&](int i) { return named(e.planned(i)); });
  };
  return std::any_of(e.r().cleanup.exclusions().begin(), e.r().cleanup.exclusions().end(),
                     of_other);
}

bool ExcludesAnother(const Engine& e, const std::string& node) {
  return std::any_of(
      e.r().cleanup.exclusions().begin(), e.r().cleanup.exclusions().end(),
      [&](const VotingExclusion& exclusion) { return exclusion.set && exclusion.node != node; });
}

void WaitForExclusions(Engine& e) {
  e.WaitFor(kOwnSlot, "the voting exclusions to be cleared", std::nullopt, {WaitKind::kRequest});
}

void ClearExclusions(Engine& e) {
  WaitForExclusions(e);
  e.Do(kOwnSlot, "clear-exclusions", ClearVotingExclusions{});
}

bool MarkLateExclusions(Engine& e, const ClusterObservation& cluster) {
  if (HasMoreManagers(e.r()) || e.r().attempts >= kMaxAttempts) return false;
  bool late = false;
  // None was there before (P5).
  std::set<std::string> ours;
  for (const PlannedMember& member : e.plan().members) ours.insert(member.name);
  for (const VotingExclusion& exclusion : e.r().cleanup.exclusions()) ours.insert(exclusion.node);
  for (const std::string& node : ours) {
    if (!std::ranges::contains(cluster.voting_exclusions, node)) continue;
    e.r().cleanup.Excludes(node);
    late = true;
    e.Say("voting.late", node +
                             " is excluded from voting again, because an earlier request took "
                             "effect late; clearing the exclusion again");
  }
  if (late) ++e.r().attempts;
  return late;
}

}  // namespace drover::rollout
