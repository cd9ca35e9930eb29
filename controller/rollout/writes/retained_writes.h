// What has become of the writes since the backup, which a rollback has left in the retained data.
#ifndef DROVER_CONTROLLER_ROLLOUT_WRITES_RETAINED_WRITES_H_
#define DROVER_CONTROLLER_ROLLOUT_WRITES_RETAINED_WRITES_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/rollout/planning/inventory.h"
#include "controller/rollout/planning/unkept_writes.h"

namespace drover::store {
template <typename Struct>
struct StoredFields;
}  // namespace drover::store

namespace drover::rollout {

struct CopyResult {
  std::vector<std::string> finished = {};  // the indexes of which no other copy would keep more
  std::vector<Loss> losses = {};
  std::vector<std::string> of_plugins = {};      // indexes that release 0.2.0 has not copied
  uint64_t copied = 0, deleted = 0;              // documents
  std::map<std::string, uint64_t> objects = {};  // the changed ones that it has kept, by their kind
  std::vector<std::string> notes = {};           // on what differs although it is kept
};

class RetainedWrites {
 public:
  // The numbers of both are stored.
  enum class State {  // NOLINT(performance-enum-size)
    kNone,            // there are none, as in any other rollout
    kOwed,            // the rollback has yet to copy or merge them
    kKept,
    kGivenUp,
    kMissing  // some or all
  };
  enum class Nodes {  // NOLINT(performance-enum-size)
    kOpen,
    kClosed,     // they start closed to clients, and get the snapshot and the writes
    kReverting,  // the rollback has failed, and they never open with its data
    kReopened
  };

  [[nodiscard]] State state() const { return progress_; }
  [[nodiscard]] const CopyResult& copy() const { return copy_; }  // the last that has ended
  // Of the cluster before its opening, or else at the rollback's end.
  [[nodiscard]] const WriteMarks& restored() const { return restored_; }
  // Whether no client had written when those were read.
  [[nodiscard]] bool is_exact() const { return is_exact_; }
  // Of the restored volume backups before the first copy, if the plan has no marks.
  [[nodiscard]] const WriteMarks& backup() const { return backup_; }
  // By somebody else, so clients may have written.
  [[nodiscard]] bool was_opened() const { return was_opened_; }

  [[nodiscard]] bool AreOwed() const { return progress_ == State::kOwed; }
  [[nodiscard]] bool AreUnkept() const { return AreOwed() || progress_ == State::kMissing; }
  [[nodiscard]] bool CanKeepMore() const {
    return AreOwed() || (AreUnkept() && (copy_.losses.empty() ||
                                         std::ranges::any_of(copy_.losses, &Loss::can_retry)));
  }
  [[nodiscard]] bool HasClosedStart() const { return nodes_ != Nodes::kOpen; }
  [[nodiscard]] bool KeepsNodesClosed() const { return nodes_ == Nodes::kClosed || IsReverting(); }
  [[nodiscard]] bool IsReverting() const { return nodes_ == Nodes::kReverting; }
  [[nodiscard]] bool AwaitsClosedCopy() const {
    return AreOwed() && KeepsNodesClosed() && !was_opened_;
  }

  void CloseNodes(bool copies) {
    nodes_ = Nodes::kClosed;
    if (copies) progress_ = State::kOwed;
  }
  void OpenedByOthers() { was_opened_ = true; }
  void BackupRead(WriteMarks marks) { backup_ = std::move(marks); }
  // They stay owed.
  void CopyFailed(CopyResult copy) { copy_ = std::move(copy); }
  void CopyEnded(CopyResult copy) {
    progress_ = copy.losses.empty() ? State::kKept : State::kMissing;
    copy_ = std::move(copy);
  }
  void BeginRevert() { nodes_ = Nodes::kReverting; }
  void CancelRevert() { nodes_ = Nodes::kClosed; }
  // With the marks of the closed cluster.
  void OpenNodes(WriteMarks marks) {
    is_exact_ = marks.is_read && !was_opened_;
    restored_ = std::move(marks);
    nodes_ = Nodes::kReopened;
  }
  void RollbackEnded(const WriteMarks& marks) {
    if (!restored_.is_read) restored_ = marks;
  }
  // Without a copy, or after the end.
  void Settle(State state, CopyResult copy) {
    progress_ = state;
    copy_ = std::move(copy);
  }

 private:
  friend struct store::StoredFields<RetainedWrites>;

  State progress_ = State::kNone;
  Nodes nodes_ = Nodes::kOpen;
  CopyResult copy_;
  WriteMarks restored_, backup_;
  bool was_opened_ = false, is_exact_ = false;
};

using WritesState = RetainedWrites::State;

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_WRITES_RETAINED_WRITES_H_
