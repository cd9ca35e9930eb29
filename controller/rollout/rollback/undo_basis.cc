#include "controller/rollout/rollback/undo_basis.h"

#include <algorithm>

#include "common/base/words.h"
#include "controller/rollout/control.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::rollout {
namespace {

// A paused rollout that is still owed something goes through RESTORING whenever the cluster takes a
// part of it, and pauses again.
std::string StateOf(const Rollout& undone) {
  return Name(IsPausing(undone) ? Phase::kPaused : undone.phase);
}

std::string StateOf(const MemberState& member, bool stops_all) {
  std::string state = !member.NewImageRan()                       ? "the new image has not run"
                      : member.node.new_image() == NewImage::kYes ? "the new image has run"
                                                                  : "the new image may have run";
  // Then clients can have written. Where not all stop, a pause itself starts members again.
  if (stops_all && !member.version.empty()) state += ", it has joined";
  if (member.backup.taken()) state += ", its copy is at " + member.backup.path();
  if (member.skipped) state += ", skipped";
  return state;
}

std::string StateOf(const RecordedSetting& setting) {
  // Not whether it is changed now: it is put back while the rollout is paused.
  return (setting.before ? "was " + *setting.before : std::string("was not set")) +
         (setting.ours ? ", the rollout changed it" : "");
}

std::string NamesOrNone(const std::vector<std::string>& names) {
  return names.empty() ? "none" : Joined(names, ", ");
}

// Members that the rollback has changed; empty where it has changed none.
std::string Changed(const Rollout& rollback) {
  std::string names;
  for (size_t i = 0; i < rollback.members.size(); ++i) {
    if (!rollback.members[i].NewImageRan() && !rollback.members[i].node.volume_changed()) continue;
    names += (names.empty() ? "" : ", ") + rollback.plan->members[i].name;
  }
  return names;
}

}  // namespace

std::map<std::string, std::string> BasisOf(const Rollout& undone,
                                           const std::vector<Rollout>& rollbacks) {
  std::map<std::string, std::string> basis;
  basis["rollout " + undone.id.str()] = StateOf(undone);
  for (size_t i = 0; i < undone.members.size(); ++i) {
    basis["member " + undone.plan->members[i].name] =
        StateOf(undone.members[i], undone.plan->StopsAll());
  }
  for (const RecordedSetting& setting : undone.cleanup.settings()) {
    basis["setting " + setting.name] = StateOf(setting);
  }
  basis["snapshot policies that it stopped"] = NamesOrNone(undone.cleanup.policies());
  if (const std::string& snapshot = undone.SnapshotName(); !snapshot.empty()) {
    const std::optional<Time>& begun = undone.snapshot.started_at;
    basis["snapshot " + snapshot] = !undone.snapshot_done ? "is not finished"
                                    : begun               ? "begun at " + FormatTime(*begun)
                                                          : "is finished";
  }
  // Written once.
  basis["operations at the stop"] = undone.backups.operations() ? "known" : "not known";
  for (const Rollout& rollback : rollbacks) {
    if (!rollback.plan->undo || rollback.plan->undo->rollout != undone.id.str()) continue;
    const std::string changed = Changed(rollback);
    if (changed.empty()) continue;
    const bool is_closed = rollback.writes.KeepsNodesClosed() && !rollback.writes.was_opened();
    basis["rollback " + rollback.id.str()] =
        "has changed " + changed + (is_closed ? ", closed to clients" : "");
  }
  const UpgradeHistory history(rollbacks);
  for (const Rollout* later : history.ChangesAfter(undone.id.str())) {
    // A list without the undone rollout does not say which ones are later.
    if (history.Find(undone.id.str()) != nullptr)
      basis["rollout " + later->id.str()] = "has changed " + Changed(*later);
  }
  return basis;
}

std::vector<std::string> ChangedSince(const Plan& plan, const Rollout& undone,
                                      const std::vector<Rollout>& rollbacks) {
  const Undo& undo = *plan.undo;
  if (undo.basis.empty()) {
    return {"the plan cannot be verified: an older drover-controller made it"};
  }
  std::vector<std::string> changes = Differences(undo.basis, BasisOf(undone, rollbacks));
  // One that a late call changed again is the rollback's to put back, and it would not know.
  if (undo.tier != 1) return changes;
  for (const auto& [name, before] : undone.cleanup.SettingsToRestore()) {
    if (undo.settings.contains(name)) continue;
    changes.push_back("setting " + name + " is changed again and the plan does not restore it");
  }
  return changes;
}

}  // namespace drover::rollout
