// An owner whose search is down does not wait: during a pause they start either version by hand,
// stop it again, and type one of the commands that Drover offers. Clients write all the time.
// Other owners add or remove a node.
#include <sstream>

#include "controller/rollout/control.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/writes/closed_start.h"
#include "tests/simulation/run.h"

namespace drover::simulation {
namespace {

using rollout::Phase;

constexpr int kMaxMoves = 8;

}  // namespace

void Simulation::ClientWrites() {
  cluster_.Write();
  schedule_.After(random_.Between(200, 20'000), [this] { ClientWrites(); });
}

rollout::World Simulation::Inspect() {
  if (!cluster_.HasManager()) return first_.ObserveDown(true, "no endpoint answers");
  rollout::World world = first_.Observe(true);
  cluster_.AddOperations(&world.cluster);
  return world;
}

// Whenever a rollback could be planned: it announces at least what the backup that it would restore
// lacks.
void Simulation::CheckAnnouncedLoss() {
  const rollout::World world = Inspect();
  const rollout::Rollout upgrade = first_.rollout();
  auto request = rollout::UndoRequest(upgrade, 2, world);
  if (!request.ok()) return;
  const auto keeping =
      rollout::MakeUndoPlan(PlanId("rollback"), *request, upgrade, SpecOf(scenario_), world, {});
  request->discard_writes = true;
  const auto plan =
      rollout::MakeUndoPlan(PlanId("rollback"), *request, upgrade, SpecOf(scenario_), world, {});
  if (!plan.ok() || !plan->undo) return promises_.Violated("no plan: " + plan.status().ToString());
  const rollout::Undo& undo = *plan->undo;
  const uint64_t lost = cluster_.operations() - hosts_.front()->OperationsIn(undo.copies);
  if (lost > 0 && !(keeping.ok() && rollout::PlansClosedStart(*keeping)))
    return promises_.Violated("a rollback would open without " + std::to_string(lost) + " writes");
  // "loses 3 operations ...", or no number.
  std::string word;
  uint64_t announced = 0;
  if (undo.lossy) std::istringstream(undo.loss) >> word >> announced;
  if (announced >= lost) return;
  const bool can_count = cluster_.HasManager() && cluster_.Health().status != "red";
  if (promises_.Exempt(Exemption::kLossClusterUnavailable,
                       undo.lossy && announced == 0 && !can_count))
    return;
  promises_.Violated("a rollback would lose " + std::to_string(lost) +
                     " operations, and says: " + undo.loss);
}

void Simulation::OwnerTypes(rollout::Request request) {
  Tell("the owner types " + Name(request));
  const auto is_old = [](const rollout::NodeView& node) { return node.version == kOldVersion; };
  const bool old_serves =
      cluster_.HasManager() && std::ranges::count_if(cluster_.Nodes(), is_old) == scenario_.members;
  if (request == rollout::Request::kAbort) first_.ShowInspection(Inspect());
  if (first_.Ask(request) || !first_.answers() || !old_serves) return;
  promises_.Violated("the old version serves, and " + Name(request) + " is refused");
}

void Simulation::BeginWithoutLastNode() {
  hosts_.back()->Retire();
  while (cluster_.Health().status != "green" && !schedule_.empty()) schedule_.RunNext();
  begun_ = schedule_.now();
}

void Simulation::OwnerChangesNodes() {
  Scenario listed = scenario_;
  listed.adds_node = scenario_.removes_node || random_.Chance(25);
  first_.Apply(SpecOf(listed));
  Tell(scenario_.adds_node ? "the owner adds a node" : "the owner removes a node");
  if (scenario_.removes_node) return hosts_.back()->Retire();
  hosts_.back()->UpByHand(random_.Chance(50) ? kOldVersion : NewVersion());
}

// A rollback from the snapshot replaces every node of the cluster and no other, or is blocked.
void Simulation::CheckNodesOfRollback() {
  const rollout::World world = Inspect();
  const auto request = rollout::UndoRequest(first_.rollout(), 3, world);
  if (!request.ok() || !world.applied_file || !world.cluster_error.empty()) return;
  const auto plan = rollout::MakeUndoPlan(PlanId("rollback"), *request, first_.rollout(),
                                          *world.applied_file, world, {});
  if (!plan.ok()) return promises_.Violated("no plan: " + plan.status().ToString());
  const bool is_listed = world.applied_file->members.size() == hosts_.size();
  const rollout::CheckResult* check = rollout::FindCheck(plan->checks, "B9");
  if (!is_listed && check != nullptr && check->verdict == rollout::Verdict::kBlock) return;
  for (const auto& each : hosts_) {
    const bool planned =
        std::ranges::count(plan->members, each->name(), &rollout::PlannedMember::host) > 0;
    if (planned ? !each->retired() : !cluster_.HasNode(each->node())) continue;
    promises_.Violated("a rollback " + std::string(planned ? "includes " : "omits ") +
                       each->node());
  }
}

void Simulation::OwnerActs() {
  if (!Begun()) return;
  if (scenario_.adds_node || scenario_.removes_node) {
    if (first_.rollout().phase == Phase::kPaused && owner_moves_++ == 0) OwnerChangesNodes();
    return CheckNodesOfRollback();
  }
  CheckAnnouncedLoss();
  if (calm_ || first_.rollout().phase != Phase::kPaused || ++owner_moves_ > kMaxMoves) return;
  const int move = random_.Below(100);
  if (move < 45) {
    const std::string version = move < 33 ? kOldVersion : NewVersion();
    Tell("the owner starts " + version);
    promises_.OnStartByHand();
    for (auto& each : hosts_) each->UpByHand(version);
    // Perhaps only for a moment, so that Drover does not see the cluster serve.
    if (!random_.Chance(30)) return;
    schedule_.After(random_.Between(1'000, 9'500), [this] {
      if (first_.rollout().phase != Phase::kPaused) return;
      cluster_.Write();
      Tell("the owner stops the nodes again");
      for (auto& each : hosts_) each->StopByHand();
    });
  } else if (move < 60) {
    Tell("the owner stops the nodes");
    for (auto& each : hosts_) each->StopByHand();
  } else if (move < 85) {
    OwnerTypes(move < 78 ? rollout::Request::kResume : rollout::Request::kAbort);
  }
}

}  // namespace drover::simulation
