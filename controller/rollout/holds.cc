#include "controller/rollout/holds.h"

#include <algorithm>

#include "controller/rollout/event.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

const Hold* FindHold(const Rollout& rollout, PauseCause cause) {
  const auto found = std::ranges::find(rollout.holds, cause, &Hold::cause);
  return found == rollout.holds.end() ? nullptr : &*found;
}

bool HasHold(const Rollout& rollout, PauseCause cause) {
  return FindHold(rollout, cause) != nullptr;
}

bool AwaitsApproval(const Rollout& rollout) {
  return std::ranges::any_of(rollout.holds, &Hold::NeedsApproval);
}

bool PauseAsked(const Rollout& rollout) {
  return !rollout.holds.empty() && rollout.phase != Phase::kPaused &&
         rollout.phase != Phase::kRestoring;
}

PauseCause PauseCauseOf(const Rollout& rollout) {
  using enum PauseCause;
  if (rollout.phase != Phase::kPaused) return kNone;
  for (const PauseCause cause : {kFailure, kOperator, kNoReturn, kRule, kCampaign}) {
    if (HasHold(rollout, cause)) return cause;
  }
  return kFailure;
}

std::string DescribeHolds(const Rollout& rollout) {
  std::string text;
  for (const Hold& hold : rollout.holds) {
    // An approval request quotes this text, and must stay valid while a campaign pauses.
    if (hold.cause == PauseCause::kCampaign && rollout.holds.size() > 1) continue;
    text += (text.empty() ? "" : "; ") + hold.reason;
  }
  return text;
}

bool Releases(const Asked& asked, const Rollout& rollout, const Hold& hold) {
  using enum PauseCause;
  if (asked.only_failure) return hold.cause == kFailure;
  if (!asked.campaign.empty() && asked.request == Request::kResume) {
    // Earlier releases stored a campaign's pause as an anonymous operator's.
    return hold.campaign == asked.campaign || (hold.cause == kOperator && hold.by.empty());
  }
  if (hold.cause == kCampaign) return false;
  // A resume counts as an approval only if there is no pause that it could be meant for.
  const bool approves = asked.request == Request::kApprove
                            ? AwaitsApproval(rollout)
                            : !HasHold(rollout, kOperator) && !HasHold(rollout, kFailure) &&
                                  !HasHold(rollout, kCampaign);
  return hold.NeedsApproval() == approves;
}

// A rollback or an adopted upgrade does not wait. If a node is called "start", the rule means it.
bool AsksAtStart(const Plan& plan) {
  return std::ranges::count(plan.spec.rules.pause_after, "start") > 0 && !plan.undo &&
         !plan.adopted && std::ranges::count(plan.members, "start", &PlannedMember::name) == 0;
}

}  // namespace drover::rollout
