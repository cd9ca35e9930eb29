// Runs in which two or three controllers share the database.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "controller/rollout/control.h"
#include "tests/simulation/run.h"

namespace drover::simulation {
namespace {

bool IsAborting(const rollout::Rollout& rollout) {
  return rollout.phase == rollout::Phase::kAborted ||
         (rollout.phase == rollout::Phase::kRestoring &&
          rollout.after_restore == rollout::Phase::kAborted);
}

}  // namespace

void Simulation::StartStandbys() {
  group_ = std::make_unique<ControllerGroup>(
      LeaseWorld{schedule_, random_, scenario_.standbys, around_.tell,
                 [this](const std::string& text) { promises_.Violated(text); }});
  for (size_t i = 0; i < static_cast<size_t>(scenario_.standbys.controllers); ++i) {
    if (i > 0) others_.push_back(std::make_unique<SimController>(ControllerName(i), first_));
    Member(i).RunOn(group_->Add(Member(i)));
  }
  network_.FindControllerWith([this]() -> ControllerPort* {
    const std::optional<size_t> leader = group_->Dial();
    return leader ? &Member(*leader) : nullptr;
  });
  group_->on_forget = [this](int commits) { ForgetCommits(commits); };
  group_->Start();
}

void Simulation::Command(rollout::Request request) {
  if (!group_) return static_cast<void>(Active().Ask(request));
  const std::optional<size_t> leader = group_->Dial();
  if (!leader) return;
  // Even without an answer, it may take effect.
  if (request != rollout::Request::kPause) told_paused_ = false;
  if (!Member(*leader).Ask(request)) return;
  Tell("the operator is told that the " + Name(request) + " is done");
  if (request == rollout::Request::kPause) told_paused_ = true;
  if (request == rollout::Request::kAbort) told_aborted_ = IsAborting(first_.rollout());
}

void Simulation::AfterEventWithStandbys() {
  const rollout::Rollout& stored = first_.rollout();
  const bool paused = stored.phase == rollout::Phase::kPaused && Begun();
  if (!std::exchange(paused_, paused) && paused) ++pauses_;
  const bool ends = Ended() || (stored.phase == rollout::Phase::kRestoring &&
                                stored.after_restore != rollout::Phase::kPaused);
  if (told_paused_ && !HasHold(stored, rollout::PauseCause::kOperator) && !ends) {
    promises_.Violated("the operator was told of a pause, and the rollout has no hold");
  }
  if (told_aborted_ && !IsAborting(stored)) {
    promises_.Violated("the operator was told of an abort, and the rollout is " +
                       Name(stored.phase));
  }
  if (std::ranges::count(scenario_.standbys.faults, LeaseFault::Kind::kCommitsForgotten,
                         &LeaseFault::kind) == 0) {
    return;
  }
  const store::Leadership& row = group_->database().row();
  if (!replicated_.empty() && replicated_.back().row.commits == row.commits) return;
  // As with a backup, a state from before the first change does not know the original settings.
  const bool knows =
      std::ranges::any_of(stored.cleanup.settings(), &rollout::RecordedSetting::changed);
  if (Begun() && (knows || !replicated_.empty())) replicated_.push_back({row, stored});
}

void Simulation::ForgetCommits(int commits) {
  const store::Leadership row = group_->database().row();
  const auto replica = std::ranges::find_if(replicated_, [&](const Replicated& state) {
    return state.row.term == row.term && state.row.commits >= row.commits - commits;
  });
  if (Ended() || replica == replicated_.end() || replica->row.commits == row.commits) return;
  Tell("the database forgets " + std::to_string(row.commits - replica->row.commits) + " commits");
  ++group_->world().counts["losses"];
  group_->database().Rewind(replica->row);
  const Status rewound = first_.store().Rewind(replica->rollout, schedule_.now());
  if (!rewound.ok()) promises_.Violated("no failover: " + rewound.ToString());
  replicated_.clear();
  // What is promised from here on is what is promised after a restore.
  forgot_ = true;
  forgetting_epoch_ = Active().epoch();
  told_paused_ = told_aborted_ = false;
  promises_.OnSecondController();
}

}  // namespace drover::simulation
