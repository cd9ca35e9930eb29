#include <algorithm>

#include "tests/simulation/run.h"
#include "tests/simulation/world_faults.h"

namespace drover::simulation {

void Simulation::ScheduleFaults() {
  if (group_) group_->ArmFaults();
  for (const Fault& fault : scenario_.faults) {
    switch (fault.kind) {
      case FaultKind::kControllerDiesBeforeCommit:
        first_.store().DieBeforeCommit(commits_before_ + fault.count);
        break;
      case FaultKind::kControllerDiesAfterCommit:
        first_.store().DieAfterCommit(commits_before_ + fault.count);
        break;
      case FaultKind::kControllerDiesBeforeAction:
        first_.DieBeforeAction(actions_before_ + fault.count);
        break;
      case FaultKind::kControllerDiesAfterAction:
        first_.DieAfterAction(actions_before_ + fault.count);
        break;
      case FaultKind::kAgentDiesBeforeWrite:
        agent(fault).DieBeforeWrite(WritesBefore(fault) + fault.count);
        break;
      case FaultKind::kAgentDiesAfterWrite:
        agent(fault).DieAfterWrite(WritesBefore(fault) + fault.count);
        break;
      default:
        schedule_.At(begun_ + fault.at, [this, fault] {
          Tell("fault: " + Describe(fault));
          Begin(fault);
        });
        if (fault.lasts.count() > 0) {
          schedule_.At(begun_ + fault.at + fault.lasts, [this, fault] {
            Tell("ends: " + Describe(fault));
            Finish(fault);
          });
        }
    }
  }
}

void Simulation::Begin(const Fault& fault) {
  switch (fault.kind) {
    case FaultKind::kControllerDies:
      return Active().Die();
    case FaultKind::kCommitsFail:
      return Active().store().SetFull(true);
    case FaultKind::kSecondController:
      return StartSecond();
    case FaultKind::kRestoredBackup:
      return RestoreBackup();
    case FaultKind::kPause:
      if (!Begun()) return;  // what was there before is not disturbed
      return Command(rollout::Request::kPause);
    case FaultKind::kResume:
      if (!Begun()) return;
      return Command(rollout::Request::kResume);
    case FaultKind::kAbort:
      if (!Begun()) return;
      return Command(rollout::Request::kAbort);
    case FaultKind::kApprove:
      if (!Begun()) return;
      return Command(rollout::Request::kApprove);
    default:
      return BeginFault(around_, agent(fault), fault);
  }
}

void Simulation::Finish(const Fault& fault) {
  if (fault.kind != FaultKind::kCommitsFail) return EndFault(around_, fault);
  first_.store().SetFull(false);
  if (second_) second_->store().SetFull(false);
}

// False where there is nothing to copy yet.
bool Simulation::CopiesStore() {
  if (first_.rollout().phase == rollout::Phase::kPlanned) return false;  // nobody starts the copy's
  // An older copy does not know of the settings that the first controller has changed since.
  const auto& recorded = first_.rollout().cleanup.settings();
  const bool knows = std::any_of(recorded.begin(), recorded.end(),
                                 [](const rollout::RecordedSetting& s) { return s.changed; });
  if (!knows) return false;
  auto opened = store::OpenStore(store::kInMemory);
  if (!opened.ok()) {
    promises_.Violated("no copy: " + opened.status().ToString());
    return false;
  }
  copy_ = std::move(*opened);
  rollout::Rollout state = first_.rollout();
  copy_->NextEpoch(first_.epoch()).status().IgnoreError();
  copy_->SavePlan(*state.plan).IgnoreError();
  copy_->Commit(&state, schedule_.now(), {}, nullptr).IgnoreError();
  return true;
}

void Simulation::StartCopy() {
  promises_.OnSecondController();
  second_ = std::make_unique<SimController>("second controller", around_, *copy_);
  second_->Start();
}

// It has no more effect once it has stopped, every agent has seen a newer epoch, and its last
// requests have arrived.
void Simulation::WatchOtherController() {
  constexpr Millis kLastRequest{1'000};
  const bool stopped =
      second_ ? first_.stopped() != second_->stopped() : Active().epoch() > forgetting_epoch_;
  const bool fenced = std::ranges::all_of(
      hosts_, [this](const auto& each) { return network_.IsConnected(&Active(), each->index()); });
  if (!stopped || !fenced || rest_.Faulty()) other_controller_at_ = schedule_.now();
  if (schedule_.now() - other_controller_at_ > kLastRequest) promises_.OnOneController();
}

// The data folder is copied as it is and started on another machine; agents come over one by one,
// and may fall back to the first as long as that one runs.
void Simulation::StartSecond() {
  if (second_ || calm_ || !Begun() || Ended()) return;
  if (!CopiesStore()) return schedule_.After(Millis(1'000), [this] { StartSecond(); });
  StartCopy();
  for (int i = 0; i < scenario_.members; ++i) {
    schedule_.After(random_.Between(0, 30'000), [this, i] { network_.Point(i, second_.get()); });
    if (random_.Chance(30)) {
      schedule_.After(random_.Between(30'000, 60'000), [this, i] {
        if (!calm_) network_.Point(i, &first_);
      });
    }
  }
}

// What the first controller orders after the backup, the second one never hears of.
void Simulation::RestoreBackup() {
  if (second_ || calm_ || !Begun() || Ended()) return;
  if (!CopiesStore()) return schedule_.After(Millis(1'000), [this] { RestoreBackup(); });
  schedule_.After(random_.Between(100, 30'000), [this] {
    if (second_ || calm_ || Ended()) return;
    first_.Stop();
    StartCopy();
    for (int i = 0; i < scenario_.members; ++i) {
      schedule_.After(random_.Between(0, 5'000), [this, i] { network_.Point(i, second_.get()); });
    }
  });
}

}  // namespace drover::simulation
