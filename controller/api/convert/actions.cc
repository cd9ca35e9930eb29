#include "controller/api/convert/actions.h"

#include <algorithm>
#include <cctype>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/api/convert/rollout_view.h"
#include "controller/rollout/control.h"
#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/full_restart/return_to_service.h"
#include "controller/rollout/gate/opening.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::Kind;
using rollout::MemberState;
using rollout::PauseCause;
using rollout::Phase;
using rollout::PlannedMember;
using rollout::Request;
using rollout::Rollout;

constexpr size_t kMostNames = 3;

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

// Anything that changes nothing.
pb::Action Look(const std::string& text, const std::string& command) {
  pb::Action action;
  action.set_kind(pb::ACTION_KIND_OTHER);
  action.set_text(text);
  action.set_command(command);
  return action;
}

// Actions of one rollout, in the order in which they are added.
class Offer {
 public:
  Offer(const Rollout& rollout, const rollout::UpgradeHistory* history)
      : rollout_(rollout), history_(history), id_(rollout.id.str()) {}

  // Nothing where the engine would refuse it.
  void Ask(const rollout::Asked& asked, const std::string& text, const std::string& member = "") {
    if (!rollout::CanAsk(rollout_, asked).ok()) return;
    pb::Action action = Look(text, "drover rollout " + Name(asked.request) + " " + id_);
    action.set_kind(KindOf(asked));
    action.set_call(CallOf(asked.request));
    action.set_member(asked.skip.empty() ? member : asked.skip);
    if (!asked.skip.empty())
      action.set_command(action.command() + " " + ShellOption("--skip", asked.skip));
    actions_.push_back(action);
  }

  void Add(const std::string& text, const std::string& command) {
    actions_.push_back(Look(text, command));
  }
  void Show() { Add("Shows the state of each node.", "drover rollout show " + id_); }
  void Watch() { Add("Follows its progress.", "drover rollout watch " + id_); }
  void Events() { Add("Lists its events.", "drover events --rollout " + id_); }

  void Revert() {
    if (!rollout::IsRevertible(rollout_)) return;
    Add("Returns to the data and version from before this rollback.",
        "drover rollout revert " + id_);
  }

  void Close() {
    Add("If the cluster's endpoints or credentials have changed: correct its file.",
        "drover cluster apply FILE");
    Add("If it cannot finish: ends it, and lists what is left to do by hand.",
        "drover rollout close " + id_);
  }

  // A repair that kept the version can be rolled back too, but only `drover repair` advises that.
  bool CanRollBack() const {
    return rollout_.plan->ChangesVersion() && HasRollback(rollout_) &&
           (history_ == nullptr || history_->CheckOrder(id_).ok());
  }

  void RollBack() {
    const rollout::Plan& plan = *rollout_.plan;
    pb::Action action = Look("Rolls back to " + plan.from_version +
                                 "; shows what would be lost, and asks for confirmation.",
                             "drover rollout rollback " + id_);
    if (plan.undo) {
      action = Look("Rolls back to the snapshot; it is restored into a new cluster.",
                    "drover rollout rollback " + plan.undo->rollout + " --tier 3");
    }
    action.set_kind(pb::ACTION_KIND_ROLL_BACK);
    actions_.push_back(action);
  }

  // When a repair cannot start the version that an upgrade has installed.
  void RollBackLastUpgrade() {
    const rollout::Plan& plan = *rollout_.plan;
    if (plan.last_upgrade.empty() || plan.ChangesVersion()) return;
    Add("Rolls back the last upgrade; shows what would be lost, and asks for confirmation.",
        "drover rollout rollback " + plan.last_upgrade);
  }

  std::vector<pb::Action> Take() { return std::move(actions_); }

 private:
  const Rollout& rollout_;
  const rollout::UpgradeHistory* history_;  // may be null
  const std::string id_;
  std::vector<pb::Action> actions_;
};

// Members and companions that the rollout is paused at.
std::vector<const PlannedMember*> FailedOf(const Rollout& rollout) {
  std::vector<const PlannedMember*> failed;
  const auto add = [&failed](const auto& planned, const std::vector<MemberState>& states) {
    for (size_t i = 0; i < std::min(planned.size(), states.size()); ++i) {
      if (states[i].failure && !states[i].skipped) failed.push_back(&planned[i]);
    }
  };
  add(rollout.plan->members, rollout.members);
  add(rollout.plan->companions, rollout.companions);
  return failed;
}

// " os-1 stays at 2.19.1."; empty where every member runs the old image.
std::string WhoStays(const Rollout& rollout) {
  std::vector<std::string> names;
  for (size_t i = 0; i < std::min(rollout.members.size(), rollout.plan->members.size()); ++i) {
    if (rollout.members[i].NewImageRan()) names.push_back(rollout.plan->members[i].name);
  }
  if (names.empty() || !rollout.plan->ChangesVersion()) return "";
  const std::string who =
      names.size() > kMostNames ? std::to_string(names.size()) + " nodes" : ListInWords(names);
  return " " + who + (names.size() == 1 ? " stays" : " stay") + " at " + rollout.plan->Target() +
         ".";
}

bool QuorumNeeds(const Rollout& rollout, const PlannedMember& node) {
  const auto votes = [](const PlannedMember& one) {
    return std::ranges::count(one.roles, "cluster_manager") +
               std::ranges::count(one.roles, "master") >
           0;
  };
  const rollout::Plan& plan = *rollout.plan;
  const auto all =
      std::ranges::count_if(plan.members, votes) + std::ranges::count_if(plan.others, votes);
  auto left = all - 1;
  for (size_t i = 0; i < std::min(rollout.members.size(), plan.members.size()); ++i) {
    if (rollout.members[i].skipped && votes(plan.members[i])) --left;
  }
  return votes(node) && 2 * left <= all;
}

void GoOn(const Rollout& rollout, const std::vector<const PlannedMember*>& failed, Offer* offer) {
  const rollout::Asked resume{Request::kResume, "", ""};
  if (HoldsNodes(rollout)) {
    return offer->Add("Ends the maintenance.", "drover host undrain " + DrainOf(rollout)->host);
  }
  if (const rollout::Hold* hold = FindHold(rollout, PauseCauseOf(rollout))) {
    if (!hold->campaign.empty()) {
      return offer->Add("Resumes the campaign that paused it.",
                        "drover rollout resume " + hold->campaign);
    }
    if (!hold->denied_by.empty()) {
      return offer->Ask({Request::kApprove, "", ""},
                        "Overrides the refusal by " + hold->denied_by + ": " + hold->reason + ".");
    }
  }
  if (PauseCauseOf(rollout) == PauseCause::kNoReturn) {
    return offer->Ask({Request::kApprove, "", ""}, "Goes past " + rollout.reason + ".");
  }
  if (MustGoOnOrBack(rollout)) {
    return offer->Ask(resume, "Continues after your fix; the cluster cannot stay as it is.");
  }
  if (failed.empty()) {
    const PauseCause cause = PauseCauseOf(rollout);
    const bool broken = cause == PauseCause::kFailure;
    offer->Ask(resume, broken ? "Tries again, after your fix." : "Continues the rollout.");
    if (cause != PauseCause::kRule) return;
    return offer->Ask({Request::kApprove, "", ""},
                      "Approves it: the rollout continues, and the approval is recorded.");
  }
  std::vector<std::string> names;
  names.reserve(failed.size());
  for (const PlannedMember* member : failed) names.push_back(member->name);
  offer->Ask(resume, "Tries " + ListInWords(names) + " again, after your fix.",
             names.size() == 1 ? names.front() : "");
  // Without its only node, a rollout has nothing to continue with.
  if (rollout.members.size() == 1 && failed.front() == rollout.plan->members.data()) return;
  for (const PlannedMember* member : failed) {
    if (QuorumNeeds(rollout, *member)) continue;
    const std::string& name = member->name;
    offer->Ask({Request::kResume, "", "", name},
               "Continues without " + name + "; the rollout can then only end as FAILED.");
  }
}

// The recommended action comes first.
void AddPaused(const Rollout& rollout, Offer* offer) {
  const std::vector<const PlannedMember*> failed = FailedOf(rollout);
  // Another try rarely helps a release that starts and then crashes.
  const bool back_first = offer->CanRollBack() && !HasReturned(rollout) &&
                          std::ranges::any_of(rollout.members, [](const MemberState& node) {
                            return node.failure && node.failure->cause == health::Cause::kCrashed;
                          });
  if (back_first) offer->RollBack();
  GoOn(rollout, failed, offer);
  const bool none_down = (failed.empty() || HasReturned(rollout) || rollout.plan->request.repair) &&
                         !HoldsNodes(rollout);
  offer->Ask({Request::kAbort, "", ""},
             (none_down ? "Ends here." : "Starts stopped nodes, then aborts.") + WhoStays(rollout));
  offer->Revert();
  // Of a full stop between two versions; a rollback that rests on cold copies has no other way.
  const bool between =
      MustGoOnOrBack(rollout) && (!rollout.plan->undo || !rollout.plan->snapshot.empty());
  if (!back_first && (between || offer->CanRollBack())) offer->RollBack();
  offer->RollBackLastUpgrade();
  for (const PlannedMember* member : failed) {
    offer->Add("Shows more of the log of " + member->name + ".",
               "drover logs " + member->host + "/" + member->project + "/" + member->service +
                   " --tail 200");
  }
  if (failed.empty()) offer->Show();
}

// An upgrade has ended with some nodes on the new version and others not.
bool LeftOldNodes(const Rollout& rollout) {
  const rollout::Plan& plan = *rollout.plan;
  if (plan.request.kind != Kind::kUpgrade || plan.OfService() || !NewImageRan(rollout))
    return false;
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    if (rollout.members[i].version != plan.Target() && !rollout.WasRemoved(plan.members[i])) {
      return !plan.StopsAll();
    }
  }
  return !rollout.membership.added_nodes.empty();
}

void AddFailed(const Rollout& rollout, Offer* offer) {
  if (rollout.plan->request.repair) {
    offer->Add("Diagnoses the nodes again.", "drover repair " + rollout.plan->spec.name);
    // That rollback aborts a paused repair.
    if (rollout.phase == Phase::kFailed) offer->RollBackLastUpgrade();
    return;
  }
  const rollout::Plan& plan = *rollout.plan;
  const std::string& cluster = plan.spec.name;
  const std::string target =
      cluster + (plan.request.from_files ? " --from-files" : "") + " --to " + plan.Target();
  const bool stale = rollout.refused == rollout::Refused::kStale;
  const bool upgrade = plan.request.kind == Kind::kUpgrade;
  if (plan.request.drain) {
    offer->Show();
    return offer->Events();
  }
  if (stale && plan.request.kind == Kind::kRestart) {
    const std::string image = plan.request.image.empty() ? "" : " --image " + plan.request.image;
    offer->Add("Makes a new plan, and asks.", plan.request.from_files
                                                  ? "drover upgrade " + target
                                                  : "drover restart " + cluster + image);
    return offer->Show();
  }
  if (stale && upgrade && !offer->CanRollBack()) {
    offer->Add("Makes a new plan.", "drover plan " + target);
    return offer->Show();
  }
  offer->Show();
  offer->Events();
  offer->Revert();
  if (LeftOldNodes(rollout)) {
    const bool adopts = !plan.snapshot.empty() && !plan.mixed_versions;
    offer->Add("Upgrades the remaining nodes.",
               adopts ? "drover cluster adopt " + cluster : "drover upgrade " + target);
  }
  if (plan.undo && !plan.undo->rollout.empty()) {
    offer->Add("Creates a new rollback plan.", "drover rollout rollback " + plan.undo->rollout);
  } else if (offer->CanRollBack()) {
    offer->RollBack();
  } else if (upgrade) {
    offer->Add("Checks " + cluster + " again, and changes nothing.",
               (plan.request.from_files ? "drover plan " : "drover cluster check ") + target);
  }
}

void AddRunning(const Rollout& rollout, Offer* offer) {
  offer->Watch();
  if (const auto* drain = DrainOf(rollout); drain != nullptr && drain->action.empty() &&
                                            rollout.drain.stage <= rollout::DrainStage::kDrained) {
    offer->Add("Ends the maintenance.", "drover host undrain " + drain->host);
  }
  // On the way to a pause.
  offer->Ask({Request::kResume, "", ""}, "Continues without waiting for nodes that are down.");
  const bool has_next_node = DrainOf(rollout) == nullptr || !HasStopped(rollout);
  if (!HasHold(rollout, PauseCause::kOperator) && rollout.phase != Phase::kRestoring &&
      has_next_node) {
    offer->Ask({Request::kPause, "", ""},
               rollout.plan->StopsAll()
                   ? "Pauses at the next safe step."
                   : "Pauses before the next node; the current one is finished first, unless it "
                     "is stuck.");
  }
  offer->Ask({Request::kAbort, "", ""}, "Starts stopped nodes, then aborts." + WhoStays(rollout));
  if (rollout.phase == Phase::kRestoring && !IsPausing(rollout)) offer->Close();
}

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

}  // namespace

std::vector<pb::Action> ActionsOf(const Rollout& rollout, const rollout::UpgradeHistory* history) {
  Offer offer(rollout, history);
  switch (rollout.phase) {
    case Phase::kPaused:
      AddPaused(rollout, &offer);
      break;
    case Phase::kFailed:
    case Phase::kAborted:
      AddFailed(rollout, &offer);
      break;
    case Phase::kSucceeded:
    case Phase::kRolledBack:
      offer.Add("Shows the cluster as it is.", "drover cluster show " + rollout.plan->spec.name);
      offer.Show();
      if (rollout.phase == Phase::kSucceeded && offer.CanRollBack()) offer.RollBack();
      offer.Revert();
      // The upgrade that is back had not reached these nodes.
      if (rollout.plan->Reverts() && !rollout.plan->others.empty()) {
        offer.Add("Upgrades the remaining nodes.",
                  "drover upgrade " + rollout.plan->spec.name + " --to " + rollout.plan->Target());
      }
      break;
    case Phase::kPlanned:
      offer.Add("Starts it.", "drover apply " + rollout.id.str());
      offer.Ask({Request::kAbort, "", ""}, "Ends before anything was touched.");
      break;
    default:
      AddRunning(rollout, &offer);
  }
  if (HasEnded(rollout.phase)) {
    for (const auto& [node, host] : rollout::NodesLeftDrained(rollout)) {
      offer.Add("Verifies " + node + " again, and undoes its hooks.",
                "drover restart " + rollout.plan->spec.name + " " + ShellOption("--members", node));
    }
  }
  const bool rests = rollout.phase == Phase::kPaused || HasEnded(rollout.phase);
  if (rests && rollout::CanAsk(rollout, Request::kWaiveUndo).ok()) {
    offer.Add("Stops trying the undo of hooks, after you have done it by hand.",
              "drover rollout waive-undo " + rollout.id.str() + " --reason TEXT");
  }
  return offer.Take();
}

// A look needs no words; of the others the first clause is enough beside the command.
std::string CommandLine(const pb::Action& action) {
  const bool has_condition = action.command().starts_with("drover rollout waive-undo ");
  if (action.kind() == pb::ACTION_KIND_OTHER && !has_condition) return action.command();
  const std::string& text = action.text();
  std::string brief = text.substr(0, std::min({text.find(". "), text.find("; "), text.find(": ")}));
  if (brief.ends_with('.')) brief.pop_back();
  if (!brief.empty()) {
    brief[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(brief[0])));
  }
  return action.command() + "   # " + brief;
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
  if (const Rollout* undoing = history == nullptr ? nullptr : history->UndoneBy(rollout.id.str())) {
    const std::string undone_by = undoing->id.str();
    out->set_rollback("undone by rollback " + undone_by);
    AddAction(Look("Shows the rollback that has undone it.", "drover rollout show " + undone_by),
              out);
    return;
  }
  if (const std::string rollback = RollbackNow(rollout); !rollback.empty()) {
    out->set_rollback(
        (HasEnded(rollout.phase) ? "rollback, as of its end: " : "rollback now would be: ") +
        rollback);
  }
  for (const pb::Action& action : ActionsOf(rollout, history)) AddAction(action, out);
}

}  // namespace drover::api
