#include "controller/api/advice/actions.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/api/advice/confirmation.h"
#include "controller/api/advice/costs.h"
#include "controller/api/advice/offer.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/control.h"
#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/gate/opening.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/returning/return_to_service.h"
#include "controller/rollout/rollback/choice.h"
#include "controller/rollout/rollback/newer_data.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rolling/skipping.h"
#include "controller/rollout/writes/automatic_revert.h"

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

void GoOn(const Rollout& rollout, const std::vector<const PlannedMember*>& failed, Offer* offer) {
  const rollout::Asked resume{Request::kResume, "", ""};
  if (HoldsNodes(rollout)) {
    return offer->Add(pb::ACTION_PURPOSE_END_MAINTENANCE, "Ends the maintenance.",
                      "drover host undrain " + DrainOf(rollout)->host);
  }
  if (const rollout::Hold* hold = FindHold(rollout, PauseCauseOf(rollout))) {
    if (!hold->campaign.empty()) {
      return offer->Add(pb::ACTION_PURPOSE_CONTINUE, "Resumes the campaign that paused it.",
                        printed::Resume(hold->campaign));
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
    const bool needs_window = !rollout.plan->spec.windows.empty() && ResumesOnlyInWindow(rollout);
    offer->Ask(
        resume, broken ? "Tries again, after your fix." : "Continues it.",
        needs_window ? "needs an open maintenance window, or --outside-window --reason TEXT" : "");
    if (cause != PauseCause::kRule) return;
    return offer->Ask({Request::kApprove, "", ""},
                      "Approves it: the rollout continues, and the approval is recorded.");
  }
  std::vector<std::string> names;
  names.reserve(failed.size());
  for (const PlannedMember* member : failed) names.push_back(member->name);
  offer->Ask(resume, "Tries " + ListInWords(names) + " again, after your fix.",
             CostOfRetry(rollout), names.size() == 1 ? names.front() : "");
  // Without its only node, a rollout has nothing to continue with.
  if (rollout.members.size() == 1 && failed.front() == rollout.plan->members.data()) return;
  for (const PlannedMember* member : failed) {
    if (!CanGoOnWithout(rollout, *member)) continue;
    const std::string& name = member->name;
    offer->Ask({Request::kResume, "", "", name}, "Continues without " + name + ".",
               "leaves " + name + " as it is, and ends the rollout as FAILED");
  }
}

// Another try rarely helps a node that has failed on the new version and could not be returned. In
// a rolling upgrade the others serve meanwhile, so that is worth no loss of writes.
bool RecommendsRollback(const Rollout& rollout, bool rebuilds) {
  const bool stops_all = rollout.plan->StopsAll() || rollout.members.size() == 1;
  return std::ranges::any_of(rollout.members, [&](const MemberState& node) {
    if (!node.failure || !node.NewImageRan()) return false;
    return rebuilds ? node.failure->cause != health::Cause::kNone
                    : stops_all && node.failure->cause == health::Cause::kCrashed;
  });
}

// One that has finished another upgrade can go back only by the backup of that.
void AddRollback(const Rollout& rollout, const rollout::UpgradeHistory* history, Offer* offer) {
  if (offer->CanRollBack()) return offer->RollBack();
  if (!rollout.plan->mixed_versions || history == nullptr ||
      !history->ChangesAfter(rollout.id.str()).empty())
    return;
  if (const Rollout* first = history->LastUpgrade())
    offer->RollBack("Rolls back the whole upgrade.", first->id.str());
}

// The recommended action comes first.
void AddPaused(const Rollout& rollout, Offer* offer) {
  const std::vector<const PlannedMember*> failed = FailedOf(rollout);
  const bool back_first = offer->CanRollBack() && RecommendsRollback(rollout, offer->CanRebuild());
  if (back_first) offer->RollBack();
  GoOn(rollout, failed, offer);
  const bool is_stuck = !CheckRestoredData(rollout).ok();
  if (is_stuck) offer->RollBack("Creates a new rollback plan.", rollout.plan->undo->rollout);
  const bool none_down = (failed.empty() || HasReturned(rollout) || rollout.plan->request.repair) &&
                         !HoldsNodes(rollout);
  offer->Ask({Request::kAbort, "", ""},
             none_down ? "Aborts it; no node is stopped or started."
                       : "Starts stopped nodes, then aborts.",
             CostOfAbort(rollout));
  offer->Revert();
  if (!back_first && offer->CanRollBack()) offer->RollBack();
  if (rollout.plan->Reverts() && NewImageRan(rollout) && !failed.empty())
    offer->RollBack("Creates a new rollback plan.", rollout.plan->undo->rollout);
  offer->RollBackToSnapshot();
  offer->RollBackLastUpgrade();
  // Such as by retained data that is gone. A revert can be neither aborted nor replaced.
  const bool is_blocked_revert = rollout.plan->Reverts() &&
                                 !rollout::CanAsk(rollout, Request::kAbort).ok() &&
                                 std::ranges::contains(rollout.checks, rollout::Verdict::kBlock,
                                                       &rollout::CheckResult::verdict);
  if (is_stuck || is_blocked_revert) offer->Close();
  for (const PlannedMember* member : failed) {
    // After a return, that would be the log of the previous container.
    if (LacksAgent(rollout, *member) || HasReturned(rollout)) continue;
    offer->Add(pb::ACTION_PURPOSE_READ_LOG, "Shows more of the log of " + member->name + ".",
               printed::Log(member->host, member->project, member->service));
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

bool ReturnsToMixedVersions(const rollout::Plan& revert) {
  return !revert.others.empty() ||
         std::ranges::any_of(revert.members, [&revert](const PlannedMember& node) {
           return revert.TargetOf(node) != revert.Target();
         });
}

void AddFailed(const Rollout& rollout, const rollout::UpgradeHistory* history, Offer* offer) {
  if (const std::optional<RolloutId> revert = FindRevertToFollow(rollout, history)) {
    return offer->Add(pb::ACTION_PURPOSE_WATCH, "Follows its revert.",
                      printed::Request("watch", revert->str()));
  }
  if (rollout.plan->request.repair) {
    offer->Add(pb::ACTION_PURPOSE_DIAGNOSE, "Diagnoses the nodes again.",
               printed::Repair(rollout.plan->spec.name));
    return offer->RollBackLastUpgrade();
  }
  const rollout::Plan& plan = *rollout.plan;
  const std::string& cluster = plan.spec.name;
  const std::string image = printed::Option("--image", plan.request.image);
  const std::string target =
      (plan.request.from_files ? " --from-files" : "") + printed::Option("--to", plan.Target());
  const bool stale = rollout.refused == rollout::Refused::kStale;
  const bool upgrade = plan.request.kind == Kind::kUpgrade;
  if (plan.request.KeepsContainers()) {
    offer->Show();
    return offer->Events();
  }
  if (stale && plan.request.kind == Kind::kRestart) {
    offer->Add(pb::ACTION_PURPOSE_PLAN_AGAIN, "Makes a new plan, and asks.",
               plan.request.from_files ? printed::Upgrade(cluster) + target
                                       : rollout::RestartCommand(plan.spec, plan.request.image));
    return offer->Show();
  }
  if (stale && upgrade && !offer->CanRollBack()) {
    offer->Add(pb::ACTION_PURPOSE_PLAN_AGAIN, "Makes a new plan.",
               "drover plan " + cluster + target + image);
    return offer->Show();
  }
  offer->Show();
  offer->Events();
  offer->Revert();
  if (LeftOldNodes(rollout) && !offer->IsSuperseded()) {
    const bool needs_fix = !image.empty() && HasFailedOnNode(rollout);
    const std::string cost =
        needs_fix       ? "needs a fixed image, because a node has failed on " + plan.request.image
        : image.empty() ? ""
                        : "uses the same image; if that is at fault, name a fixed one";
    offer->Add(pb::ACTION_PURPOSE_UPGRADE_REMAINING, "Upgrades the remaining nodes.",
               printed::Upgrade(cluster) + target + (needs_fix ? " --image IMAGE" : image), cost);
  }
  if (plan.undo && !plan.undo->rollout.empty()) {
    offer->RollBack("Creates a new rollback plan.", plan.undo->rollout);
  } else if (offer->CanRollBack()) {
    offer->RollBack();
  } else if (upgrade) {
    offer->Add(
        pb::ACTION_PURPOSE_INSPECT, "Checks " + cluster + " again, and changes nothing.",
        (plan.request.from_files ? "drover plan " : "drover cluster check ") + cluster + target);
  }
}

void AddRunning(const Rollout& rollout, Offer* offer) {
  offer->Watch();
  if (const auto* drain = DrainOf(rollout); drain != nullptr && drain->action.empty() &&
                                            rollout.drain.stage <= rollout::DrainStage::kDrained) {
    offer->Add(pb::ACTION_PURPOSE_END_MAINTENANCE, "Ends the maintenance.",
               "drover host undrain " + drain->host);
  }
  offer->Ask({Request::kResume, "", ""},
             PauseAsked(rollout) ? "Withdraws the pause."
                                 : "Continues without waiting for nodes that are down.");
  const bool has_next_node = DrainOf(rollout) == nullptr || !HasStopped(rollout);
  if (!HasHold(rollout, PauseCause::kOperator) && rollout.phase != Phase::kRestoring &&
      has_next_node) {
    offer->Ask({Request::kPause, "", ""},
               rollout.plan->StopsAll()
                   ? "Pauses at the next safe step."
                   : "Pauses before the next node; the current one is finished first, unless it "
                     "is stuck.");
  }
  offer->Ask({Request::kAbort, "", ""}, "Starts stopped nodes, then aborts.", CostOfAbort(rollout));
  if (rollout.phase != Phase::kRestoring || IsPausing(rollout)) return;
  offer->Add(pb::ACTION_PURPOSE_FIX_CLUSTER_FILE,
             "If the cluster's endpoints or credentials have changed: correct its file.",
             "drover cluster apply FILE");
  offer->Close();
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
      AddFailed(rollout, history, &offer);
      break;
    case Phase::kSucceeded:
    case Phase::kRolledBack:
      offer.Add(pb::ACTION_PURPOSE_INSPECT, "Shows the cluster as it is.",
                "drover cluster show " + rollout.plan->spec.name);
      offer.Show();
      if (rollout.phase == Phase::kSucceeded) AddRollback(rollout, history, &offer);
      offer.Revert();
      if (rollout.writes.CanKeepMore()) {
        offer.Add(pb::ACTION_PURPOSE_KEEP_WRITES, "Copies the writes that it has set aside.",
                  printed::KeepWrites(rollout.plan->spec.name));
      }
      // The upgrade that is back had not reached these nodes.
      if (rollout.plan->Reverts() && ReturnsToMixedVersions(*rollout.plan)) {
        offer.Add(pb::ACTION_PURPOSE_UPGRADE_REMAINING, "Upgrades the remaining nodes.",
                  printed::Upgrade(rollout.plan->spec.name, rollout.plan->Target()));
      }
      offer.RollBackAtAnyPrice();
      break;
    case Phase::kPlanned:
      offer.Add(pb::ACTION_PURPOSE_CONTINUE, "Starts it.", "drover apply " + rollout.id.str());
      offer.Ask({Request::kAbort, "", ""}, "Ends before anything was touched.");
      break;
    default:
      AddRunning(rollout, &offer);
  }
  if (HasEnded(rollout.phase)) {
    for (const auto& [node, host] : rollout::NodesLeftDrained(rollout)) {
      offer.Add(pb::ACTION_PURPOSE_UNDO_HOOKS, "Verifies " + node + " again, and undoes its hooks.",
                rollout::RestartCommand(rollout.plan->spec) + " " + ShellOption("--members", node));
    }
  }
  const bool rests = rollout.phase == Phase::kPaused || HasEnded(rollout.phase);
  if (rests && rollout::CanAsk(rollout, Request::kWaiveUndo).ok()) {
    offer.Add(pb::ACTION_PURPOSE_WAIVE_UNDO,
              "Stops trying the undo of hooks, after you have done it by hand.",
              "drover rollout waive-undo " + rollout.id.str() + " --reason TEXT");
  }
  return offer.Take();
}

}  // namespace drover::api
