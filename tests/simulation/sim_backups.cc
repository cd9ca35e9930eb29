// The volume backups and the retained data of a simulated host.
#include "tests/simulation/sim_host.h"

namespace drover::simulation {
namespace {

rollout::OperationEnd VolumeFailure(rollout::OperationErrorCode error, const std::string& message) {
  rollout::OperationEnd end;
  end.state = rollout::OperationState::kFailed;
  end.error = error;
  end.message = message;
  return end;
}

rollout::OperationEnd MovedBack() {
  rollout::OperationEnd end =
      VolumeFailure(rollout::OperationErrorCode::kComposeFailed, "its data was moved back");
  end.nothing_moved = true;
  return end;
}

rollout::OperationEnd VolumeInUse() {
  return VolumeFailure(rollout::OperationErrorCode::kComposeFailed, "the container is running");
}

}  // namespace

SimHost::Data SimHost::CurrentData() const {
  return {opened_by_, damaged_, cluster_.VolumeOf(index_), schedule_.now(), image_};
}

SimHost::Saved SimHost::CurrentSaved(bool temporary) const {
  return {image_,    content_,   joins_, CurrentData(), all_joins_, container_revision_,
          temporary, started_at_};
}

void SimHost::SetAside(const std::string& name) {
  set_aside_.insert(name);
  retained_[name] = CurrentData();
}

void SimHost::UseData(const Data& data) {
  opened_by_ = data.opened_by;
  damaged_ = data.damaged;
  cluster_.ReplaceVolume(index_, data.volume);
}

rollout::OperationEnd SimHost::Copy(const rollout::CopyVolume& copy) {
  if (running_) {
    safeguard_failed_at_ = schedule_.now();
    return VolumeInUse();
  }
  if (disk_full_)
    return VolumeFailure(rollout::OperationErrorCode::kDiskFull, "no room for a copy");
  if (copies_.try_emplace(copy.name, CurrentData()).second) {
    copied_operations_[copy.name] = cluster_.operations();
    saved_[copy.name] = CurrentSaved(/*temporary=*/false);
    promises_.OnCopied(node_);
  }
  rollout::OperationEnd end;
  end.copy = "/copies/" + copy.name;
  return end;
}

rollout::OperationEnd SimHost::Link(const rollout::CopyVolume& copy) {
  if (disk_full_)
    return VolumeFailure(rollout::OperationErrorCode::kDiskFull, "no room for a copy");
  Data data = CurrentData();
  data.volume = cluster_.LinkVolume(index_);
  copies_.try_emplace(copy.name, data);
  rollout::OperationEnd end;
  end.copy = "/copies/" + copy.name;
  return end;
}

// A backup stays, and retained data is moved back.
rollout::OperationEnd SimHost::Restore(const rollout::RestoreVolume& restore) {
  if (running_) return VolumeInUse();
  const bool is_done = set_aside_.contains(restore.aside);
  if (moved_back_.contains(restore.aside)) return MovedBack();
  const auto& source = retained_.contains(restore.name) ? retained_ : copies_;
  if (!is_done && !source.contains(restore.name))
    return VolumeFailure(rollout::OperationErrorCode::kComposeFailed, "no such copy");
  rollout::OperationEnd end;
  if (disk_full_) {
    end = VolumeFailure(rollout::OperationErrorCode::kDiskFull, "no room for the volume");
    end.nothing_moved = !is_done;
    return end;
  }
  if (!is_done) {
    SetAside(restore.aside);
    Data data = source.at(restore.name);
    if (&source == &copies_) data.volume = SimCluster::WithShards(data.volume, restore.shards);
    UseData(data);
    if (retained_.erase(restore.name) > 0) moved_back_.insert(restore.name);
  }
  end.copy = "/copies/" + restore.name;
  end.aside = "/kept/" + restore.aside;
  return end;
}

void SimHost::DeleteData() {
  opened_by_.clear();
  damaged_ = false;
  cluster_.EmptyVolume(index_);
}

rollout::OperationEnd SimHost::Empty(const rollout::SetAsideVolume& aside) {
  if (running_) return VolumeInUse();
  if (moved_back_.contains(aside.name)) return MovedBack();
  if (!set_aside_.contains(aside.name)) {
    SetAside(aside.name);
    DeleteData();
  }
  rollout::OperationEnd end;
  end.aside = "/kept/" + aside.name;
  return end;
}

std::optional<std::pair<std::string, SimHost::Data>> SimHost::ReturnBackup() const {
  if (!has_return_backup_) return std::nullopt;
  return std::pair(return_backup_, saved_.at(return_backup_).data);
}

std::vector<std::string> SimHost::Leftovers() const {
  std::vector<std::string> names;
  for (const auto* kept : {&copies_, &retained_}) {
    for (const auto& [name, data] : *kept) names.push_back(name);
  }
  return names;
}

void SimHost::RemoveLeftover(const std::string& name) {
  Release(name);
  if (copies_.erase(name) > 0) saved_.erase(name);
  retained_.erase(name);
}

}  // namespace drover::simulation
