#include "controller/rollout/gate/opening.h"

#include <algorithm>

#include "controller/rollout/control.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/gate/recheck.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/phases/cleanup.h"
#include "controller/rollout/phases/snapshotting.h"
#include "controller/rollout/planning/windows.h"

namespace drover::rollout {

namespace {

verdict::End RefuseBeforeFirstStop(const CheckResult& check, const std::string& what) {
  return {Phase::kFailed,
          check.id + " " + check.title + ": " + what + " before the first node was stopped; " +
              check.evidence,
          check};
}

}  // namespace

bool HasStopped(const Rollout& rollout) {
  return std::ranges::any_of(
      rollout.members, [](const MemberState& m) { return m.node.stopped() || WasStoppedOnce(m); });
}

ClusterSpec WithCurrentSchedule(const Plan& plan, const World& world) {
  ClusterSpec spec = plan.spec;
  spec.stay = CurrentFile(plan, world).stay;
  spec.windows = CurrentFile(plan, world).windows;
  return spec;
}

RuleVerdict WindowIsOpen(const StopGate& gate) {
  const Engine& e = gate.e;
  if (HasStopped(e.r())) return verdict::Pass{};
  const ClusterSpec spec = WithCurrentSchedule(e.plan(), gate.world);
  if (e.plan().request.kind == Kind::kUpgrade) {
    const CheckResult pin = CheckPin(e.plan().request, spec, gate.world);
    if (pin.verdict == Verdict::kBlock) return RefuseBeforeFirstStop(pin, "the version was pinned");
  }
  const CheckResult* const before = FindCheck(e.r().checks, kWindowCheck);
  if (before != nullptr && before->verdict == Verdict::kWaived) return verdict::Pass{};
  // It began in time: from here on it may take longer than the window is open.
  const bool began = !e.plan().request.wait_for_window || !gate.first_pass ||
                     (!e.r().snapshot.name.empty() && !IsSnapshotOld(e));
  const Millis takes = began ? Millis(0) : e.plan().ExpectedInWindow();
  const CheckResult now = CheckWindows(e.plan().request, spec, gate.world, takes);
  if (now.verdict == Verdict::kBlock) return RefuseBeforeFirstStop(now, "it closed");
  const OpenTime* const next = NextOpening(gate.world.open, gate.world.at, takes);
  const bool waits = e.plan().request.wait_for_window && !e.plan().undo && !e.plan().adopted;
  if (!waits || next == nullptr || next->from <= gate.world.at) return verdict::Pass{};
  return verdict::DoFirst{[&gate, now, opens = next->from](Engine& engine) {
    Replace(now, &engine.r().checks);
    for (const int i : gate.batch) engine.EnterStep(i, MemberStep::kPending);
    engine.r().rolling.window_opens = opens;
    engine.r().progress_at.reset();
  }};
}

bool AwaitsWindow(Engine& e) {
  const std::optional<Time> opens = e.r().rolling.window_opens;
  if (!opens) return false;
  if (e.now() >= *opens) {
    e.r().rolling.window_opens.reset();
    e.r().wait.reset();
    RequireRecheck(e);
    return false;
  }
  if ((e.r().cleanup.policies_stopped() && AwaitsLostAnswer(e)) || RequestCleanup(e)) return true;
  e.WaitFor(kOwnSlot, "the maintenance window at " + FormatTime(*opens), std::nullopt,
            {WaitKind::kWindow});
  e.Do(kOwnSlot, "schedule", ObserveWorld::ForGate());
  return true;
}

void OnWindowObserved(Engine& e, const World& world) {
  // Timers follow the monotonic clock, and windows the wall clock.
  constexpr Millis kLongestTimer{60'000};
  std::optional<Time>& opens = e.r().rolling.window_opens;
  opens.reset();
  StopGate gate{e, e.Batch(), world};
  if (ApplyVerdict(e, &gate, "maintenance window", WindowIsOpen(gate))) opens = e.now();
  if (!opens || *opens <= e.now() || !e.r().holds.empty()) return;
  e.WaitFor(kOwnSlot, "the maintenance window at " + FormatTime(*opens), std::nullopt,
            {WaitKind::kWindow});
  e.Do(kOwnSlot, "window", SetTimer{std::min(*opens, e.now() + kLongestTimer)});
}

void PassWindows(Engine& e, const Asked& asked) {
  const CheckResult* const before = FindCheck(e.r().checks, kWindowCheck);
  if (before == nullptr || HasStopped(e.r())) return;
  CheckResult passed = *before;
  passed.verdict = Verdict::kWaived;
  passed.waived_by = asked.by;
  passed.waived_reason = asked.reason;
  Replace(passed, &e.r().checks);
  e.Say("check.waived",
        passed.id + " " + passed.title + ": waived by " + asked.by + ": " + asked.reason, kOwnSlot,
        {{"check", passed.id}, {"by", asked.by}, {"reason", asked.reason}});
}

bool ResumesOnlyInWindow(const Rollout& rollout) {
  const CheckResult* check = FindCheck(rollout.checks, kWindowCheck);
  return rollout.phase == Phase::kPaused && !HasStopped(rollout) &&
         (check == nullptr || check->verdict != Verdict::kWaived);
}

}  // namespace drover::rollout
