// Runs that are undone: an undisturbed rollout, then its rollback among the faults.
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/simulation/run.h"

namespace drover::simulation {
namespace {

using rollout::Phase;

constexpr Millis kLongestOutward{30 * 60'000};

}  // namespace

void Simulation::RunUntil(Phase wanted) {
  schedule_.After(Millis(500), [this] { OperatorStarts(); });
  const auto there = [this, wanted] {
    const rollout::Rollout& rollout = Active().rollout();
    return Begun() && rollout.phase == wanted && rollout.outstanding.empty() &&
           (cluster_.Whole() || scenario_.members == 1);
  };
  while (promises_.violation().empty() && !there()) {
    if (schedule_.empty() || schedule_.elapsed() > kLongestOutward) {
      return promises_.Violated("the rollout that is to be undone is " +
                                Name(Active().rollout().phase) + ": " + Active().rollout().reason);
    }
    schedule_.RunNext();
  }
}

void Simulation::RunOutward() {
  RunUntil(scenario_.undo == 1 ? Phase::kPaused : Phase::kSucceeded);
  if (!promises_.violation().empty()) return;
  if (scenario_.Repairs()) return PlanRepair();
  const rollout::Rollout upgrade = first_.rollout();
  PlanUndo();
  if (!scenario_.revert) return;
  RunUntil(Phase::kRolledBack);
  if (promises_.violation().empty()) PlanRevert(upgrade);
}

void Simulation::PlanUndo() {
  // Longer than recover_stall, so a rollback that sat it out for an emptied node would pause.
  if (scenario_.undo == 1) cluster_.allocation_delay = Millis(30 * 60'000);
  for (auto& each : hosts_) {
    each->BeginUndo();
    if (scenario_.external_files) each->Deliver(WantedImage(kOldVersion), kOldVersion);
  }
  rollout::World world = first_.Observe(true);
  const rollout::Rollout undone = first_.rollout();
  // Of every other one the plan is made while nobody can say what the snapshot holds.
  if (scenario_.seed % 2 == 0) world.way_back = cluster_.Snapshot(undone.SnapshotName());
  const auto request = rollout::UndoRequest(undone, scenario_.undo, world);
  if (!request.ok()) return promises_.Violated("no way back: " + request.status().ToString());
  const auto plan = rollout::MakeUndoPlan(PlanId(NextRolloutId()), *request, undone,
                                          SpecOf(scenario_), world, {});
  if (!plan.ok()) return promises_.Violated("no plan back: " + plan.status().ToString());
  promises_.OnUndo(scenario_.undo, kOldVersion);
  ContinueWith(*plan);
  if (scenario_.undo == 3 && !scenario_.revert && scenario_.seed % 3 == 0)
    ShipperWrites(cluster_.uuid());
}

// It sends a refused write again.
void Simulation::ShipperWrites(const std::string& replaced_uuid) {
  if (Ended()) return;
  schedule_.After(Millis(150), [this, replaced_uuid] { ShipperWrites(replaced_uuid); });
  if (cluster_.uuid() == replaced_uuid) return;
  if (const auto document = cluster_.Write()) shipped_.push_back(*document);
}

void Simulation::PlanRevert(const rollout::Rollout& upgrade) {
  for (auto& each : hosts_) each->Settle();
  const rollout::Rollout rollback = first_.rollout();
  rollout::Plan plan =
      rollout::DraftRevert(PlanId(NextRolloutId()), rollback, upgrade, SpecOf(scenario_));
  rollout::CompleteRevert(rollback, first_.Observe(true), &plan);
  promises_.OnUndo(scenario_.undo, NewVersion());
  ContinueWith(std::move(plan));
}

void Simulation::ContinueWith(rollout::Plan plan) {
  if (plan.undo) plan.undo->nothing_pending = true;  // the rollouts before it were undisturbed
  for (const rollout::CheckResult& check : plan.checks) {
    if (check.verdict == rollout::Verdict::kBlock) {
      promises_.Violated("the plan back is blocked by " + check.id + ": " + check.evidence);
    }
  }
  plan_ = std::make_shared<const rollout::Plan>(std::move(plan));
  writes_before_.clear();
  begun_ = schedule_.now();
  commits_before_ = first_.store().commits();
  actions_before_ = first_.actions();
  for (const auto& each : agents_) writes_before_.push_back(each->writes());
}

// What a rollback leaves behind, however disturbed it was.
void Simulation::CheckUndo() {
  const Phase phase = Active().rollout().phase;
  if (phase == Phase::kRolledBack && cluster_.Lost() > 0) {
    promises_.Violated("rolled back, and " + std::to_string(cluster_.Lost()) +
                       " shards are not there any more");
  }
  if (scenario_.undo == 1 && cluster_.Lost() > 0) {
    promises_.Violated("a rollback of tier 1 lost " + std::to_string(cluster_.Lost()) + " shards");
  }
  if (!scenario_.faults.empty() || forgot_) return;
  if (phase != Phase::kRolledBack) {
    promises_.Violated("undisturbed and not ROLLED_BACK but " + Name(phase) + ": " +
                       Active().rollout().reason);
  }
  if (!cluster_.Whole()) promises_.Violated("undisturbed, rolled back and not green");
  const std::vector<Document> present = cluster_.Documents()["logs"];
  for (const Document document : shipped_) {
    if (std::ranges::count(present, document) != 1)
      promises_.Violated("undisturbed, and a write to the new cluster was not kept once");
  }
  if (resumes_ > 0) promises_.Violated("undisturbed and paused");
  size_t changed = 0;
  bool edited = false;
  for (const auto& each : hosts_) {
    if (each->changes() == HostChanges{}) continue;
    ++changed;
    if (ChangedOnce(*each, &edited)) continue;
    promises_.Violated("undisturbed and " + each->name() + " was not changed exactly once");
  }
  if (changed != plan_->members.size()) {
    promises_.Violated("undisturbed and " + std::to_string(changed) + " hosts were changed");
  }
}

}  // namespace drover::simulation
