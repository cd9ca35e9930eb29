// Writes a rollout's holds and actions into its message. Declared in actions.h.
#include <algorithm>

#include "common/base/words.h"
#include "controller/api/advice/actions.h"
#include "controller/api/advice/next_steps.h"
#include "controller/api/convert/rollout_view.h"
#include "controller/rollout/holds.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::Rollout;

void AddAction(const pb::Action& action, pb::Rollout* out) {
  *out->add_actions() = action;
  out->add_next_commands(CommandLine(action));
}

pb::PauseCause Shown(rollout::PauseCause cause) {
  switch (cause) {
    case rollout::PauseCause::kNone:
      return pb::PAUSE_CAUSE_UNSPECIFIED;
    case rollout::PauseCause::kOperator:
      return pb::PAUSE_CAUSE_OPERATOR;
    case rollout::PauseCause::kRule:
      return pb::PAUSE_CAUSE_RULE;
    case rollout::PauseCause::kNoReturn:
      return pb::PAUSE_CAUSE_NO_RETURN;
    case rollout::PauseCause::kFailure:
      return pb::PAUSE_CAUSE_FAILURE;
    case rollout::PauseCause::kCampaign:
      return pb::PAUSE_CAUSE_CAMPAIGN;
  }
  return pb::PAUSE_CAUSE_UNSPECIFIED;
}

// The rollback that has undone it, or that is still open.
const Rollout* RollbackOf(const Rollout& rollout, const rollout::UpgradeHistory* history) {
  if (history == nullptr || history->rollouts().empty()) return nullptr;
  const Rollout& newest = history->rollouts().front();
  const bool is_undoing = !HasEnded(newest.phase) && newest.plan->undo && !newest.plan->Reverts() &&
                          newest.plan->undo->rollout == rollout.id.str();
  return is_undoing ? &newest : history->UndoneBy(rollout.id.str());
}

}  // namespace

pb::Action MakeAction(pb::ActionPurpose purpose, const std::string& text,
                      const std::string& command, const std::string& cost) {
  pb::Action action;
  action.set_kind(pb::ACTION_KIND_OTHER);
  action.set_purpose(purpose);
  action.set_text(cost.empty() ? text : text + " It " + cost + ".");
  action.set_command(command);
  if (!cost.empty()) action.set_cost(cost);
  return action;
}

pb::ActionPurpose PurposeOfRequest(pb::ActionKind kind, bool retries) {
  switch (kind) {
    case pb::ACTION_KIND_RESUME:
      return retries ? pb::ACTION_PURPOSE_RETRY : pb::ACTION_PURPOSE_CONTINUE;
    case pb::ACTION_KIND_PAUSE:
      return pb::ACTION_PURPOSE_PAUSE;
    case pb::ACTION_KIND_SKIP:
      return pb::ACTION_PURPOSE_SKIP;
    case pb::ACTION_KIND_APPROVE:
      return pb::ACTION_PURPOSE_APPROVE;
    case pb::ACTION_KIND_ABORT:
      return pb::ACTION_PURPOSE_ABORT;
    default:
      return pb::ACTION_PURPOSE_UNSPECIFIED;
  }
}

// A command that changes nothing needs no comment.
std::string CommandLine(const pb::Action& action) {
  const bool has_condition = action.purpose() == pb::ACTION_PURPOSE_WAIVE_UNDO;
  if (action.kind() == pb::ACTION_KIND_OTHER && !has_condition && !action.has_cost())
    return action.command();
  const std::string& text = action.text();
  std::string brief = text.substr(0, std::min({text.find(". "), text.find("; "), text.find(": ")}));
  if (brief.ends_with('.')) brief.pop_back();
  brief.replace(0, 1, Lower(brief.substr(0, 1)));
  return action.command() + "   # " + brief + (action.has_cost() ? "; it " + action.cost() : "");
}

void PossibleNow(const Rollout& rollout, const rollout::UpgradeHistory* history, pb::Rollout* out) {
  out->set_pause_cause(Shown(PauseCauseOf(rollout)));
  for (const rollout::Hold& hold : rollout.holds) {
    pb::Hold* const shown = out->add_holds();
    shown->set_cause(Shown(hold.cause));
    shown->set_campaign(hold.campaign);
    shown->set_by(hold.by);
    shown->set_denied_by(hold.denied_by);
    shown->set_reason(hold.reason);
  }
  if (const Rollout* undoing = RollbackOf(rollout, history)) {
    const std::string undone_by = undoing->id.str();
    const bool is_paused = undoing->phase == rollout::Phase::kPaused;
    out->set_undone_by(undone_by);
    out->set_rollback(HasEnded(undoing->phase) ? "undone by rollback " + undone_by
                                               : "its rollback " + undone_by +
                                                     (is_paused ? " is paused" : " is running"));
    AddAction(MakeAction(pb::ACTION_PURPOSE_INSPECT, "Shows its rollback.",
                         "drover rollout show " + undone_by),
              out);
    return;
  }
  if (const std::string rollback = RollbackNow(rollout); !rollback.empty()) {
    out->set_rollback(
        (HasEnded(rollout.phase) ? "rollback, as of its end: " : "rollback now would be: ") +
        rollback);
  }
  const std::vector<pb::Action> actions = ActionsOf(rollout, history);
  for (const pb::Action& action : actions) AddAction(action, out);
  *out->mutable_next_steps() = NextSteps(rollout, history, actions);
}

}  // namespace drover::api
