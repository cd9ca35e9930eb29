// Why a rollout is paused, or will pause before its next batch. Each hold is released by its owner.
#ifndef DROVER_CONTROLLER_ROLLOUT_HOLDS_H_
#define DROVER_CONTROLLER_ROLLOUT_HOLDS_H_

#include <string>

namespace drover::rollout {

struct Asked;
struct Plan;
struct Rollout;

enum class PauseCause {
  kNone,
  kOperator,  // released by an operator's resume
  kRule,      // rules.pause_after; released by an approval
  kNoReturn,  // the next stop cannot be undone; released by an approval
  kFailure,   // released by an operator's resume
  kCampaign,  // released by that campaign
};

struct Hold {
  PauseCause cause = PauseCause::kNone;
  std::string campaign = {};   // kCampaign: its ID
  std::string by = {};         // who asked; empty if an earlier release stored the pause
  std::string denied_by = {};  // who has refused the approval
  std::string reason = {};     // for display only
  bool operator==(const Hold&) const = default;

  bool NeedsApproval() const {
    return cause == PauseCause::kRule || cause == PauseCause::kNoReturn;
  }
};

// Null if there is none.
const Hold* FindHold(const Rollout& rollout, PauseCause cause);
bool HasHold(const Rollout& rollout, PauseCause cause);
bool AwaitsApproval(const Rollout& rollout);
// Whether it is still running, and will pause at the next safe point.
bool PauseAsked(const Rollout& rollout);
// The hold to deal with first; kNone unless the rollout is PAUSED.
PauseCause PauseCauseOf(const Rollout& rollout);
std::string DescribeHolds(const Rollout& rollout);

// Whether a resume or an approval releases `hold`, one of the rollout's.
bool Releases(const Asked& asked, const Rollout& rollout, const Hold& hold);

// Whether a rollout of the plan needs an approval before its first stop.
bool AsksAtStart(const Plan& plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_HOLDS_H_
