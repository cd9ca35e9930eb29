#include "tests/simulation/sim_controller.h"

#include <algorithm>
#include <utility>

#include "controller/rollout/control.h"
#include "tests/simulation/offers.h"
#include "tests/simulation/plain_words.h"

namespace drover::simulation {
namespace {

using rollout::EventBody;

constexpr Millis kCommitRetry{1'000};

}  // namespace

SimController::SimController(std::string name, const Surroundings& around, store::Store& store)
    : SimReach(std::move(name), around),
      epochs_(store),
      shared_(
          std::make_shared<Shared>(Shared{SimStore(store, [this](const rollout::Rollout& rollout) {
            around_.promises.OnCommitted(rollout);
          })})) {}

SimController::SimController(std::string name, SimController& first)
    : SimReach(std::move(name), first.around_), epochs_(first.epochs_), shared_(first.shared_) {}

SimController::~SimController() = default;

void SimController::Guard(const std::function<void()>& work) {
  store_.UseFrom(machine_);
  try {
    work();
  } catch (const ControllerDied&) {
    Die();
  }
}

void SimController::Start() {
  if (driver_ != nullptr || stopped_) return;
  const StatusOr<uint64_t> epoch = TakeEpoch(epochs_, machine_, around_.schedule.now());
  if (!epoch.ok() && machine_ != nullptr) return machine_->Crash();
  if (!epoch.ok()) return around_.promises.Violated("no epoch: " + epoch.status().ToString());
  epoch_ = *epoch;
  ++life_;
  around_.tell(name_ + " starts with epoch " + std::to_string(epoch_));
  driver_ = std::make_unique<driver::RolloutDriver>(
      store_, *this,
      [this](const rollout::Rollout& rollout, const std::vector<store::StoredRecord>& records) {
        std::string events;
        for (const store::StoredRecord& stored : records) {
          around_.tell(name_ + " " + stored.record.kind + " " + stored.record.text);
          events += stored.record.text + "\n";
        }
        if (const std::string line = FindInternalName(rollout, events); !line.empty())
          around_.promises.Violated("users would read an internal name: " + line);
      });
  Guard([this] {
    const Status recovered = driver_->Recover(around_.schedule.now());
    if (recovered.ok()) return;
    // A disk that is full at the start: the process ends, and is started again.
    throw ControllerDied{};
  });
}

void SimController::BeginTerm() {
  around_.network.OnControllerDied(this);  // connections from before a reboot
  Start();
}

void SimController::EndTerm(bool silently) {
  driver_.reset();
  waiting_.clear();
  ++life_;
  if (silently) return around_.network.OnControllerSilent(this);
  around_.network.OnControllerDied(this);
}

void SimController::Die() {
  if (machine_ != nullptr) return machine_->Crash();
  if (driver_ == nullptr) return;
  around_.tell(name_ + " dies");
  EndTerm(false);
  around_.schedule.After(around_.random.Between(200, 4'000), [this] { Start(); });
}

void SimController::Stop() {
  stopped_ = true;
  if (driver_ == nullptr) return;
  around_.tell(name_ + " stops for good");
  EndTerm(false);
}

void SimController::OnFenced() {
  if (machine_ != nullptr) return machine_->OnFenced();
  around_.tell(name_ + " is fenced");
  around_.promises.OnFenced();
  Stop();
}

void SimController::Start(const std::shared_ptr<const rollout::Plan>& plan) {
  if (!answers()) return;
  Guard([&] {
    if (store_.SavePlan(*plan).ok()) {
      for (const RolloutId& id : driver_->Active()) {
        if (!plan->undo || id.str() != plan->undo->rollout) continue;
        driver_
            ->Handle(id, {around_.schedule.now(),
                          rollout::Asked{rollout::Request::kHandOver, "operator", ""}})
            .IgnoreError();
      }
      driver_->Start(plan, "operator", around_.schedule.now()).IgnoreError();
    }
  });
}

bool SimController::Ask(rollout::Request request) {
  const RolloutId id = rollout().id;
  if (!answers() || driver_->Find(id) == nullptr) return false;
  if (!rollout::CanAsk(*driver_->Find(id), request).ok()) return false;
  bool done = false;
  Guard([&] {
    done =
        driver_->Handle(id, {around_.schedule.now(), rollout::Asked{request, "operator", ""}}).ok();
  });
  return done;
}

void SimController::Give(EventBody body, std::function<void()> then) {
  if (driver_ == nullptr) return;
  waiting_.push_back({std::move(body), std::move(then)});
  if (waiting_.size() == 1) GiveWaiting();
}

void SimController::GiveWaiting() {
  Guard([this] {
    while (!waiting_.empty()) {
      if (Frozen()) return machine_->Run([this] { GiveWaiting(); });
      const Given next = waiting_.front();
      const rollout::Phase before = rollout().phase;
      const Status status = driver_->Handle(rollout().id, {around_.schedule.now(), next.body});
      if (!status.ok() && status.code() != StatusCode::kNotFound) {
        around_.schedule.After(kCommitRetry, [this, life = life_] {
          if (life == life_) GiveWaiting();
        });
        return;
      }
      if (rollout().phase != before) {
        const auto* seen = std::get_if<rollout::Observed>(&next.body);
        const std::string refused = FindRefusedOffer(rollout(), around_.schedule.now(),
                                                     seen == nullptr ? nullptr : &seen->world);
        if (!refused.empty()) around_.promises.Violated(refused);
      }
      waiting_.pop_front();
      if (next.then) next.then();
    }
  });
}

void SimController::Perform(const rollout::Rollout&, const rollout::Outstanding& action) {
  const int count = ++shared_->actions;
  if (shared_->die_before.contains(count)) throw ControllerDied{};
  around_.promises.OnAction(store_.committed(), action);
  Act(action);
  if (shared_->die_after.contains(count)) throw ControllerDied{};
}

}  // namespace drover::simulation
