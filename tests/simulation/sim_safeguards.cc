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
         std::holds_alternative<rollout::CompareVolume>(verb) ||
         std::holds_alternative<rollout::RestoreContainer>(verb);
}

// Most faults of a start show only later.
rollout::OperationEnd SimHost::Try() {
  rollout::OperationEnd end;
  const bool fails = next_start_ == FaultKind::kNodeRejectsOptions && random_.Chance(30);
  end.trial.outcome = fails ? rollout::TrialOutcome::kExited : rollout::TrialOutcome::kStarted;
  if (fails) end.current_trial.outcome = rollout::TrialOutcome::kStarted;
  return end;
}

// Clients are taken to write whenever the old version serves.
bool SimHost::WasWrittenSince(const std::string& backup) const {
  return saved_.at(backup).joins != joins_ || OperationsIn(backup) != cluster_.operations();
}

rollout::OperationEnd SimHost::Compare(const std::string& backup) const {
  const auto saved = saved_.find(backup);
  if (saved == saved_.end()) return Refusal("no such backup");
  rollout::OperationEnd end;
  if (WasWrittenSince(backup)) end.added = "translog-2.tlog";
  return end;
}

rollout::OperationEnd SimHost::Return(const rollout::RestoreContainer& restore) {
  const std::string& backup = restore.volume.name;
  const auto saved = saved_.find(backup);
  if (saved == saved_.end()) return Refusal("no such backup");
  if (IdOf(saved->second.image, saved->second.content) != restore.image_id) {
    return Refusal("the saved container has another image");
  }
  rollout::OperationEnd end;
  end.aside = "/kept/" + restore.volume.aside;
  if (set_aside_.contains(restore.volume.aside)) {
    if (content_ != saved->second.content) return Refusal("it has run again");
    end.container_id = ContainerId();
    return end;
  }
  if (running_) return Refusal("the container is running");
  if (WasWrittenSince(backup)) return Refusal("a shard was opened");
  if (disk_full_) return Refusal("no room for the volume");
  set_aside_.insert(restore.volume.aside);
  opened_by_ = copies_.at(backup);
  cluster_.BringBack(index_);
  container_ = ++containers_;
  image_ = saved->second.image;
  content_ = saved->second.content;
  created_at_ = schedule_.now();
  started_at_ = Time{};
  former_.reset();
  restart_count_ = 0;
  stopped_by_verb_ = true;
  ++life_;
  returned_container_ = container_;
  end.container_id = ContainerId();
  return end;
}

}  // namespace drover::simulation
