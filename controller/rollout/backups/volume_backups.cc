#include "controller/rollout/backups/volume_backups.h"

#include <algorithm>
#include <utility>

#include "common/base/time_name.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

void NodeBackup::Taken(std::string path, std::optional<Time> begun) {
  cold_copy_ = std::move(path);
  copied_at_ = begun;
}

BackupSet VolumeBackups::Current(std::span<const MemberState> nodes) const {
  BackupSet set{copies_, {}, taken_at(), operations_};
  for (const MemberState& node : nodes) set.paths.push_back(node.backup.path());
  return set;
}

UsableBackups VolumeBackups::ForRollback(std::span<const MemberState> nodes) const {
  if (links_.stage == LinkedBackups::Stage::kTaken) return {links_.set, true, true};
  const std::optional<BackupSet>& restored = offline_backups_.restored;
  const bool is_complete = std::ranges::all_of(nodes, &NodeBackup::taken, &MemberState::backup);
  if (!restored || is_complete || std::ranges::none_of(nodes, &MemberState::NewImageRan))
    return {Current(nodes), outdated(), links_.stage == LinkedBackups::Stage::kChosen};
  UsableBackups usable{*restored, true};
  usable.paths.resize(nodes.size());
  return usable;
}

// Each stop has its own name, because an agent answers with the backup that it has of that name.
// That may be one which this controller knows nothing of.
const std::string& VolumeBackups::Requested(const RolloutId& rollout, Time now) {
  if (copies_.empty()) {
    copies_ = "drover-" + rollout.str() + "-" + NameByTime(now);
    offline_backups_.copies_taken_at = now;
  }
  return copies_;
}

void VolumeBackups::Discarded(std::span<MemberState> nodes) {
  for (MemberState& node : nodes) node.backup = {};
  copies_.clear();
  offline_backups_.copies_outdated = false;
}

void VolumeBackups::Restored(std::span<const MemberState> nodes) {
  offline_backups_.restored = Current(nodes);
}

void VolumeBackups::ChosenForRollback(std::span<MemberState> nodes) {
  const UsableBackups usable = ForRollback(nodes);
  for (size_t i = 0; i < nodes.size(); ++i) nodes[i].backup.Taken(usable.paths[i]);
  copies_ = usable.name;
  operations_ = usable.operations;
  offline_backups_.copies_taken_at = usable.taken_at;
  offline_backups_.copies_outdated = usable.outdated;
  offline_backups_.restored.reset();
  if (usable.linked) links_ = {.stage = LinkedBackups::Stage::kChosen};
}

void VolumeBackups::CountedBeforeStop(std::optional<OperationCounts> counts) {
  offline_backups_.operations_provisional = true;
  if (counts) operations_ = std::move(counts);
}

bool VolumeBackups::CountClosed() {
  return std::exchange(offline_backups_.operations_provisional, false);
}

void VolumeBackups::Counted(OperationCounts counts) { operations_ = std::move(counts); }

}  // namespace drover::rollout
