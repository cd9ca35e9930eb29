#include "controller/rollout/backups/return_backup.h"

#include <utility>

namespace drover::rollout {
namespace {

std::string ReturnBackupPrefix(const RolloutId& rollout) {
  return "drover-" + rollout.str() + "-return-";
}

}  // namespace

const std::string& ReturnBackup::Requested(const RolloutId& rollout, Time now) {
  if (state_ != State::kRequested)
    name_ = ReturnBackupPrefix(rollout) + std::to_string(ToUnixMillis(now));
  state_ = State::kRequested;
  return name_;
}

void ReturnBackup::Taken() {
  state_ = State::kTaken;
  error_.clear();
}

void ReturnBackup::Found(const RolloutId& rollout, const std::string& name) {
  // The names sort by time, and an earlier one is from an earlier stop.
  if (!name.starts_with(ReturnBackupPrefix(rollout)) || name <= name_) return;
  name_ = name;
  Taken();
}

void ReturnBackup::Failed(std::string error, bool skipped) {
  state_ = skipped ? State::kSkipped : State::kOutdated;
  error_ = std::move(error);
}

void ReturnBackup::Restored() { state_ = State::kRestored; }

void ReturnBackup::NodeMayHaveRun() {
  if (state_ == State::kRequested || state_ == State::kTaken || state_ == State::kSkipped)
    state_ = State::kOutdated;
}

void ReturnBackup::Released() { state_ = State::kReleased; }

void ReturnBackup::ReleaseInDoubt() {
  if (state_ == State::kReleased) state_ = State::kOutdated;
}

}  // namespace drover::rollout
