// Runs that are undone: an undisturbed rollout, then its rollback among the faults.
#include <algorithm>
#include "controller/rollout/rollback/newer_data.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"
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
  const bool has_shipper = scenario_.undo > 1 && !scenario_.revert && scenario_.seed % 3 != 1;
  if (has_shipper) ShipperWrites();
  rollout::World world = first_.Observe(true);
  const rollout::Rollout undone = first_.rollout();
  // Of every other one the plan is made while nobody can say what the snapshot holds.
  if (scenario_.seed % 2 == 0) world.way_back = cluster_.Snapshot(undone.SnapshotName());
  auto request = rollout::UndoRequest(undone, scenario_.undo, world);
  if (!request.ok()) return promises_.Violated("no way back: " + request.status().ToString());
  request->accept_loss = scenario_.external_files || scenario_.seed % 7 == 3;
  cluster_.rejects_copy = has_shipper && scenario_.seed % 5 == 4;
  const auto plan = rollout::MakeUndoPlan(PlanId(NextRolloutId()), *request, undone,
                                          SpecOf(scenario_), world, {});
  if (!plan.ok()) return promises_.Violated("no plan back: " + plan.status().ToString());
  promises_.OnUndo(scenario_.undo, kOldVersion);
  ContinueWith(*plan);
}

// If the cluster answered before the rollback, that needs the owner's consent. Without a container,
// nothing shows whether clients have reached a node.
bool Simulation::MayLoseWrites() {
  return plan_->request.accept_loss || Active().rollout().writes.was_opened();
}

bool Simulation::LacksShippedWrites() {
  std::vector<Document> present = cluster_.Documents()["logs"];
  std::ranges::sort(present);
  return !std::ranges::includes(present, shipped_);
}

// It sends a refused write again, and reads what it has written.
void Simulation::ShipperWrites() {
  if (Ended() && !shipped_.empty()) return;
  schedule_.After(Millis(400), [this] { ShipperWrites(); });
  const auto document = cluster_.Write();
  if (!document) return;
  shipped_.push_back(*document);
  if (cluster_.Health().status == "red" || !LacksShippedWrites()) return;
  if (!MayLoseWrites() || Active().rollout().writes.state() != rollout::WritesState::kMissing)
    promises_.Violated("a client has reached the cluster before its writes");
}

// No cluster stays closed unannounced.
void Simulation::CheckClosedNodes() {
  const rollout::Rollout& rollout = Active().rollout();
  if (!Begun() || (rollout.phase != Phase::kPaused && !Ended())) return;
  const auto was_away = [this](const auto& host) {
    return promises_.host_outages(host->index()).Lasted(Millis(1), begun_, schedule_.now());
  };
  if (rollout.writes.KeepsNodesClosed() && HasReplacedData(rollout) && !MayLoseWrites() &&
      rollout.plan->undo->KeepsWrites() && !HasHold(rollout, rollout::PauseCause::kOperator) &&
      std::ranges::none_of(hosts_, was_away) && !Restored())
    promises_.Violated("11: the rollback is paused, and could be reverted: " + rollout.reason);
  for (const auto& each : hosts_) {
    if (!each->closed() || !each->running()) continue;
    // The operator has closed a rollback that another controller had half reverted.
    const bool is_listed = OutcomeText(rollout).contains(each->name() + " is closed to clients");
    if (Ended() && !promises_.Exempt(Exemption::kNodeTwoControllers,
                                     is_listed && !CheckRestoredData(rollout).ok() && Restored()))
      promises_.Violated(Name(rollout.phase) + " and " + each->node() + " is closed");
    if (DescribeClosing(rollout).empty())
      promises_.Violated("paused, and nobody says that " + each->node() + " is closed");
  }
}

void Simulation::PlanRevert(const rollout::Rollout& upgrade) {
  for (auto& each : hosts_) each->Settle();
  const rollout::Rollout rollback = first_.rollout();
  rollout::Plan plan =
      rollout::DraftRevert(PlanId(NextRolloutId()), rollback, upgrade, SpecOf(scenario_));
  plan.request.discard_writes = true;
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
  const bool says_so = !DescribeUnkeptWrites(Active().rollout()).empty();
  if (phase == Phase::kRolledBack && LacksShippedWrites() && !says_so)
    promises_.Violated("rolled back, and nobody says that a write was not kept");
  if (phase == Phase::kRolledBack && LacksShippedWrites() && !MayLoseWrites())
    promises_.Violated("11: neither version serves everything");
  if (!scenario_.faults.empty() || forgot_) return;
  if (says_so && !cluster_.rejects_copy)
    promises_.Violated("undisturbed, and not every write was kept");
  if (phase != Phase::kRolledBack) {
    promises_.Violated("undisturbed and not ROLLED_BACK but " + Name(phase) + ": " +
                       Active().rollout().reason);
  }
  if (!cluster_.Whole()) promises_.Violated("undisturbed, rolled back and not green");
  if (resumes_ > 0) promises_.Violated("undisturbed and paused");
  if (Reverts()) return;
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
