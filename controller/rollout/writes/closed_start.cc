#include "controller/rollout/writes/closed_start.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "common/base/words.h"
#include "controller/rollout/control.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/phases/cleanup.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

// The restore of the snapshot, the start of the indexes that the backups of running nodes lack, or
// the removal of ISM policies that would delete their indexes again.
bool NeedsWorkBeforeOpening(const Undo& undo) {
  return undo.tier == 3 || undo.IsLinked() || !undo.present_indexes.empty();
}

// Null if its host has not said.
const std::optional<ContainerView>* SeenContainer(const PlannedMember& node, const World& world) {
  const ServiceView* service = InspectedService(node, world);
  return service != nullptr ? &service->container : ReportOf(world, node);
}

// Without a container, nothing shows what has run.
bool WasOpenedByOthers(const PlannedMember& node, const MemberState& state, const World& world) {
  const std::optional<ContainerView>* container = SeenContainer(node, world);
  if (container == nullptr || (!state.closed && state.aside.empty())) return false;
  if (!*container) return state.closed;
  return !(*container)->closed && (*container)->started_at > state.operated_at.value_or(Time{});
}

// A copy that does not reach its end attaches no ISM policy, so the snapshot's are due.
void OwePoliciesOfSnapshot(Engine& e) {
  if (e.plan().undo->tier == 3) e.r().finishing.metadata_restored = false;
}

void NoteOpening(Engine& e, int slot, const std::string& text) {
  if (e.r().writes.AwaitsClosedCopy()) OwePoliciesOfSnapshot(e);
  e.r().writes.OpenedByOthers();
  e.Say("rollback.opened", text, slot);
}

void RequestCopy(Engine& e, CopyStage stage) {
  if (AwaitAllAgents(e) == Flow::kWait) return;
  e.r().progress_at.reset();
  if (e.r().attempts == 0 && MarksOfBackup(e.r()).is_read) {
    e.Say("writes.copying", stage == CopyStage::kClosed
                                ? "Copying the writes since the backup, while clients are kept out"
                                : "Copying the writes since the backup, while search is up");
  }
  e.WaitFor(kOwnSlot, "the newer version to start on the retained data",
            e.now() + kLongestNodeStart, {WaitKind::kCopy});
  e.Do(kOwnSlot, "copy-writes", CopyWrites{stage});
}

Flow OpenNodes(Engine& e) {
  std::vector<int> closed = e.Batch();
  std::erase_if(closed, [&e](int i) { return !e.member(i).closed; });
  if (closed.empty()) return Flow::kProceed;
  if (AwaitAllAgents(e) == Flow::kWait) return Flow::kWait;
  e.r().progress_at.reset();
  e.Say("rollback.opening",
        std::string(closed.size() == 1 ? "Restarting the node" : "Restarting the nodes") +
            ", open to clients");
  for (const int i : closed) {
    e.EndCell(i, Cell::kRecover);
    e.EnterStep(i, MemberStep::kStop);
  }
  return Flow::kWait;
}

// What the copy has not reached is unknown, so the size is that of all writes.
Loss LossByError(const Engine& e, const CopyEnded& ended) {
  Loss loss{.object = "", .reason = ended.error, .can_retry = true};
  if (!e.r().inventory || !ended.copy.losses.empty()) return loss;
  if (const auto count = OperationsToCopy(*e.plan().undo, e.r().inventory->marks); count > 0)
    loss.object = Count(*count, "operation") + " since the backup";
  return loss;
}

// That is no loss: a resume repeats the copy once it has started the nodes.
void PauseForSilentCluster(Engine& e) {
  e.r().writes.CloseNodes(/*copies=*/true);
  e.r().resume_phase = Phase::kRolling;
  Pause(e, "the cluster has stopped answering during the copy of the writes");
}

void RecordCopy(Engine& e, const CopyEnded& ended) {
  RetainedWrites& writes = e.r().writes;
  if (ended.is_down && writes.AwaitsClosedCopy()) return PauseForSilentCluster(e);
  CopyResult copy = ended.copy;
  if (!ended.error.empty()) copy.losses.insert(copy.losses.begin(), LossByError(e, ended));
  if (writes.AwaitsClosedCopy() && !copy.losses.empty()) {
    if (e.plan().undo->goal == WritesGoal::kKeepAll) {
      writes.CopyFailed(std::move(copy));
      e.r().resume_phase = Phase::kRolling;
      return Pause(e, "it cannot keep every write since the backup");
    }
    if (!ended.error.empty()) OwePoliciesOfSnapshot(e);
  }
  writes.CopyEnded(copy);
  e.Say("writes.copied", DescribeCopy(writes), kOwnSlot,
        {{"complete", copy.losses.empty() ? "true" : "false"},
         {"copied", std::to_string(copy.copied)},
         {"deleted", std::to_string(copy.deleted)}});
}

// The backup has those of the upgrade, and no transient ones. They do not keep the copy waiting.
bool PutsSettingsOfOwner(Engine& e) {
  const std::optional<Action> request = e.r().cleanup.NextRequest();
  return request && std::holds_alternative<PutSettings>(*request) &&
         e.r().attempts < kMaxAttempts && RequestCleanup(e);
}

}  // namespace

void NoteOpenedNodes(Engine& e, const World& world) {
  for (int i = 0; i < e.members(); ++i) {
    if (!WasOpenedByOthers(e.planned(i), e.member(i), world)) continue;
    e.member(i).closed = false;
    if (!StartsClosed(e.r()) || e.r().writes.was_opened()) continue;
    NoteOpening(e, i,
                e.planned(i).name + (SeenContainer(e.planned(i), world)->has_value()
                                         ? " was opened to clients by somebody else"
                                         : " has no container, so clients may have reached it"));
  }
}

bool NoteClosedNode(Engine& e, int i, const std::optional<ContainerView>& container) {
  if (!e.plan().undo || !container || !container->closed ||
      container->started_at < e.r().started_at)
    return false;
  e.member(i).closed = true;
  return true;
}

bool PausesForClosedNodes(Engine& e, const World& world) {
  const bool aborts = e.r().after_restore == Phase::kAborted;
  if (!e.plan().undo || !(aborts || IsPausing(e.r()))) return false;
  std::vector<int> closed;
  for (int i = 0; i < e.members(); ++i) {
    const std::optional<ContainerView>* seen = SeenContainer(e.planned(i), world);
    if (seen != nullptr && NoteClosedNode(e, i, *seen)) closed.push_back(i);
  }
  if (closed.empty() || !aborts) return false;
  e.r().resume_phase = Phase::kRolling;
  Pause(e, "it is not aborted, because another controller has continued it, and has closed " +
               NamesOf(e, closed));
  return true;
}

const PlannedMember* FindLostMember(const Engine& e) {
  const auto lost = std::ranges::find_if(
      e.plan().members, [&e](const PlannedMember& one) { return e.Lost(one.host); });
  return lost == e.plan().members.end() ? nullptr : &*lost;
}

Flow AwaitAllAgents(Engine& e) {
  const PlannedMember* lost = FindLostMember(e);
  if (lost == nullptr) return Flow::kProceed;
  if (e.Stalled("agents", e.rules().join_timeout)) {
    if (e.r().phase != Phase::kRestoring) e.r().resume_phase = e.r().phase;
    Pause(e, "the agent of " + lost->host + " is not connected");
    return Flow::kWait;
  }
  e.WaitFor(kOwnSlot, "the agent of " + lost->host + ", which is not connected",
            e.r().progress_at.value_or(e.now()) + e.rules().join_timeout,
            {WaitKind::kAgentConnects, lost->host});
  e.RetryLater(kOwnSlot, kAskRetry);
  return Flow::kWait;
}

bool PlansClosedStart(const Plan& plan) {
  return plan.undo && !plan.Reverts() &&
         (NeedsWorkBeforeOpening(*plan.undo) || plan.undo->CopiesWrites()) &&
         !plan.request.Waives(kClosedStartCheck);
}

bool StartsClosed(const Rollout& rollout) {
  return rollout.writes.KeepsNodesClosed() && !rollout.plan->request.Waives(kClosedStartCheck);
}

SettingTexts BootstrapSettings(const Engine& e, int i) {
  if (e.plan().undo->tier != 3 || !MayBeManager(e.planned(i))) return {};
  std::vector<std::string> managers;
  for (int one = 0; one < e.members(); ++one) {
    if (MayBeManager(e.planned(one)) && !e.member(one).skipped)
      managers.push_back(e.planned(one).name);
  }
  const bool is_old = ParseVersion(e.plan().Target()) < Version{2, 0, 0};
  // Without its own name, a node would get that of its new container.
  return {{is_old ? "cluster.initial_master_nodes" : "cluster.initial_cluster_manager_nodes",
           Joined(managers, ",")},
          {"node.name", e.planned(i).name}};
}

bool IsClosed(const Rollout& rollout) {
  const Plan& plan = *rollout.plan;
  if (!plan.Reverts()) return std::ranges::any_of(rollout.members, &MemberState::closed);
  // It loses nothing only if its rollback has opened no node.
  return plan.StopsAll() && !plan.undo->lossy &&
         std::ranges::none_of(rollout.members,
                              [](const MemberState& one) { return one.node.renewed(); });
}

bool MayHaveServed(const Rollout& rollback, const World& world) {
  if (rollback.writes.was_opened()) return true;
  for (size_t i = 0; i < rollback.members.size(); ++i) {
    const MemberState& state = rollback.members[i];
    const PlannedMember& node = rollback.plan->members[i];
    if (SeenContainer(node, world) == nullptr || WasOpenedByOthers(node, state, world) ||
        (state.node.renewed() && !state.closed))
      return true;
  }
  return false;
}

std::string DescribeClosing(const Rollout& rollout) {
  if (!IsClosed(rollout)) return "";
  if (rollout.plan->Reverts())
    return "search is down: the nodes are stopped or closed to clients until the revert starts "
           "them";
  if (!rollout.plan->undo)
    return "search is down: the nodes are closed to clients until their repositories are read-only";
  return "search is down: the nodes are closed to clients until the rollback has given them their "
         "data";
}

bool OwesOpeningOrCopy(const Rollout& rollout) {
  return IsClosed(rollout) || (rollout.writes.AreOwed() && NewImageRan(rollout));
}

void DecideClosing(Engine& e, const World& world, bool replaces) {
  if (!e.plan().undo || e.plan().Reverts()) return;
  const Undo& undo = *e.plan().undo;
  NoteOpenedNodes(e, world);
  if (!replaces) return;
  const bool copies =
      undo.CopiesWrites() || (undo.KeepsWrites() && MayHaveWrites(e.plan(), e.r().members, world));
  if (copies || NeedsWorkBeforeOpening(undo)) e.r().writes.CloseNodes(copies);
}

void PrepareCopy(Engine& e) {
  const auto has_started = [&e](int i) { return e.member(i).step >= MemberStep::kJoined; };
  if (e.r().writes.AwaitsClosedCopy() && std::ranges::all_of(e.Batch(), has_started))
    e.Perform(CopyWrites{CopyStage::kPrepare});
}

Flow AdvanceClosedStart(Engine& e) {
  if (!e.r().writes.KeepsNodesClosed()) return OpenNodes(e);
  if (RestoresMetadata(e)) return Flow::kWait;
  if (!e.r().writes.AwaitsClosedCopy()) {
    e.Do(kOwnSlot, "before-opening", ObserveWorld::ForInventory());
  } else if (!PutsSettingsOfOwner(e)) {
    RequestCopy(e, CopyStage::kClosed);
  }
  return Flow::kWait;
}

void OnSettingsPutBeforeCopy(Engine& e, const std::string& error) {
  e.r().attempts = error.empty() ? 0 : e.r().attempts + 1;
  if (error.empty()) return;
  NoteLostAnswer(e);
  e.RetryLater(kOwnSlot, kRetryDelay);
}

bool OnObservedBeforeOpening(Engine& e, const World& world) {
  const auto is_filled = [&e](int i) { return e.member(i).step == MemberStep::kThaw; };
  RetainedWrites& writes = e.r().writes;
  if (!writes.KeepsNodesClosed() || !std::ranges::all_of(e.Batch(), is_filled)) return false;
  // Release 0.2.0 has asked for it with a part of the copy left.
  if (writes.AwaitsClosedCopy()) return true;
  if (!world.cluster_error.empty() && writes.CanKeepMore() && !writes.was_opened()) {
    PauseForSilentCluster(e);
    return true;
  }
  NoteOpenedNodes(e, world);
  writes.OpenNodes(world.contents.marks);
  return true;
}

Flow AdvanceMerge(Engine& e) {
  if (!e.r().writes.AreOwed()) return Flow::kProceed;
  RequestCopy(e, CopyStage::kOpen);
  return Flow::kWait;
}

void OnCopyProgressed(Engine& e, const CopyProgressed& progress) {
  if (e.Find(progress.id) == nullptr) return;
  e.WaitFor(kOwnSlot,
            "the copy of the writes: " + std::to_string(progress.done) + " of " +
                std::to_string(progress.total) + " documents",
            e.now() + kLongestCopyStall, {WaitKind::kCopy});
}

void OnCopyEnded(Engine& e, const CopyEnded& ended) {
  if (!e.Take(ended.id)) return;
  // A rollback that has skipped all its nodes finishes without having opened them. It cannot tell
  // whose data the open cluster has, so there the opening is an error of the merge.
  if (ended.is_open && e.r().phase != Phase::kFinishing) {
    e.r().writes.CopyFailed(ended.copy);
    return NoteOpening(e, kOwnSlot, "the cluster was opened to clients by somebody else");
  }
  if (ended.backup.is_read) return e.r().writes.BackupRead(ended.backup);
  // A lost agent has a timeout of its own.
  if (ended.may_pass && (FindLostMember(e) != nullptr || ++e.r().attempts < kMaxAttempts)) {
    if (IsNews(e, kOwnSlot, ended.error)) e.Say("cluster.error", ended.error);
    return e.RetryLater(kOwnSlot, kRetryDelay);
  }
  e.r().attempts = 0;
  e.r().wait.reset();
  RecordCopy(e, ended);
}

}  // namespace drover::rollout
