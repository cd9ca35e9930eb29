// What is done with the volume of a member that is down: a cold copy before a new image opens it,
// or the change that a rollback makes (opensearch.md M2 d, M3 step 5, M4).
#include "controller/rollout/node/volumes.h"

#include <algorithm>
#include <utility>

#include "common/base/words.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/full_restart/full_stop.h"
#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/returning/saving.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_plan.h"

namespace drover::rollout {
namespace {

constexpr Millis kCopyLimit{4 * 3600 * 1000};
constexpr Millis kCopiesLimit{60'000};
constexpr int kMostCopies = 5;

std::string SizeOf(uint64_t bytes) {
  constexpr uint64_t kKilo = 1024;
  return bytes < kKilo * kKilo ? std::to_string((bytes + kKilo - 1) / kKilo) + " KiB"
                               : std::to_string(bytes / kKilo / kKilo) + " MiB";
}

// The nodes that were checked before the wait for an agent may have run during it.
void CheckOtherBackupsAgain(Engine& e, int i) {
  for (const int other : e.Batch()) {
    MemberState& m = e.member(other);
    const bool awaits_start = other != i && m.step == MemberStep::kUp && !e.Busy(other);
    if (!awaits_start || !m.backup.taken() || m.backup.unchecked_since()) continue;
    const std::optional<Time>& stopped = m.cells[static_cast<size_t>(Cell::kStop)].ended_at;
    m.backup.Taken(m.backup.path(), std::max(stopped, e.r().backups.taken_at()));
  }
}

}  // namespace

void OrderVolume(Engine& e, int i) {
  const PlannedMember& planned = e.planned(i);
  const std::string aside = RetainedName(e.r().id);
  if (planned.volume == VolumeChange::kNone) {
    const std::string& name = e.r().backups.Requested(e.r().id, e.now());
    e.Order(i, "copy",
            CopyVolume{planned.service, planned.cold_copy, name, e.plan().request.repair},
            kCopyLimit);
    return;
  }
  e.member(i).node.VolumeChangeOrdered();
  if (planned.volume == VolumeChange::kRestore) {
    RestoreVolume restore{planned.service, planned.data_path, CopiesOf(e.plan()), aside};
    if (const auto& linked = e.plan().undo->expected.linked_shards; linked.contains(planned.name))
      restore.shards = SplitList(linked.at(planned.name), " ");
    e.Order(i, "restore", std::move(restore), kCopyLimit);
  } else {
    e.Order(i, "set-aside", SetAsideVolume{planned.service, planned.data_path, aside}, kCopyLimit);
  }
}

// Another node may have died since the gate: what this one holds may now be the last copy.
void AdvanceVolume(Engine& e, int i) {
  if (OwesReturnBackup(e, i) && !OwesCopy(e, i)) return OrderReturnBackup(e, i);
  const bool others_serve = e.planned(i).volume != VolumeChange::kNone &&
                            (!e.plan().StopsAll() || e.plan().request.repair);
  if (!others_serve) return OrderVolume(e, i);
  e.Do(i, "copies", ObserveWorld::ForGate());
}

void OnMemberObserved(Engine& e, int i, const World& world) {
  if (e.member(i).step != MemberStep::kCopy) return;
  const std::string missing =
      world.cluster_error.empty() ? ShardWithoutCopy(world.cluster) : world.cluster_error;
  if (missing.empty()) return OrderVolume(e, i);
  const std::string why = world.cluster_error.empty()
                              ? missing + " has no started copy on another node"
                              : "the cluster: " + missing;
  if (e.Expired(i, kCopiesLimit)) {
    return FailMember(e, i, "its volume was not emptied: " + why,
                      "it may hold the last copy; GET _cat/shards");
  }
  e.WaitFor(i, "a copy of each shard elsewhere before its volume is emptied: " + why,
            e.ProgressSince(i) + kCopiesLimit, {WaitKind::kShardCopies});
  e.RetryLater(i, kRetryDelay);
}

bool OwesCopy(const Engine& e, int i) {
  const MemberState& m = e.r().members[static_cast<size_t>(i)];
  if (e.planned(i).cold_copy.empty() || m.backup.taken()) return false;
  return !m.NewImageRan() && !MixesVersions(e);
}

void PassCopies(Engine& e, const std::vector<int>& batch) {
  for (int i : batch) {
    if (e.member(i).step == MemberStep::kCopy && !e.Busy(i)) e.EnterStep(i, StepAfterStop(e, i));
  }
}

void GiveUpCopies(Engine& e, int i) {
  e.member(i).return_backup.NodeMayHaveRun();
  if (e.plan().undo || e.r().backups.name().empty()) return;
  // A backup on demand is complete before its first start, and no later write outdates it.
  const auto was_started = [](const MemberState& m) {
    return m.node.restarted() && m.backup.taken();
  };
  if (std::ranges::any_of(e.r().members, was_started)) return;
  const bool all = e.plan().StopsAll();
  for (int k = 0; k < e.members(); ++k) {
    if (!all && k != i) continue;
    if (e.member(k).backup.taken()) {
      e.Say("member.copy_given_up",
            e.planned(i).name + " has run again: the volume backup " + e.member(k).backup.path() +
                " of " + e.planned(k).name + " is outdated",
            k);
    }
  }
  e.r().backups.Discarded(all ? std::span(e.r().members) : std::span(&e.member(i), 1));
}

void OnVolumeChanged(Engine& e, int i, const OperationEnd& end) {
  e.member(i).aside = end.aside;
  if (e.planned(i).volume == VolumeChange::kRestore && e.plan().StopsAll()) OweWhatCopiesHold(e);
  const bool restored = e.planned(i).volume == VolumeChange::kRestore;
  e.Say("member.volume",
        e.planned(i).name +
            (e.plan().Reverts() ? ": its data from before the rollback is back"
             : restored         ? ": its volume was restored from the backup " + end.copy
                                : std::string(": its volume starts empty")) +
            "; the replaced data is retained in " + end.aside + " on " + e.planned(i).host,
        i, {{"aside", end.aside}, {"bytes", std::to_string(end.bytes)}});
}

void OnCopied(Engine& e, int i, const OperationEnd& end) {
  e.member(i).backup.Taken(end.copy,
                           e.plan().StopsAll() ? std::optional(end.started_at) : std::nullopt);
  SayCopied(e, i, end);
}

void SayCopied(Engine& e, int i, const OperationEnd& end) {
  e.Say("member.copied",
        e.planned(i).name + ": volume backup, " + SizeOf(end.bytes) +
            (end.shared_bytes > 0 ? " (" + SizeOf(end.shared_bytes) + " linked)" : "") + ", in " +
            end.copy + " on " + e.planned(i).host,
        i, {{"copy", end.copy}, {"bytes", std::to_string(end.bytes)}});
}

std::string BackupToCheckAtStart(const Engine& e, int i) {
  const Plan& plan = e.plan();
  if (!plan.StopsAll() || !plan.ChangesVersion() || plan.undo || plan.request.repair) return "";
  for (int other = 0; other < e.members(); ++other) {
    // A refusal would leave nodes of both versions.
    if (e.member(other).node.new_image() == NewImage::kYes) return "";
    if (other != i && MayBeManager(e.planned(other))) return "";
  }
  return e.member(i).backup.taken() ? e.r().backups.name() : "";
}

void LookSinceCopy(Engine& e, int i) { ReadLastReport(e, i, "since-copy"); }

// Its host may have started it after a reboot, or another controller may have put it back in
// service before this one took over: an agent answers a copy of before with its end of then. What
// clients wrote since is in no copy.
void OnSeenSinceCopy(Engine& e, int i, const ContainerSeen& seen) {
  const std::string& name = e.planned(i).name;
  if (!seen.connected)
    return AwaitAgent(e, i, "to see whether " + name + " has run since its backup");
  MemberState& m = e.member(i);
  const bool has_run = seen.container && seen.container->started_at > m.backup.unchecked_since();
  m.backup.Checked();
  NoteNewImage(e, i, seen.container);
  const bool was_awaited = WaitsFor(std::exchange(m.wait, {}), WaitKind::kAgentConnects);
  if (MixesVersions(e)) return;
  if (was_awaited) CheckOtherBackupsAgain(e, i);
  if (!has_run) return;
  if (++m.late_stops >= kMostCopies) {
    return FailMember(e, i, "was started by somebody else each time its volume had been copied",
                      "container " + seen.container->name + " was started at " +
                          FormatTime(seen.container->started_at));
  }
  e.Say("member.runs",
        name + " has run since its volume was copied; every node is stopped and backed up again",
        i);
  GiveUpCopies(e, i);
  for (int other : e.Batch()) {
    e.Drop(other);
    e.EnterStep(other, MemberStep::kPending);
  }
}

}  // namespace drover::rollout
