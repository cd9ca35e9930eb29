// RESTORING: members that were stopped start again. One whose volume the new image has never opened
// starts first, in the container that it had: no file, registry, network or Compose is needed for
// that. Its file is put back afterwards, and what becomes of the file keeps no member down.
#include "controller/rollout/phases/starting.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/rollout/drain/draining.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/full_restart/full_stop.h"
#include "controller/rollout/full_restart/inspect_nodes.h"
#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/kept.h"
#include "controller/rollout/node/volumes.h"
#include "controller/rollout/phases/downtime.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/returning/return_to_service.h"
#include "controller/rollout/rollback/newer_data.h"
#include "controller/rollout/rollback/unmoved_data.h"
#include "controller/rollout/service/serving.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

constexpr Millis kStartLimit{300'000};
constexpr Millis kLookRetry{1'000};
constexpr Millis kStartRetry{10'000};

bool Overdue(const Engine& e) { return e.now() > OverdueAt(e); }

// Without its only cluster manager the cluster takes nothing back, and no end is reached: it is
// tried for as long as it takes.
bool MustStart(const Engine& e, int i) {
  return !e.IsCompanion(i) && TakesClusterDown(e.plan(), i) &&
         e.r().after_restore != Phase::kPaused;
}

// Its volume may be half set aside, or not at all: the old image may not open it, and the new one
// may not find all of it.
bool IsHalfway(const MemberState& m) { return m.node.volume_changed() && m.aside.empty(); }

// What that has opened nothing older may open: no later look changes it.
bool IsSureOfNewImage(const MemberState& m) { return m.node.new_image() == NewImage::kYes; }

bool RunsAgain(const MemberState& m) { return m.restoring.awaited || !m.node.stopped(); }

bool IsOfFile(const Verb& verb) {
  return std::holds_alternative<RestoreFile>(verb) || std::holds_alternative<SetImage>(verb);
}

// It needs the old image, and its file may name the new one.
bool OwesFile(const Engine& e, const MemberState& m) {
  if (e.plan().request.repair) return false;
  if (HasNewerData(m)) return m.node.file_uncertain() && m.attempts < kMaxAttempts;
  return e.plan().ChangesImages() && RunsAgain(m) && !m.NewImageRan() &&
         (m.node.file_uncertain() || !m.set_image.empty()) && m.attempts < kMaxAttempts;
}

// Whichever image may run on the volume is what the file has to name, but for other members that
// run the new one by the same file: then it stays as it is.
void OrderFile(Engine& e, int i) {
  const MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  if (!m.set_image.empty() && !m.NewImageRan()) {
    e.Order(i, "restore-file", RestoreFile{m.set_image}, kStartLimit);
    return;
  }
  const SetImage set =
      NeedsTargetImage(m)
          ? SetImage{planned.service, planned.to_image, planned.from_image, planned.along}
          : SetImage{planned.service, planned.from_image, planned.to_image, {}, true};
  e.Order(i, "settle-file", set, kStartLimit);
}

void LeaveFile(Engine& e, int i, const std::string& why) {
  const PlannedMember& planned = e.planned(i);
  e.member(i).attempts = kMaxAttempts;
  const std::string text =
      planned.name + " on " + planned.host + ": its Compose file could not be restored: " + why +
      "; set its image to " + planned.from_image + " before its container is recreated";
  e.r().outcome.push_back(text);
  e.Say("member.file_left", text, i);
}

// An image of the same version leaves nothing that the old one cannot read.
bool MayReturnToOldImage(const Engine& e, int i) {
  return !e.plan().ChangesVersion() && e.r().after_restore != Phase::kPaused &&
         e.planned(i).from_image != e.planned(i).to_image && e.member(i).NewImageRan();
}

// It does if the new container is down, and the files name the old image or can be made to.
bool ReturnsToOldImage(Engine& e, int i, const ContainerSeen& seen) {
  MemberState& m = e.member(i);
  const bool named =
      e.plan().EditsFiles() ? m.failure.has_value() : seen.file_image == e.planned(i).from_image;
  if (!MayReturnToOldImage(e, i) || !named || (seen.container && !IsDown(*seen.container))) {
    return false;
  }
  m.node.DataFitsOldImage();
  m.node.Recreated();  // its previous container is gone
  return true;
}

// The next order on the way up.
void OrderStart(Engine& e, int i) {
  MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  const Kept kept = KeptOf(e, i, m.NewImageRan());
  // Before the old image starts, the host says that the new one never ran: memory may be a copy's.
  const bool looks_again = m.attempts > 0 && !m.restoring.examined;
  const bool may_return = MayReturnToOldImage(e, i) && !m.restoring.examined;
  if (m.NewImageRan() ? m.node.new_image() != NewImage::kYes || looks_again || may_return
                      : !m.restoring.examined) {
    InspectNode(e, i);
    return;
  }
  if (InspectAllNodes(e) == Flow::kWait) return;
  if (m.node.CanStartFormer()) {
    GiveUpCopies(e, i);
    e.Order(i, "start-former", UpService{planned.service, false, kept, false, m.node.former()},
            kStartLimit);
  } else if (m.node.file_uncertain() || (!m.set_image.empty() && !m.NewImageRan())) {
    OrderFile(e, i);
  } else {
    if (!m.NewImageRan()) GiveUpCopies(e, i);
    e.Order(i, "start-again", UpService{planned.service, false, kept}, kStartLimit);
  }
}

std::string WhyOverdue(Engine& e, int i) {
  if (e.Lost(e.planned(i).host)) return "its agent is not connected";
  if (WaitsFor(e.member(i).wait, WaitKind::kEngine)) return "its Docker Engine does not answer";
  return "its agent did not answer in time";
}

// Its agent or its Docker Engine does not answer in time.
void LeaveBusy(Engine& e, int i) {
  const std::string why = WhyOverdue(e, i);
  const auto& all = e.r().outstanding;
  const bool of_file = std::any_of(all.begin(), all.end(), [i](const Outstanding& o) {
    const auto* start = std::get_if<StartOperation>(&o.action);
    return o.member == i && start != nullptr && IsOfFile(start->order.verb);
  });
  if (!of_file || !RunsAgain(e.member(i))) return GiveUpOn(e, i, "was left as it is: " + why);
  e.Drop(i);
  LeaveFile(e, i, why);
}

void OnStarted(Engine& e, int i, const UpService& up, const OperationEnd& end) {
  MemberState& m = e.member(i);
  m.container = end.container_id;
  SayFollowed(e, i, end);
  // Ordered before RESTORING, of the new image, where the old one may start all the same.
  const PlannedMember& planned = e.planned(i);
  const bool of_new_image =
      planned.to_image != planned.from_image && up.kept.image == planned.to_image;
  if (of_new_image && !m.NewImageRan()) {
    m.node.Recreated();
    return;
  }
  if (!up.former.empty() && !end.container_id.empty() && end.container_id != up.former) {
    // That one is gone, or its agent does not know this order: its host says what runs now.
    m.node.FormerLost();
    m.restoring.examined = false;
    return;
  }
  m.node.StartConfirmed();
  if (e.plan().request.repair && !up.former.empty()) {  // it was not in the cluster before either
    m.restoring.fate = planned.name + " was started again as it was";
    return;
  }
  m.restoring.awaited = true;
}

// Compose would make the new container of the image that the others run.
void OnFileLeft(Engine& e, int i, const OperationEnd& end) {
  NoteLeftFile(e, i, end);
  if (end.left_for.empty() || RunsAgain(e.member(i)) || MustStart(e, i)) return;
  // The return to the old image is impossible, so the new one gets another try.
  MemberState& m = e.member(i);
  if (!e.plan().ChangesVersion() && m.failure && m.node.renewed()) return m.node.NewImageSeen();
  GiveUpOn(e, i,
           "was left stopped: its previous container is gone, and its file names the new image, "
           "which other nodes run");
}

void OnRestoringDone(Engine& e, int i, const OperationOrder& order, const OperationEnd& end) {
  MemberState& m = e.member(i);
  m.attempts = 0;
  if (e.IsCompanion(i)) {
    if (std::holds_alternative<UpService>(order.verb)) OnCompanionStarted(e, i);
    return;
  }
  if (std::holds_alternative<StopService>(order.verb)) m.node.FormerIdentified(end.container_id);
  if (std::holds_alternative<SetAsideVolume>(order.verb) ||
      std::holds_alternative<RestoreVolume>(order.verb)) {
    OnVolumeChanged(e, i, end);
    // It has yet to name the image that fits this data.
    if (e.plan().EditsFiles()) m.node.FileMayHaveChanged();
  }
  if (const auto* set = std::get_if<SetImage>(&order.verb)) {
    if (set->image == e.planned(i).to_image) return OnImageSet(e, i, order.id, end);
  }
  if (IsOfFile(order.verb)) {
    m.node.FileWritten();
    m.set_image = OperationId();
    OnFileLeft(e, i, end);
  }
  if (const auto* up = std::get_if<UpService>(&order.verb)) OnStarted(e, i, *up, end);
}

// True where `verb` was of a file and there is another way with it, or the member runs without.
bool GoesOnWithFile(Engine& e, int i, const Verb& verb, const OperationEnd& end) {
  MemberState& m = e.member(i);
  if (!IsOfFile(verb)) return false;
  const bool changed = end.error == OperationErrorCode::kFileChanged;
  if (changed && std::holds_alternative<RestoreFile>(verb)) {
    // Somebody has edited the rest of it: the image alone is put back.
    m.set_image = OperationId();
    m.node.FileMayHaveChanged();
    return true;
  }
  if (!OwesFile(e, m)) return false;
  if (changed || m.attempts + 1 >= kMaxAttempts) {
    LeaveFile(e, i, end.message);
  } else {
    ++m.attempts;
    e.RetryLater(i, kRetryDelay);
  }
  return true;
}

// The container from before does not start: then a new one of the old image.
bool GivesUpFormer(Engine& e, int i, const Verb& verb, const OperationEnd& end) {
  MemberState& m = e.member(i);
  const auto* up = std::get_if<UpService>(&verb);
  if (up == nullptr || up->former.empty() || end.error == OperationErrorCode::kEngineDown) {
    return false;
  }
  if (e.plan().request.KeepsContainers()) return false;
  const bool gone = end.error == OperationErrorCode::kInvalidProject ||
                    end.error == OperationErrorCode::kUnknownService;
  if (!gone && (MustStart(e, i) || m.attempts + 1 < kMaxAttempts)) return false;
  e.Say("member.former_lost",
        e.planned(i).name + ": its previous container does not start: " + end.message, i);
  m.node.FormerLost();
  m.attempts = 0;
  return true;
}

}  // namespace

bool AnyAwaited(const Engine& e) {
  return std::any_of(e.r().members.begin(), e.r().members.end(),
                     [](const MemberState& m) { return m.restoring.awaited; });
}

bool StartsAgain(const Engine& e, const MemberState& m) {
  if (!m.node.stopped() || m.restoring.awaited || !m.restoring.fate.empty()) return false;
  if ((m.failure && m.failure->other_data) || HasNewerData(m)) return false;
  // A refusal changes nothing, also if an adoption has found the node down.
  if (e.r().refused != Refused::kNone && !WasStoppedOnce(m)) return false;
  if (MixesVersions(e)) return false;
  if (e.plan().request.repair || (e.plan().undo && !m.NewImageRan())) return StartsAsFound(e, m);
  if (e.r().after_restore != Phase::kPaused) return true;
  if (m.step == MemberStep::kHeld) return false;
  if (!e.plan().ChangesImages()) return !m.node.renewed();
  return m.node.new_image() != NewImage::kYes;
}

void GiveUpOn(Engine& e, int i, const std::string& why) {
  e.Drop(i);
  e.member(i).restoring.awaited = false;
  e.member(i).restoring.fate = e.planned(i).name + " on " + e.planned(i).host + " " + why;
  e.Say("member.left_stopped", e.member(i).restoring.fate, i);
}

void StartOnceMore(Engine& e) {
  for (int i = 0; i < e.members(); ++i) {
    if (!MustStart(e, i) || !e.member(i).restoring.awaited || !Overdue(e)) continue;
    e.member(i).restoring.awaited = false;
    e.r().restoring.restore_since = e.now();
  }
}

void RetryStartsOnHost(Engine& e, const std::string& host) {
  const auto observes = [](const Outstanding& o) {
    return std::holds_alternative<ObserveWorld>(o.action);
  };
  if (e.r().phase != Phase::kRestoring || e.r().restoring.looked || Overdue(e) ||
      std::ranges::any_of(e.r().outstanding, observes)) {
    return;
  }
  for (int i = 0; i < e.members(); ++i) {
    MemberState& m = e.member(i);
    if (e.planned(i).host != host || !m.node.stopped() || m.restoring.fate.empty()) continue;
    m.restoring = {};
    m.attempts = 0;
    // An operation that was given up may have reached the agent.
    if (e.plan().EditsFiles()) m.node.FileMayHaveChanged();
  }
}

bool AdvanceStart(Engine& e, int i) {
  if (e.Busy(i)) {
    if (e.now() <= OverdueAt(e, i) || MustStart(e, i)) return true;
    LeaveBusy(e, i);
  }
  if (e.IsCompanion(i)) return AdvanceCompanionStart(e, i);
  if (OwesFile(e, e.member(i))) {
    OrderFile(e, i);
    return true;
  }
  if (!StartsAgain(e, e.member(i))) return false;
  if (IsHalfway(e.member(i))) {
    // The other nodes serve, so this one can start once its data is moved, and recover from them.
    if (!e.plan().StopsAll() && e.member(i).attempts++ == 0) {
      OrderVolume(e, i);
      return true;
    }
    GiveUpOn(e, i,
             "was left as it is: its data may be partly moved to .drover-kept; " +
                 printed::RollbackOf(e.plan().undo->rollout) + " continues from there");
    return false;
  }
  if (MayBeHalfRestored(e.member(i)) && e.plan().ChangesVersion()) {
    GiveUpOn(
        e, i,
        "was left stopped: its data may be partly restored; see docs/how-to/manual-recovery.md");
    return false;
  }
  OrderStart(e, i);
  return true;
}

void OnRestoringOperationEnded(Engine& e, int i, const Outstanding& action,
                               const OperationEnd& end) {
  MemberState& m = e.member(i);
  const OperationOrder& order = std::get<StartOperation>(action.action).order;
  if (end.state == OperationState::kSucceeded) return OnRestoringDone(e, i, order, end);
  NoteUnmovedData(e, i, end);
  if (StillRuns(e, i, order.verb, end) || end.state == OperationState::kInterrupted) return;
  if (RunsAsBefore(e, i, end) || GoesOnWithFile(e, i, order.verb, end)) return;
  const bool starts = e.IsCompanion(i) ? e.r().after_restore != Phase::kPaused : StartsAgain(e, m);
  if (!starts || GivesUpFormer(e, i, order.verb, end)) return;
  if (end.error == OperationErrorCode::kEngineDown) {
    return RetryWhileEngineIsDown(e, i, end.message, OverdueAt(e));
  }
  // Files that another tool owns may be reverted at any time.
  const bool hopeless =
      end.error == OperationErrorCode::kNewerData ||
      (end.error == OperationErrorCode::kFileChanged && !e.plan().request.from_files);
  const bool again = !hopeless && MustStart(e, i);
  if (!again && (hopeless || ++m.attempts >= kMaxAttempts)) {
    return GiveUpOn(e, i, "could not be started: " + end.message);
  }
  if (again) {
    if (IsSureOfNewImage(m)) ++m.attempts;
    m.restoring.examined = false;  // its host is asked before the next try
    const std::string way_out = end.error == OperationErrorCode::kInvalidProject
                                    ? ". To give up: " + printed::Close(e.r().id.str())
                                    : "";
    e.WaitFor(i, e.planned(i).name + " could not be started: " + end.message + way_out,
              std::nullopt, {WaitKind::kContainerStarts, order.host});
  }
  e.RetryLater(i, again ? kStartRetry : kRetryDelay);
}

void OnRestoringNodes(Engine& e, const NodesSeen& seen) {
  if (!seen.error.empty()) {
    e.WaitFor(kOwnSlot, "the cluster: " + seen.error, OverdueAt(e), {WaitKind::kCluster});
    e.RetryLater(kOwnSlot, kLookRetry);
  }
  for (int i = 0; i < e.members(); ++i) {
    MemberState& m = e.member(i);
    const PlannedMember& planned = e.planned(i);
    if (!m.restoring.awaited) continue;
    if (const NodeView* node = NodeOf(e, i, seen.nodes)) {
      m.restoring.awaited = false;
      m.node.FoundRunning();
      m.version = node->version;
      EndDowntime(e, i);
      m.restoring.fate = planned.name + " was started again and runs " + node->version;
      if (e.plan().ChangesImages() && !m.NewImageRan()) {
        m.restoring.fate += m.return_step == ReturnStep::kRestored || e.plan().undo
                                ? " with all its data"
                            : e.plan().ChangesVersion() ? ": the new image never ran on its volume"
                                                        : " with its previous image";
      }
      e.Say("member.restarted", m.restoring.fate, i);
    } else if (Overdue(e) && !MustStart(e, i)) {
      GiveUpOn(
          e, i,
          "was started again and did not join within " + FormatDuration(e.rules().join_timeout));
    } else if (seen.error.empty() && !m.join_fault.empty() && !MustStart(e, i) &&
               m.cells[static_cast<size_t>(Cell::kUp)].started_at < e.now() - kUsualBoot) {
      GiveUpOn(e, i, "runs, but does not join: " + m.join_fault);
    } else if (!e.Busy(i)) {
      ReadLastReport(e, i, "container");
    }
  }
  if (AnyAwaited(e) && !e.Busy(kOwnSlot)) e.RetryLater(kOwnSlot, kLookRetry);
}

void OnRestoringContainer(Engine& e, int i, const ContainerSeen& seen) {
  MemberState& m = e.member(i);
  if (!m.restoring.awaited) {              // the look before a start
    NoteClosedNode(e, i, seen.container);  // a closed cluster may never answer the final check
    if (OnOtherNodeInspected(e, i, seen)) return;
    if (seen.engine_down) return RetryWhileEngineIsDown(e, i, seen.error, OverdueAt(e));
    if (WaitsFor(m.wait, WaitKind::kEngine)) m.wait.reset();
    if (seen.connected) {
      m.restoring.examined = true;
      if (ReturnsToOldImage(e, i, seen)) return;
      if (!IsSureOfNewImage(m)) {
        DecideWhetherItRan(e, i, seen.container);
        AskClusterAboutLostHosts(e, i);
        return NoteFormer(e, i, seen.container);
      }
      // Compose could not start it: its container may run all the same.
      if (MustStart(e, i) && seen.container && seen.container->state == "running") {
        m.container = seen.container->id;
        m.attempts = 0;
        m.restoring.awaited = true;
      }
      return;
    }
    // Waits for the agent, then for the limit of RESTORING; the old image is out of question.
    if (++m.attempts < kMaxAttempts || e.r().after_restore != Phase::kPaused) {
      return e.RetryLater(i, kRetryDelay);
    }
    if (!m.NewImageRan()) return GiveUpOn(e, i, "was left as it is: " + NotInspected(seen));
    m.node.StartConfirmed();
    return;
  }
  if (e.plan().OfService()) return OnServingAgain(e, i, seen);
  if (!seen.connected || !seen.container || seen.container->id != m.container) return;
  const health::NodeHealth health = HealthOf(seen.container, e.now());
  m.join_fault = seen.container->run.value_or(health::NodeRun()).join_fault;
  if (m.container.empty() || !health.needs_start || seen.container->state == "created") return;
  GiveUpOn(e, i, "was started again and " + health.Text());
}

}  // namespace drover::rollout
