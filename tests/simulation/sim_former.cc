// What comes back of a container that a verb has stopped: a new one, or the one from before.
#include <utility>

#include "controller/model/version.h"
#include "tests/simulation/sim_host.h"

namespace drover::simulation {
namespace {

using rollout::OperationEnd;
using rollout::OperationErrorCode;

OperationEnd Failed(OperationErrorCode error, const std::string& message) {
  OperationEnd end;
  end.state = rollout::OperationState::kFailed;
  end.error = error;
  end.message = message;
  return end;
}

}  // namespace

std::string SimHost::NotKept(const rollout::Kept& kept) const {
  if (other_volume_ && !kept.paths.empty()) return "its data would be in another volume";
  if (kept.image_id.empty()) return "";
  const auto image = images_.find(kept.image.empty() ? file_image_ : kept.image);
  const std::string now = image == images_.end() ? "not there" : IdOf(image->first, image->second);
  return now == kept.image_id ? "" : "its image would be " + now + " and not " + kept.image_id;
}

bool SimHost::StartFormer(const std::string& id) {
  const bool set_aside = former_ && (id.empty() || id == "c" + std::to_string(former_->container));
  if (set_aside) {
    container_ = former_->container;
    image_ = former_->image;
    content_ = former_->content;
    created_at_ = former_->created_at;
    started_at_ = former_->started_at;
    container_revision_ = former_->revision;
    closed_ = former_->closed;
    former_.reset();
  } else if ((!id.empty() && id != ContainerId()) || !CanStart()) {
    return false;
  }
  if (running_) return true;
  restart_count_ = 0;
  restarts_ = true;
  ++changes_.starts;
  StartContainer();
  return true;
}

OperationEnd SimHost::Up() const {
  OperationEnd end;
  end.container_id = ContainerId();
  end.image_id = IdOf(image_, content_);
  return end;
}

OperationEnd SimHost::MakeAnew(const OperationId& id, const rollout::UpService& up) {
  if (std::exchange(starts_before_up, false)) StartByHand();
  const auto backup = saved_.find(up.backup);
  if (backup != saved_.end() && IdOf(image_, content_) != up.kept.image_id &&
      (running_ || started_at_ > backup->second.started_at))
    return Failed(OperationErrorCode::kComposeFailed, "it was started after its backup");
  if (ComposeFails()) return Failed(OperationErrorCode::kComposeFailed, "Compose fails");
  if (BreaksFileRule(up.kept)) {
    return Failed(OperationErrorCode::kFileChanged, "its files name " + file_image_);
  }
  const auto image = images_.find(file_image_);
  if (image == images_.end()) {
    return Failed(OperationErrorCode::kImageNotFound, "no such image: " + file_image_);
  }
  std::string why = NotKept(up.kept);
  const bool pinned = delivered_.empty() || !up.kept.image_id.empty();
  if (pinned && !up.kept.image.empty() && up.kept.image != file_image_)
    why = "it would be of " + file_image_;
  if (!up.kept.version.empty() &&
      rollout::ParseVersion(opened_by_) > rollout::ParseVersion(up.kept.version))
    return Failed(OperationErrorCode::kNewerData,
                  "a newer version than " + up.kept.version + " has opened its data");
  if (!why.empty()) return Failed(OperationErrorCode::kInvalidProject, why);
  // Its own files may have no list of cluster managers.
  if (up.closed && opened_by_.empty() && cluster_.MayBeManager(node()) && up.bootstrap.empty())
    promises_.Violated(node() + " starts closed on an empty volume, and cannot form a cluster");
  promises_.OnUp(id, built_ && file_image_ == delivered_
                         ? rollout::WithTag(file_image_, image->second)
                         : file_image_);
  const bool same = image_ == file_image_ && content_ == image->second &&
                    container_revision_ == file_revision && closed_ == up.closed;
  if (same && running_ && !up.recreate) return Up();
  if (running_) StopByVerb(id);
  if (!former_ && started_at_ != Time{})
    former_ = Former{container_,          image_, content_, created_at_, started_at_,
                     container_revision_, closed_};
  if (!same || up.recreate) {
    container_ = ++containers_;
    created_at_ = schedule_.now();
  }
  image_ = file_image_;
  content_ = image->second;
  container_revision_ = file_revision;
  closed_ = up.closed;
  const bool fails = next_start_ == FaultKind::kStartFails;
  if (fails && (up.recreate || NewContainer())) {
    started_at_ = Time{};
    exit_code_ = 128;
    return Failed(OperationErrorCode::kComposeFailed, "port is already allocated");
  }
  former_.reset();
  made_again_ = made_again_ || up.recreate;
  restart_count_ = 0;
  restarts_ = true;
  ++changes_.starts;
  StartContainer();
  return Up();
}

void SimHost::EditByHand(const std::string& tag) {
  file_image_ = rollout::WithTag(file_image_, tag);
}

void SimHost::UpByHand(const std::string& tag) {
  if (!up_ || !engine_up_) return;
  retired_ = false;
  const std::string version = tag.substr(0, tag.find('-'));
  EditByHand(tag);
  images_[file_image_] = version;
  // The owner has removed the cause.
  if (version != kOldVersion) next_start_.reset();
  if (image_ != file_image_ || started_at_ == Time{} || closed_) {
    StopByHand();
    closed_ = false;
    container_ = ++containers_;
    created_at_ = schedule_.now();
    image_ = file_image_;
    content_ = version;
    container_revision_ = file_revision;
    former_.reset();
  }
  if (running_) return;
  restart_count_ = 0;
  restarts_ = true;
  owner_downgraded_ = rollout::ParseVersion(version) < rollout::ParseVersion(opened_by_);
  StartContainer();
}

void SimHost::StopByHand() {
  promises_.OnDisturbance();
  restarts_ = false;
  EndContainer(143, false);
  ++life_;
}

void SimHost::KillNode() {
  if (!running_) return;
  restarts_ = random_.Chance(50);
  EndContainer(137, false);
}

bool SimHost::has_its_former() const {
  const std::string& image = former_ ? former_->image : image_;
  const std::string& content = former_ ? former_->content : content_;
  // A built image keeps its name.
  const bool is_old = image == base_image_ && (!built_ || content == base_content_);
  return is_old && opened_by_ == content && !made_again_;
}

}  // namespace drover::simulation
