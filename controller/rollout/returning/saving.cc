#include "controller/rollout/returning/saving.h"

#include "common/base/words.h"
#include "controller/rollout/returning/return_to_service.h"

namespace drover::rollout {
namespace {

using BackupState = ReturnBackup::State;

constexpr Millis kReturnBackupLimit{10 * 60'000};

// A restart can return a node that fails after it has joined.
bool IsOfNoFurtherUse(const Engine& e, const MemberState& m) {
  if (MayBeHalfRestored(m)) return false;
  const Rollout& r = e.r();
  const bool ends =
      HasEnded(r.phase) || (r.phase == Phase::kRestoring && r.after_restore != Phase::kPaused);
  return ends ||
         (e.plan().ChangesVersion() && m.step > MemberStep::kJoined && m.step <= MemberStep::kDone);
}

}  // namespace

bool OwesReturnBackup(const Engine& e, int i) {
  const MemberState& m = e.member(i);
  const BackupState state = m.return_backup.state();
  return e.plan().returns_to_service && !e.plan().StopsAll() && e.planned(i).no_return.empty() &&
         state != BackupState::kTaken && state != BackupState::kSkipped && !m.NewImageRan() &&
         !m.node.renewed();
}

void OrderReturnBackup(Engine& e, int i) {
  const PlannedMember& node = e.planned(i);
  const CopyVolume copy{
      .service = node.service,
      .path = node.data_path,
      .name = e.member(i).return_backup.Requested(e.r().id, e.now()),
      .purpose = e.plan().ChangesVersion() ? CopyPurpose::kReturn : CopyPurpose::kContainer};
  e.Order(i, "save", copy, kReturnBackupLimit);
}

bool IsReturnBackup(const Verb& verb) {
  const auto* copy = std::get_if<CopyVolume>(&verb);
  return copy != nullptr &&
         (copy->purpose == CopyPurpose::kReturn || copy->purpose == CopyPurpose::kContainer);
}

// The plan has promised a return, so the operator is asked once before a node goes without.
void OnReturnBackupEnded(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  if (end.state == OperationState::kSucceeded) return m.return_backup.Taken();
  const bool goes_on = !m.return_backup.error().empty() || !m.node.CanStartFormer();
  m.return_backup.Failed("its backup failed on " + e.planned(i).host + ": " + end.message, goes_on);
  const std::string& why = m.return_backup.error();
  if (goes_on) {
    e.Say("member.no_return", e.planned(i).name + " has no automatic return: " + why, i);
    // Somebody may have started it again.
    return e.EnterStep(i, MemberStep::kLeft);
  }
  FailMember(
      e, i,
      Sentences(why, "If that happens again after a resume, it starts without an automatic return"),
      end.message);
}

void ReleaseReturnBackups(Engine& e) {
  for (int i = 0; i < e.members(); ++i) {
    ReturnBackup& backup = e.member(i).return_backup;
    const PlannedMember& node = e.planned(i);
    if (IsOfNoFurtherUse(e, e.member(i))) backup.NodeMayHaveRun();
    if (e.Lost(node.host)) {
      backup.ReleaseInDoubt();
    } else if (backup.state() == BackupState::kOutdated) {
      backup.Released();
      e.Perform(StartOperation{{{},
                                node.host,
                                node.project,
                                ReleaseBackup{node.service, backup.name()},
                                e.now() + kReturnBackupLimit}});
    }
  }
}

}  // namespace drover::rollout
