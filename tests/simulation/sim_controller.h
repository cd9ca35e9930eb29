// A controller process: the real driver on a store that survives it; dies, starts again, is fenced.
#ifndef DROVER_TESTS_SIMULATION_SIM_CONTROLLER_H_
#define DROVER_TESTS_SIMULATION_SIM_CONTROLLER_H_

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/driver/effects.h"
#include "controller/driver/rollout_driver.h"
#include "controller/store/store.h"
#include "tests/simulation/sim_reach.h"
#include "tests/simulation/sim_store.h"

namespace drover::simulation {

class SimController final : public driver::Effects, public SimReach, public TermWork {
 public:
  // `store` outlives it.
  SimController(std::string name, const Surroundings& around, store::Store& store);
  // Shares the store of `first`, and its count of actions.
  SimController(std::string name, SimController& first);
  ~SimController() override;

  // From now on it runs only while that machine leads.
  void RunOn(ControllerMachine& machine) { machine_ = &machine; }
  void BeginTerm() override;
  void EndTerm(bool silently) override;
  void OnFrozen() override { around_.network.OnControllerSilent(this); }

  // Begins a process; it recovers what the store holds.
  void Start();
  void Die();
  // It was fenced or is switched off: it never starts again.
  void Stop();
  // Somebody starts it again by hand.
  void Revive() {
    stopped_ = false;
    Start();
  }
  void DieBeforeAction(int n) { shared_->die_before.insert(n); }
  void DieAfterAction(int n) { shared_->die_after.insert(n); }

  // What an operator asks; nothing happens where the process is dead or the request makes no sense.
  // A rollback first ends what it undoes.
  void Start(const std::shared_ptr<const rollout::Plan>& plan);
  // Returns whether the operator is told that it is done.
  bool Ask(rollout::Request request);
  // As Coordinator::GetInspected does.
  void ShowInspection(rollout::World world) {
    Give(rollout::Observed{{}, std::move(world)}, nullptr);
  }

  SimStore& store() { return store_; }
  int actions() const { return shared_->actions; }
  // The rollout as the store has it; its id is empty before it was begun.
  const rollout::Rollout& rollout() const override { return store_.committed(); }

  // For good: it was fenced or switched off.
  bool stopped() const { return stopped_; }
  bool alive() const override { return driver_ != nullptr; }
  uint64_t epoch() const override { return epoch_; }
  void OnFenced() override;

  void Perform(const rollout::Rollout& rollout, const rollout::Outstanding& action) override;

 private:
  struct Shared {
    SimStore store;
    int actions = 0;
    std::set<int> die_before = {}, die_after = {};
  };

  uint64_t current_life() const override { return life_; }
  // Runs `work`, in which the process may die.
  void Guard(const std::function<void()>& work);
  // Gives the event to the driver; where the commit fails, again after a second, and none overtakes
  // another, as in the live coordinator (driver::EventIntake). `then` runs once it is committed.
  void Give(rollout::EventBody body, std::function<void()> then) override;
  void GiveWaiting();

  store::EpochStore& epochs_;
  const std::shared_ptr<Shared> shared_;
  SimStore& store_ = shared_->store;
  std::unique_ptr<driver::RolloutDriver> driver_;
  uint64_t epoch_ = 0;
  uint64_t life_ = 0;
  bool stopped_ = false;
  struct Given {
    rollout::EventBody body;
    std::function<void()> then;
  };
  std::deque<Given> waiting_;  // of this process
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SIM_CONTROLLER_H_
