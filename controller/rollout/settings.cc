// Promise 6: the cluster settings that a rollout changes, what they were, and whether they are
// back.
#include "controller/rollout/checks/allocation_filters.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/planning/snapshots/write_hold.h"
#include "controller/rollout/rolling/new_shards.h"

namespace drover::rollout {
namespace {

// The cluster manager gives up an update that it could not begin for this long
// (cluster_manager_timeout). Before that an agent may hold the request (tunnel::kMaxChunkAge).
constexpr Millis kPutLands = Millis(30'000) + Millis(10'000);

}  // namespace

void PutRecorded(Engine& e, const std::string& step, const Settings& wanted,
                 const SettingTexts& transient) {
  // Until then every change would be refused.
  if (e.r().clear_archived) {
    e.Do(kOwnSlot, "archived", ClearArchived{});
    return;
  }
  for (const auto& [name, value] : wanted) e.r().cleanup.Changes(name, value);
  e.Do(kOwnSlot, step, PutSettings{wanted, transient});
}

std::string RollingValue(const Engine& e, const std::string& name) {
  if (name == kAllocation) return "primaries";
  if (name == kIsmEnabled) return "false";  // in backups of release 0.1.0
  if (IsWriteHoldSetting(name)) return WriteHoldValue(name);
  return name == kRebalance ? "none" : std::to_string(e.rules().recovery_concurrency);
}

bool IsRollingValue(const Engine& e, const std::string& name,
                    const std::optional<std::string>& value) {
  if (name == kExcludedNodes) return value && IsRolloutExclusion(name, *value);
  return value == RollingValue(e, name) || (name == kAllocation && value == kOnlyNewPrimaries);
}

void ClaimRollingValues(Engine& e) {
  for (const RecordedSetting& setting : e.r().cleanup.settings()) {
    e.r().cleanup.Claims(setting.name, RollingValue(e, setting.name));
  }
}

void NoteLostAnswer(Engine& e) { e.r().settle_until = e.now() + kPutLands; }

void NoteFailedCleanup(Engine& e, const Action& call) {
  // A late start of the snapshot policies undoes nothing.
  if (!std::holds_alternative<StartPolicies>(call)) NoteLostAnswer(e);
}

void OwePoliciesOfLostAnswer(Engine& e) {
  const bool stops = e.r().phase == Phase::kSnapshotting || e.r().phase == Phase::kRolling;
  if (stops && e.r().attempts > 0) e.r().cleanup.StopsPolicies();
}

bool AwaitsLostAnswer(Engine& e) {
  const std::optional<Time> until = e.r().settle_until;
  if (!until || *until <= e.now()) return false;
  e.WaitFor(kOwnSlot, "an unanswered request to expire: it may still take effect", until,
            {WaitKind::kLateRequest});
  e.Do(kOwnSlot, "settle", SetTimer{*until});
  return true;
}

bool MarkLate(Engine& e, const ClusterObservation& cluster) {
  bool late = false;
  if (e.r().attempts < kMaxAttempts) ClaimNodeExclusion(e, cluster);
  for (const RecordedSetting& setting : e.r().cleanup.settings()) {
    const std::optional<std::string> value = ValueOf(cluster, setting.name);
    const bool is_ours = value == setting.ours || IsRollingValue(e, setting.name, value);
    if (!setting.ours || value == setting.before || !is_ours) continue;
    if (e.r().attempts >= kMaxAttempts) continue;
    e.r().cleanup.Changes(setting.name, value);
    late = true;
    e.Say("settings.late",
          setting.name + " is " + *value +
              " again, because an earlier request took effect late; restoring it again");
  }
  if (late) ++e.r().attempts;
  return late;
}

std::string ForeignSettings(const Engine& e, const ClusterObservation& cluster) {
  std::string names;
  for (const RecordedSetting& setting : e.r().cleanup.settings()) {
    if (ValueOf(cluster, setting.name) == setting.before) continue;
    names += (names.empty() ? "" : ", ") + setting.name;
  }
  return names;
}

}  // namespace drover::rollout
