#include "controller/rollout/backups/return_backup.h"

#include <utility>

namespace drover::rollout {

const std::string& ReturnBackup::Requested(const RolloutId& rollout, Time now) {
  if (state_ != State::kRequested)
    name_ = "drover-" + rollout.str() + "-return-" + std::to_string(ToUnixMillis(now));
  state_ = State::kRequested;
  return name_;
}

void ReturnBackup::Taken() {
  state_ = State::kTaken;
  error_.clear();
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
