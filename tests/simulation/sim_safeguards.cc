// Trial starts, and the return to service.
#include "tests/simulation/sim_host.h"

namespace drover::simulation {
namespace {

rollout::OperationEnd Refusal(const std::string& message) {
  rollout::OperationEnd end;
  end.state = rollout::OperationState::kFailed;
  end.error = rollout::OperationErrorCode::kInvalidProject;
  end.message = message;
  end.intact = true;
  return end;
}

}  // namespace

bool SimHost::IsSafeguard(const rollout::Verb& verb) {
  return std::holds_alternative<rollout::TrialStart>(verb) ||
         std::holds_alternative<rollout::ReleaseBackup>(verb) ||
         std::holds_alternative<rollout::CompareVolume>(verb) ||
         std::holds_alternative<rollout::RestoreContainer>(verb);
}

// Most faults of a start show only later.
rollout::OperationEnd SimHost::Try(const std::string& image) {
  rollout::OperationEnd end;
  const bool fails = next_start_ == FaultKind::kNodeRejectsOptions && random_.Chance(30);
  end.trial.outcome =
      fails ? rollout::TrialOutcome::kExited : FaultOf(image.empty() ? file_image_ : image).trial;
  if (end.trial.outcome == rollout::TrialOutcome::kStarted) return end;
  end.trial.exit_code = 1;
  const bool is_slow = end.trial.outcome == rollout::TrialOutcome::kTimedOut;
  end.current_trial.outcome = is_slow ? end.trial.outcome : FaultOf(image_).trial;
  return end;
}

rollout::OperationEnd SimHost::Save(const rollout::CopyVolume& copy) {
  if (running_ || disk_full_) {
    safeguard_failed_at_ = schedule_.now();
    return Refusal(running_ ? "the container is running" : "no room for a backup");
  }
  if (has_return_backup_ && return_backup_ == copy.name) return {};
  saved_[copy.name] = CurrentSaved(/*temporary=*/true);
  copied_operations_[copy.name] = cluster_.operations();
  return_backup_ = copy.name;
  has_return_backup_ = true;
  return {};
}

void SimHost::Release(const std::string& backup) {
  if (backup == return_backup_) has_return_backup_ = false;
  if (backup.ends_with("-live")) copies_.erase(backup);
}

// Clients are taken to write whenever the old version serves.
bool SimHost::WasUsedSince(const std::string& backup, rollout::NodeUse use) const {
  const Saved& saved = saved_.at(backup);
  if (use == rollout::NodeUse::kWrite)
    return saved.joins != joins_ || OperationsIn(backup) != cluster_.operations();
  return saved.all_joins != all_joins_ ||
         (use == rollout::NodeUse::kVote && voted_at_ > saved.data.at);
}

bool SimHost::IsReturnUnsafe() const {
  if (return_backup_.empty()) return false;
  const Saved& saved = saved_.at(return_backup_);
  if (content_ == saved.content) return false;
  return saved.all_joins != all_joins_ ||
         (voted_at_ > saved.data.at &&
          promises_.cluster_outages().Lasted({}, voted_at_, schedule_.now()));
}

bool SimHost::IsReturnImpossible() const {
  const Time saved_at = return_backup_.empty() ? Time{} : saved_.at(return_backup_).data.at;
  return safeguard_failed_at_ > saved_at || cluster_.Refuses(index_, base_content_);
}

void SimHost::CheckRestoreOfOneNode(const Saved& saved) {
  if (cluster_.NodeCount() == 1) return;
  if (saved.all_joins != all_joins_)
    promises_.Violated("return: the backup of " + node_ + " is restored after it has joined");
  if (voted_at_ > saved.data.at && promises_.manager_seen_at() < saved.data.at)
    promises_.Violated("return: " + node_ + " forgets a vote, and no cluster manager was elected");
}

rollout::OperationEnd SimHost::Compare(const rollout::CompareVolume& compare) const {
  if (!saved_.contains(compare.name)) return Refusal("no such backup");
  rollout::OperationEnd end;
  if (WasUsedSince(compare.name, compare.use)) end.added = "translog-2.tlog";
  return end;
}

void SimHost::CreateSaved(const Saved& saved) {
  returned_container_ = container_ = ++containers_;
  image_ = saved.image;
  content_ = saved.content;
  container_revision_ = saved.revision;
  closed_ = false;
  created_at_ = schedule_.now();
  started_at_ = Time{};
  former_.reset();
  restart_count_ = 0;
  stopped_by_verb_ = true;
  made_again_ = false;
  ++life_;
}

rollout::OperationEnd SimHost::Return(const rollout::RestoreContainer& restore) {
  const std::string& backup = restore.volume.name;
  const auto found = saved_.find(backup);
  if (found == saved_.end()) return Refusal("no such backup");
  const Saved& saved = found->second;
  const bool is_gone = saved.temporary && (!has_return_backup_ || backup != return_backup_);
  if (is_gone || IdOf(saved.image, saved.content) != restore.image_id) {
    // Another controller has released the backup, or has started the node before it was taken.
    if (promises_.MayBeUnknown(Time{} + Millis(1))) safeguard_failed_at_ = schedule_.now();
    return Refusal(is_gone ? "the backup was released" : "the saved container has another image");
  }
  rollout::OperationEnd end;
  if (!restore.keep_data) end.aside = "/kept/" + restore.volume.aside;
  if (!set_aside_.contains(restore.volume.aside) || container_ != returned_container_) {
    if (running_) return Refusal("the container is running");
    if (disk_full_) {
      safeguard_failed_at_ = schedule_.now();
      return Refusal("no room for the volume");
    }
    if (!restore.keep_data) {
      if (WasUsedSince(backup, restore.unless)) return Refusal("the node has been used");
      if (saved.temporary) CheckRestoreOfOneNode(saved);
      SetAside(restore.volume.aside);
      UseData(saved.data);
    }
    set_aside_.insert(restore.volume.aside);
    CreateSaved(saved);
  }
  end.container_id = ContainerId();
  return end;
}

}  // namespace drover::simulation
