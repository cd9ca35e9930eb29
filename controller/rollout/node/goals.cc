#include "controller/rollout/node/goals.h"

#include <set>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {
namespace {

GoalFacts GoalFactsOf(const Engine& e, int i, const World& world) {
  const ServiceView* service = InspectedService(e.planned(i), world);
  return {.node = e.IsCompanion(i) ? nullptr : NodeOf(e, i, world.cluster.nodes),
          .container = service != nullptr && service->container ? &*service->container : nullptr,
          .started = e.member(i).node.StartedSinceStop()};
}

// Somebody else has started its container, and the next `up` would bring the previous image back.
bool FileNamesPreviousImage(const Engine& e, int i, const World& world) {
  const PlannedMember& planned = e.planned(i);
  const ServiceView* service = InspectedService(planned, world);
  return e.plan().EditsFiles() && planned.from_image != planned.to_image && service != nullptr &&
         service->image == planned.from_image;
}

// Then it still has the container that it had when it was done. Of many hosts one is always away.
bool HasRunSinceItWasDone(const MemberState& m, const NodeView* node, Time observed_at) {
  return node != nullptr && node->uptime && m.step == MemberStep::kDone && m.step_since &&
         observed_at - *node->uptime <= *m.step_since;
}

std::string WhyNotInspected(const PlannedMember& planned, const World& world) {
  const ProjectView* project = world.Project(planned.host, planned.project);
  return "the container of " + planned.name + " cannot be inspected: " +
         (project == nullptr       ? "the agent of " + planned.host + " is not connected"
          : project->error.empty() ? "the service " + planned.service + " has none"
                                   : project->error);
}

// A revert may return to mixed versions, and a repair reports them as a problem of the cluster.
void AddUnplannedNodes(const Engine& e, const ClusterObservation& cluster,
                       std::vector<std::string>* unmet) {
  const Plan& plan = e.plan();
  if (!plan.ChangesVersion() || plan.Reverts() || plan.request.repair) return;
  std::set<const NodeView*> planned;
  for (int i = 0; i < e.members(); ++i) {
    if (!e.r().WasRemoved(e.planned(i))) planned.insert(NodeOf(e, i, cluster.nodes));
  }
  for (const NodeView& node : cluster.nodes) {
    if (!planned.contains(&node) && node.version != plan.Target())
      unmet->push_back(node.name + " is at " + node.version);
  }
}

}  // namespace

Goal GoalOf(const Engine& e, int i) {
  Goal goal = GoalOf(e.plan(), e.planned(i));
  // After a failure, the owner may have put a fixed build behind the tag, and then it is cleared.
  if (e.member(i).prefetched) goal.image_id = e.member(i).image_id;
  return goal;
}

bool IsDone(const Engine& e, int i, const World& world) {
  const Goal goal = GoalOf(e, i);
  GoalFacts facts = GoalFactsOf(e, i, world);
  const std::optional<ContainerView>* reported = ReportOf(world, e.planned(i));
  if (facts.container == nullptr && reported != nullptr && *reported) facts.container = &**reported;
  const bool is_known = facts.container != nullptr || facts.started || goal.image.empty();
  return is_known && !e.member(i).watch.needs_restart && Unmet(goal, facts).empty() &&
         (facts.started || !FileNamesPreviousImage(e, i, world));
}

UnmetGoals FindUnmetGoals(const Engine& e, const World& world) {
  UnmetGoals found;
  std::vector<std::string> nodes, companions;
  for (int i = 0; i < e.slots(); ++i) {
    const PlannedMember& planned = e.planned(i);
    const MemberState& m = e.member(i);
    if (e.IsCompanion(i) ? m.skipped : e.r().WasRemoved(planned)) continue;
    const Goal goal = GoalOf(e, i);
    const GoalFacts facts = GoalFactsOf(e, i, world);
    // ReportStack names a companion that has been removed.
    const bool is_inspected =
        e.IsCompanion(i) ? InspectedService(planned, world) != nullptr : facts.container != nullptr;
    if (const std::string unmet = Unmet(goal, facts); !unmet.empty()) {
      (e.IsCompanion(i) ? companions : nodes)
          .push_back(planned.name + " " + unmet + (m.skipped ? " (skipped)" : ""));
      if (!e.IsCompanion(i) && Unmet(goal, {facts.node, nullptr, facts.started}).empty())
        found.other_image.push_back(i);
    } else if (!goal.image.empty() && !is_inspected &&
               !HasRunSinceItWasDone(m, facts.node, world.cluster.at)) {
      found.unknown = WhyNotInspected(planned, world);
    }
  }
  AddUnplannedNodes(e, world.cluster, &nodes);
  found.nodes = Joined(nodes, ", ");
  found.companions = Joined(companions, ", ");
  return found;
}

}  // namespace drover::rollout
