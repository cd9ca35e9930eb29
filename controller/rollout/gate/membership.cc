#include "controller/rollout/gate/membership.h"

#include "common/base/printed_commands.h"
#include "controller/rollout/engine.h"

namespace drover::rollout {
namespace {

// A node without node.name is named after its container, which the rollout may not have created.
const NodeView* FindPlannedNode(const PlannedMember& planned, const MemberState* state,
                                const World& world) {
  const std::vector<NodeView>& nodes = world.cluster.nodes;
  if (const NodeView* node = NodeOf(planned, nodes, state == nullptr ? "" : state->container)) {
    return node;
  }
  const ServiceView* service = world.Service(planned.host, planned.project, planned.service);
  if (service == nullptr || !service->container) return nullptr;
  return NodeOf(planned, nodes, service->container->id);
}

const MemberState* StateAt(const std::vector<MemberState>& states, size_t i) {
  return i < states.size() ? &states[i] : nullptr;
}

// A rollback chooses its method from all nodes. Once a plan that stops all nodes has changed one,
// only finishing it brings the cluster back.
bool NeedsEveryNode(const Plan& plan, const std::vector<MemberState>& states) {
  if (plan.StopsAll()) return std::ranges::none_of(states, &MemberState::NewImageRan);
  return plan.undo && !plan.Reverts();
}

std::string HowToPlanAgain(const Plan& plan) {
  if (plan.Reverts()) return printed::Revert(plan.undo->reverts);
  if (plan.undo) return printed::RollbackOf(plan.undo->rollout);
  return printed::Abort(plan.id.str()) + ", and start again";
}

void AddFileConflicts(const Plan& plan, const std::vector<MemberState>& states, const World& world,
                      std::vector<Problem>* problems) {
  const ClusterSpec& file = CurrentFile(plan, world);
  const bool needs_all = NeedsEveryNode(plan, states);
  const std::string remedy = "the plan is out of date: " + HowToPlanAgain(plan);
  for (const MemberSpec& member : file.members) {
    const bool is_drained = plan.request.drain && plan.request.drain->host == member.host;
    if (ListsService(plan.members, member) || ListsService(plan.others, member)) continue;
    if (!needs_all && !is_drained) continue;
    problems->push_back({Place(member) + " was added to the cluster file", remedy});
  }
  for (size_t i = 0; i < plan.members.size(); ++i) {
    const PlannedMember& member = plan.members[i];
    const MemberState* state = StateAt(states, i);
    const bool is_left = state == nullptr || (state->step != MemberStep::kDone && !state->skipped);
    if (ListsService(file.members, member) || !is_left) continue;
    if (needs_all) {
      problems->push_back({member.name + " was removed from the cluster file", remedy});
    } else if (!plan.StopsAll() && FindPlannedNode(member, state, world) != nullptr) {
      problems->push_back(
          {member.name + " is in the cluster, but no longer in the cluster file",
           "stop that node or list it again, then " + printed::Resume(plan.id.str())});
    }
  }
}

bool IsRemoved(const Plan& plan, const PlannedMember& node, const MemberState* state,
               const World& world) {
  return !ListsService(CurrentFile(plan, world).members, node) &&
         FindPlannedNode(node, state, world) == nullptr;
}

// The rollout's own nodes that were removed, or have come back, since the last comparison.
std::vector<int> ChangedNodes(const Engine& e, const World& world) {
  std::vector<int> changed;
  // What stops all nodes cannot do without one: its data is in no other backup.
  if (!world.cluster_error.empty() || e.plan().StopsAll()) return changed;
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& node = e.planned(i);
    if (IsRemoved(e.plan(), node, &e.member(i), world) != e.r().WasRemoved(node))
      changed.push_back(i);
  }
  return changed;
}

void LeaveOutRemovedNode(Engine& e, int i) {
  MemberState& m = e.member(i);
  m.skipped = m.step != MemberStep::kDone;
  m.node.Removed();
  m.failure.reset();
  e.Say("member.skipped",
        e.planned(i).name + " was removed from the cluster; the rollout continues without it", i);
}

}  // namespace

const ClusterSpec& CurrentFile(const Plan& plan, const World& world) {
  return world.applied_file ? *world.applied_file : plan.spec;
}

std::vector<const NodeView*> UnplannedNodes(const Plan& plan,
                                            const std::vector<MemberState>& states,
                                            const World& world) {
  std::set<const NodeView*> planned;
  for (size_t i = 0; i < plan.members.size(); ++i) {
    planned.insert(FindPlannedNode(plan.members[i], StateAt(states, i), world));
  }
  for (const PlannedMember& other : plan.others) {
    planned.insert(FindPlannedNode(other, nullptr, world));
  }
  std::vector<const NodeView*> unplanned;
  for (const NodeView& node : world.cluster.nodes) {
    if (!planned.contains(&node)) unplanned.push_back(&node);
  }
  return unplanned;
}

std::vector<Problem> MembershipConflicts(const Plan& plan, const std::vector<MemberState>& states,
                                         const World& world) {
  std::vector<Problem> problems;
  // A revert returns to the nodes that have the retained data, whatever the file lists.
  if (!plan.Reverts()) AddFileConflicts(plan, states, world, &problems);
  if (!problems.empty() || !NeedsEveryNode(plan, states)) return problems;
  for (const NodeView* node : UnplannedNodes(plan, states, world)) {
    const std::string fix =
        plan.Reverts()
            ? "it has no data from before the rollback: stop that node"
            : "stop it, or list it under members and apply the cluster file (in single-host "
              "mode, `drover cluster check .` does that)";
    problems.push_back({"node " + node->name + " is in the cluster, but not in the plan",
                        fix + "; then " + HowToPlanAgain(plan)});
  }
  return problems;
}

void NoteMembership(Engine& e, const World& world) {
  if (!world.cluster_error.empty()) return;
  const Plan& plan = e.plan();
  MembershipChanges now;
  for (const NodeView* node : UnplannedNodes(plan, e.r().members, world)) {
    now.added_nodes.push_back(node->name);
  }
  for (const PlannedMember& other : plan.others) {
    if (IsRemoved(plan, other, nullptr, world)) now.removed_nodes.push_back(other.name);
  }
  for (int i = 0; i < e.members() && !plan.StopsAll(); ++i) {
    const PlannedMember& node = e.planned(i);
    if (IsRemoved(plan, node, &e.member(i), world)) now.removed_nodes.push_back(node.name);
  }
  for (const int i : ChangedNodes(e, world)) {
    e.member(i).skipped = false;
    if (!e.r().WasRemoved(e.planned(i))) LeaveOutRemovedNode(e, i);
  }
  e.r().membership = std::move(now);
}

RuleVerdict PlanFitsMembership(const StopGate& gate) {
  const Engine& e = gate.e;
  if (!ChangedNodes(e, gate.world).empty()) return verdict::Retry{};
  const std::vector<Problem> conflicts = MembershipConflicts(e.plan(), e.r().members, gate.world);
  if (conflicts.empty()) return verdict::Pass{};
  const Finding finding = BlockOf(conflicts);
  return verdict::Pause{finding.evidence + "; " + finding.remedy};
}

}  // namespace drover::rollout
