// What a rollout knows about the backups of its nodes' volumes. Each method that changes it is
// named after the event that justifies the change.
#ifndef DROVER_CONTROLLER_ROLLOUT_BACKUPS_VOLUME_BACKUPS_H_
#define DROVER_CONTROLLER_ROLLOUT_BACKUPS_VOLUME_BACKUPS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace drover::store {
template <typename Struct>
struct StoredFields;
}

namespace drover::rollout {

struct MemberState;

// Index → the operations that its primaries have had.
using OperationCounts = std::map<std::string, uint64_t>;

// One node's part of the VolumeBackups.
class NodeBackup {
 public:
  bool taken() const { return !cold_copy_.empty(); }
  const std::string& path() const { return cold_copy_; }  // on its host
  // When it was begun, until the host has said whether the node has run since.
  const std::optional<Time>& unchecked_since() const { return copied_at_; }

  // `begun` is set in a full-cluster restart, which checks each backup before the first start.
  void Taken(std::string path, std::optional<Time> begun = std::nullopt);
  void Checked() { copied_at_.reset(); }

  bool operator==(const NodeBackup&) const = default;

 private:
  friend struct store::StoredFields<NodeBackup>;

  std::string cold_copy_;
  std::optional<Time> copied_at_;
};

// The backups of one stop.
struct BackupSet {
  std::string name;
  std::vector<std::string> paths;  // by node; empty for a node without one
  std::optional<Time> taken_at;
  std::optional<OperationCounts> operations;  // a lower bound; clients have made any others since
};

struct UsableBackups : BackupSet {
  bool outdated = false;  // a node may have served since, without the rollout having started it
  bool linked = false;    // the nodes were running
};

// The backups that a rolling upgrade takes of its running nodes (linking.h).
struct LinkedBackups {
  // The numbers are stored. In kChosen, ChosenForRollback has given them to the nodes.
  enum class Stage : uint8_t { kNone, kLinking, kTaken, kSkipped, kChosen };

  Stage stage = Stage::kNone;
  BackupSet set = {};
  std::map<std::string, std::string> routing =
      {};  // in kLinking: index UUID → IndexRouting::checksum
  int attempts = 0;
  std::string error = {};  // of the last one
  Time ended_at{};
};

// The part of VolumeBackups that has a stored message of its own.
struct OfflineBackupState {
  std::optional<Time> copies_taken_at;
  bool copies_outdated = false;
  // The count is from shortly before the stop, and may be replaced by the exact one.
  bool operations_provisional = false;
  std::optional<uint64_t> operations_lost;
  std::optional<BackupSet> restored;  // by the last return; they stay on the hosts
};

class VolumeBackups {
 public:
  // Empty unless a backup was requested since a node last served.
  const std::string& name() const { return copies_; }
  const std::optional<Time>& taken_at() const { return offline_backups_.copies_taken_at; }
  bool outdated() const { return offline_backups_.copies_outdated; }
  // In a tier 3 rollback, those of the snapshot.
  const std::optional<OperationCounts>& operations() const { return operations_; }
  // In a rollback: those that the backups lack, counted right before the nodes stopped.
  const std::optional<uint64_t>& operations_lost() const {
    return offline_backups_.operations_lost;
  }
  LinkedBackups& links() { return links_; }
  const LinkedBackups& links() const { return links_; }
  // If the owner has started the new version after a return, these are the backups of that return.
  UsableBackups ForRollback(std::span<const MemberState> nodes) const;

  // Returns the name for the request.
  const std::string& Requested(const RolloutId& rollout, Time now);
  void NodeMayHaveRun() { offline_backups_.copies_outdated = true; }
  // These nodes start on the old version, so the next stop takes other backups.
  void Discarded(std::span<MemberState> nodes);
  void Restored(std::span<const MemberState> nodes);
  // Keeps only what ForRollback returns, so that nodes can then be added and removed.
  void ChosenForRollback(std::span<MemberState> nodes);

  // Without a count, an earlier one stays a lower bound.
  void CountedBeforeStop(std::optional<OperationCounts> counts);
  // The exact count is possible only once, in the nodes' first run. True if that was still open.
  bool CountClosed();
  void Counted(OperationCounts counts);
  void LossCounted(std::optional<uint64_t> lost) { offline_backups_.operations_lost = lost; }

 private:
  friend struct store::StoredFields<VolumeBackups>;

  BackupSet Current(std::span<const MemberState> nodes) const;

  std::string copies_;
  std::optional<OperationCounts> operations_;
  OfflineBackupState offline_backups_;
  LinkedBackups links_;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_BACKUPS_VOLUME_BACKUPS_H_
