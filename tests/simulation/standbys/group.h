// Two or three controllers on one database, and the faults that strike them.
#ifndef DROVER_TESTS_SIMULATION_STANDBYS_GROUP_H_
#define DROVER_TESTS_SIMULATION_STANDBYS_GROUP_H_

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/standbys/machine.h"

namespace drover::simulation {

std::string ControllerName(size_t index);

class ControllerGroup {
 public:
  explicit ControllerGroup(LeaseWorld world) : world_(std::move(world)), database_(world_) {}

  // `work` outlives the group's last event.
  ControllerMachine& Add(TermWork& work);
  // The first one leads when this returns.
  void Start();
  // Times and counts of the faults start now. Returns when the last timed one is over.
  Millis ArmFaults();

  // The index of the controller that had the newest term.
  size_t Newest() const;
  // Whom an agent or operator reaches: any controller that is awake and believes that it leads.
  std::optional<size_t> Dial();

  LeaseWorld& world() { return world_; }
  SimDatabase& database() { return database_; }
  const std::vector<std::unique_ptr<ControllerMachine>>& machines() const { return machines_; }

  // `by` is about to do that.
  void Count(LeaseFault::Trigger trigger, ControllerMachine& by);
  SimDatabase::Write Hold(SimDatabase::Write write) const {
    return on_hold ? on_hold(std::move(write)) : write;
  }

  // Wraps a write that will reach the database late.
  std::function<SimDatabase::Write(SimDatabase::Write)> on_hold;
  // Puts the data and the row back by up to that many commits.
  std::function<void(int commits)> on_forget;

 private:
  void Strike(LeaseFault fault, ControllerMachine* machine);

  LeaseWorld world_;
  SimDatabase database_;
  std::vector<std::unique_ptr<ControllerMachine>> machines_;
  bool armed_ = false;
  std::array<int, 4> counted_{};  // by trigger
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_STANDBYS_GROUP_H_
