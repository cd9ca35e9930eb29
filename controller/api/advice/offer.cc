#include "controller/api/advice/offer.h"

#include <algorithm>
#include <cctype>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "controller/api/advice/confirmation.h"
#include "controller/api/advice/costs.h"
#include "controller/rollout/control.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::MemberState;
using rollout::PauseCause;
using rollout::Phase;
using rollout::PlannedMember;
using rollout::Request;
using rollout::RollbackMethod;
using rollout::Rollout;

pb::ActionKind KindOf(const rollout::Asked& asked) {
  switch (asked.request) {
    case Request::kPause:
      return pb::ACTION_KIND_PAUSE;
    case Request::kResume:
      return asked.skip.empty() ? pb::ACTION_KIND_RESUME : pb::ACTION_KIND_SKIP;
    case Request::kApprove:
      return pb::ACTION_KIND_APPROVE;
    case Request::kAbort:
      return pb::ACTION_KIND_ABORT;
    default:
      return pb::ACTION_KIND_OTHER;
  }
}

// "RolloutService/ResumeRollout"
std::string CallOf(Request request) {
  std::string word = Name(request);
  word[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(word[0])));
  return "RolloutService/" + word + "Rollout";
}

}  // namespace

void Offer::Ask(const rollout::Asked& asked, const std::string& text, const std::string& cost,
                const std::string& member) {
  if (!rollout::CanAsk(rollout_, asked).ok()) return;
  const bool retries = PauseCauseOf(rollout_) == PauseCause::kFailure;
  pb::Action action = MakeAction(PurposeOfRequest(KindOf(asked), retries), text,
                                 printed::Request(Name(asked.request), id_), cost);
  action.set_kind(KindOf(asked));
  action.set_call(CallOf(asked.request));
  action.set_member(asked.skip.empty() ? member : asked.skip);
  if (!asked.skip.empty())
    action.set_command(action.command() + " " + ShellOption("--skip", asked.skip));
  SetConfirmation(rollout_, &actions_.emplace_back(action));
}

void Offer::Add(pb::ActionPurpose purpose, const std::string& text, const std::string& command,
                const std::string& cost) {
  actions_.push_back(MakeAction(purpose, text, command, cost));
}

void Offer::Show() {
  Add(pb::ACTION_PURPOSE_SHOW, "Shows the state of each node.", "drover rollout show " + id_);
}

void Offer::Watch() {
  Add(pb::ACTION_PURPOSE_WATCH, "Follows its progress.", "drover rollout watch " + id_);
}

void Offer::Events() {
  Add(pb::ACTION_PURPOSE_LIST_EVENTS, "Lists its events.", "drover events --rollout " + id_);
}

void Offer::Revert() {
  if (!rollout::IsRevertible(rollout_) || !HasAgents(/*of_all=*/true)) return;
  if (history_ != nullptr && !rollout::FindRollbackToRevert(rollout_.id, history_->rollouts()).ok())
    return;
  const std::string& first = rollout_.plan->undo->first_attempt;
  Add(pb::ACTION_PURPOSE_REVERT,
      "Returns to the data and version from before " +
          (first.empty() ? "this rollback" : "rollback " + first) + ".",
      printed::Revert(id_), CostOfRevert(rollout_));
}

void Offer::Close() {
  Add(pb::ACTION_PURPOSE_CLOSE,
      "If it cannot finish: ends it, and lists what is left to do by hand.", printed::Close(id_));
}

void Offer::RollBack() {
  RollBack("Rolls back to " + rollout_.plan->from_version +
               "; shows what would be lost, and asks for confirmation.",
           id_, 0, pb::ACTION_KIND_ROLL_BACK);
}

void Offer::RollBackToSnapshot() {
  const rollout::Plan& plan = *rollout_.plan;
  if (!plan.undo || plan.snapshot.empty() || !MustGoOnOrBack(rollout_)) return;
  RollBack("Rolls back to the snapshot; it is restored into a new cluster.", plan.undo->rollout, 3,
           pb::ACTION_KIND_ROLL_BACK);
}

void Offer::RollBack(const std::string& text, const std::string& id, int wanted,
                     pb::ActionKind kind) {
  const std::optional<RollbackMethod> method = Choose(id, wanted);
  if (!method) return;
  const Rollout* upgrade = Known(id);
  Add(pb::ACTION_PURPOSE_ROLL_BACK, text,
      printed::RollbackOf(id) + (wanted == 0 ? "" : " --tier " + std::to_string(wanted)),
      CostOfRollback(upgrade == nullptr ? rollout_ : *upgrade, *method));
  actions_.back().set_kind(kind);
}

void Offer::RollBackAtAnyPrice() {
  const std::optional<rollout::Undo>& undo = rollout_.plan->undo;
  if (!undo || !undo->failed || !Choose(undo->rollout)) return;
  const char* again = "To try again, after your fix.";
  if (undo->failed->losses.empty()) return RollBack(again, undo->rollout);
  Add(pb::ACTION_PURPOSE_RETRY, again, undo->failed->command);
  Add(pb::ACTION_PURPOSE_ROLL_BACK, "To go back without them.",
      printed::AcceptingLoss(undo->failed->command));
}

void Offer::RollBackLastUpgrade() {
  const std::string& id = rollout_.plan->last_upgrade;
  // That rollback may be what has aborted the repair.
  if (id.empty() || CanRollBack() || (rollout_.phase == Phase::kAborted && Known(id) == nullptr))
    return;
  // A failed operation, such as a start without a service that the node needs, is not the
  // version's fault.
  if (std::ranges::any_of(rollout_.members, [](const MemberState& node) {
        return node.failure && node.failure->cause == health::Cause::kNone;
      }))
    return;
  RollBack("Rolls back the last upgrade; shows what would be lost, and asks for confirmation.", id);
}

bool Offer::IsSuperseded() const {
  return history_ != nullptr &&
         std::ranges::any_of(history_->ChangesAfter(id_), [](const Rollout* later) {
           return later->phase == Phase::kSucceeded && later->plan->others.empty();
         });
}

const Rollout* Offer::Known(const std::string& id) const {
  return history_ == nullptr ? nullptr : history_->Find(id);
}

std::optional<RollbackMethod> Offer::Choose(const std::string& id, int wanted) const {
  if (id != id_ && Known(id) == nullptr) {
    if (!HasAgents(/*of_all=*/true)) return std::nullopt;
    return wanted == 0 ? RollbackMethod::kUnknown : static_cast<RollbackMethod>(wanted);
  }
  const auto choice = Known(id) != nullptr
                          ? ChooseRollback(*history_, id, wanted)
                          : ChooseRollback(rollout::UpgradeHistory({rollout_}), id, wanted);
  if (!choice.ok() || choice->method == RollbackMethod::kNothingToReplace) return std::nullopt;
  const bool may_rebuild =
      choice->method == RollbackMethod::kReplicas || choice->method == RollbackMethod::kUnknown;
  if (!HasAgents(/*of_all=*/id != id_ || !may_rebuild)) return std::nullopt;
  // This rollout has changed the cluster since that one observed its shards.
  return id != id_ && may_rebuild ? RollbackMethod::kUnknown : choice->method;
}

bool Offer::HasAgents(bool of_all) const {
  for (size_t i = 0; i < std::min(rollout_.members.size(), rollout_.plan->members.size()); ++i) {
    const PlannedMember& node = rollout_.plan->members[i];
    const bool is_changed = of_all || rollout_.members[i].NewImageRan();
    if (is_changed && LacksAgent(rollout_, node) && !rollout_.WasRemoved(node)) return false;
  }
  return true;
}

}  // namespace drover::api
