// PAUSED. A cluster that does not take back what was changed keeps nobody waiting in RESTORING: the
// operator is asked, and it is tried on meanwhile (promise 6). What is owed is not forgotten: once
// the cluster takes it, RESTORING does the rest.
#include <algorithm>

#include "controller/rollout/engine.h"
#include "controller/rollout/phases/cleanup.h"
#include "controller/rollout/writes/automatic_revert.h"

namespace drover::rollout {
namespace {

constexpr Millis kDebtRetry{10'000};
// How long an operator's pause waits for the cluster to accept the cleanup.
constexpr Millis kPauseCleanup{10'000};

// What is not as it was, a comma-separated list; empty: nothing.
std::string Owed(const Rollout& rollout) {
  std::string owed;
  const auto add = [&owed](const std::string& what) { owed += (owed.empty() ? "" : ", ") + what; };
  for (const auto& [name, value] : rollout.cleanup.SettingsToRestore()) add(name);
  for (const auto& [name, value] : rollout.cleanup.LostTransient()) add(name);
  if (rollout.cleanup.HasExclusions()) add("voting exclusions");
  if (rollout.cleanup.policies_stopped()) add("snapshot policies");
  return owed;
}

}  // namespace

void Pause(Engine& e, const std::string& reason, PauseCause cause) {
  if (cause == PauseCause::kFailure && BeginsRevert(e, reason)) return;
  e.r().holds.push_back({.cause = cause, .reason = reason});
  BeginRestore(e, Phase::kPaused, DescribeHolds(e.r()));
}

void PauseForHolds(Engine& e) {
  BeginRestore(e, Phase::kPaused, DescribeHolds(e.r()));
  if (HasHold(e.r(), PauseCause::kOperator)) e.r().restoring.pause_by = e.now() + kPauseCleanup;
}

bool IsPauseDue(const Engine& e) {
  if (e.r().holds.empty()) return false;
  // A paused campaign does not keep an operator from bringing back a node that is down.
  const bool node_is_down =
      std::ranges::any_of(e.Batch(), [&e](int i) { return e.member(i).node.stopped(); });
  return !node_is_down || HasHold(e.r(), PauseCause::kOperator);
}

bool PausesIfAsked(Engine& e) {
  if (!IsPauseDue(e)) return false;
  PauseForHolds(e);
  return true;
}

void AwaitOperator(Engine& e, const std::string& error) {
  std::string reason = "an operator: " + e.r().reason;
  if (const std::string owed = Owed(e.r()); !owed.empty()) {
    reason += "; not restored yet, and retried until the cluster accepts it: " + owed +
              (error.empty() ? "" : " (" + error + ")") + SoleManagerDown(e);
  }
  WaitCondition ends_when{WaitKind::kOperator, e.r().id.str()};
  if (const Hold* hold = FindHold(e.r(), PauseCauseOf(e.r()))) {
    if (hold->NeedsApproval()) ends_when.kind = WaitKind::kApproval;
    if (!hold->campaign.empty()) ends_when.subject = hold->campaign;
    if (!hold->denied_by.empty()) reason += "; approval was refused by " + hold->denied_by;
  }
  const Time since = e.r().wait ? e.r().wait->since : e.now();
  e.WaitFor(kOwnSlot, reason, std::nullopt, ends_when);
  e.r().wait->since = since;  // it is one pause, however its holds change
}

void AdvancePaused(Engine& e) {
  if (!e.Busy(kOwnSlot)) RequestCleanup(e);
}

void OnPausedCallEnded(Engine& e, const std::string& error) {
  if (!error.empty()) {
    NoteLostAnswer(e);
    AwaitOperator(e, error);
    return TryDebtLater(e);
  }
  const std::string reason = e.r().reason;
  BeginRestore(e, Phase::kPaused, reason);
}

void TryDebtLater(Engine& e) { e.RetryLater(kOwnSlot, kDebtRetry); }

}  // namespace drover::rollout
