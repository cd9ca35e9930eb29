#include "controller/rollout/opening.h"

#include <algorithm>

#include "controller/rollout/control.h"
#include "controller/rollout/planning/windows.h"

namespace drover::rollout {

bool HasStopped(const Rollout& rollout) {
  return std::any_of(rollout.members.begin(), rollout.members.end(), [](const MemberState& m) {
    return m.stopped || m.cells[static_cast<size_t>(Cell::kStop)].started_at.has_value();
  });
}

bool EndsOutsideWindow(Engine& e, const World& world) {
  if (HasStopped(e.r())) return false;
  const CheckResult* const before = FindCheck(e.r().checks, kWindowCheck);
  if (before != nullptr && before->verdict == Verdict::kWaived) return false;
  // It began in time: from here on it may take longer than the window is open.
  const CheckResult now = CheckWindows(e.plan().request, e.plan().spec, world, Millis(0));
  if (now.verdict != Verdict::kBlock) return false;
  Replace(now, &e.r().checks);
  e.r().refused = Refused::kCheck;
  BeginRestore(
      e, Phase::kFailed,
      now.id + " " + now.title + ": it closed before the first node was stopped; " + now.evidence);
  return true;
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

}  // namespace drover::rollout
