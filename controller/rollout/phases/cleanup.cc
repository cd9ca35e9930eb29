#include "controller/rollout/phases/cleanup.h"

#include "controller/rollout/phases/comparing.h"

namespace drover::rollout {
namespace {

void WaitForCleanup(Engine& e, const Action& request) {
  // A refusal stays the reason for the wait until there is another answer.
  if (WaitsFor(e.r().wait, WaitKind::kCleanup)) return;
  if (std::holds_alternative<ClearVotingExclusions>(request)) return WaitForExclusions(e);
  const std::string obstacle = e.r().phase == Phase::kRestoring ? SoleManagerDown(e) : "";
  e.WaitFor(kOwnSlot, "the cluster settings to be restored" + obstacle, std::nullopt,
            {WaitKind::kRestoredSettings});
}

}  // namespace

bool RequestCleanup(Engine& e) {
  const std::optional<Action> request = e.r().cleanup.NextRequest();
  if (!request) return false;
  if (const auto* put = std::get_if<PutSettings>(&*request)) {
    PutRecorded(e, "restore", put->persistent, put->transient);
  } else {
    const bool of_policies = std::holds_alternative<StartPolicies>(*request);
    e.Do(kOwnSlot, of_policies ? "policies" : "clear-exclusions", *request);
  }
  return true;
}

bool AdvanceCleanup(Engine& e) {
  const std::optional<Action> request = e.r().cleanup.NextRequest();
  if (request && !std::holds_alternative<StartPolicies>(*request)) {
    WaitForCleanup(e, *request);
    return RequestCleanup(e);
  }
  // Snapshot policies need their repositories, and a late request could stop them again.
  return (e.r().phase == Phase::kFinishing && RestoresMetadata(e)) || AwaitsLostAnswer(e) ||
         RequestCleanup(e);
}

}  // namespace drover::rollout
