#include "controller/rollout/node/node_state.h"

#include "common/base/assert.h"

namespace drover::rollout {

void NodeState::StopOrdered() {
  stopped_ = true;
  renewed_ = restarted_ = false;
  former_.clear();
}

void NodeState::StartOrdered(bool changes_data) {
  if (!changes_data) return DataFitsOldImage();
  // That it has run once stays known, whatever becomes of this start.
  if (new_image_ == NewImage::kNever) new_image_ = NewImage::kMaybe;
}

void NodeState::OldImageOrdered() const {
  Assert(!NewImageRan(), "the old image starts only on data that the new one has not opened");
}

void NodeState::Joined(bool has_new_image) {
  stopped_ = false;
  has_new_image ? NewImageSeen() : DataFitsOldImage();
}

void NodeState::StartConfirmed() {
  if (NewImageRan()) new_image_ = NewImage::kYes;
}

void NodeState::StartDisproved() {
  Assert(new_image_ != NewImage::kYes, "a start of the new image that was seen is not forgotten");
  DataFitsOldImage();
}

void NodeState::FormerStartedInstead(std::string container) {
  // This is an agent's word, which does not overrule a start that was seen.
  if (new_image_ == NewImage::kMaybe) StartDisproved();
  former_ = std::move(container);
}

void NodeState::DataFitsOldImage() {
  Assert(!volume_changed_, "the previous image does not return to data that was replaced");
  new_image_ = NewImage::kNever;
}

void NodeState::OldVersionServes(std::string container) {
  DataFitsOldImage();
  stopped_ = renewed_ = false;
  former_ = std::move(container);
}

void NodeState::BackupRestored(std::string container) {
  DataFitsOldImage();
  stopped_ = true;
  renewed_ = false;
  former_ = std::move(container);
}

void NodeState::VolumeChangeOrdered() {
  volume_changed_ = true;
  new_image_ = NewImage::kYes;
}

void NodeState::VolumeChangeDisproved() {
  volume_changed_ = false;
  DataFitsOldImage();
}

}  // namespace drover::rollout
