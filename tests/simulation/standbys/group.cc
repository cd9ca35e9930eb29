#include "tests/simulation/standbys/group.h"

#include <algorithm>

namespace drover::simulation {

std::string ControllerName(size_t index) { return "controller " + std::to_string(index + 1); }

ControllerMachine& ControllerGroup::Add(TermWork& work) {
  machines_.push_back(
      std::make_unique<ControllerMachine>(*this, ControllerName(machines_.size()), work));
  return *machines_.back();
}

void ControllerGroup::Start() {
  machines_.front()->StartProcess();
  for (size_t i = 1; i < machines_.size(); ++i) {
    // Often, two standbys poll at the same moments.
    const Millis delay = world_.random.Chance(70) ? Millis(0) : world_.random.Between(1, 400);
    world_.schedule.After(delay, [this, i] { machines_[i]->StartProcess(); });
  }
}

Millis ControllerGroup::ArmFaults() {
  armed_ = true;
  Millis end{0};
  for (const LeaseFault& fault : world_.setup.faults) {
    if (fault.trigger != LeaseFault::Trigger::kTime) continue;
    // After every process has started.
    const Millis at = std::max(fault.at, Millis(401));
    end = std::max(end, at + fault.lasts);
    world_.schedule.After(at, [this, fault] {
      const size_t others = machines_.size() - 1;
      const size_t step = fault.of_standby && others > 0 ? 1 + world_.random.Next() % others : 0;
      Strike(fault, machines_[(Newest() + step) % machines_.size()].get());
    });
  }
  return end;
}

void ControllerGroup::Count(LeaseFault::Trigger trigger, ControllerMachine& by) {
  if (!armed_) return;
  const int count = ++counted_.at(static_cast<size_t>(trigger));
  for (const LeaseFault& fault : world_.setup.faults) {
    if (fault.trigger == trigger && fault.count == count) Strike(fault, &by);
  }
}

void ControllerGroup::Strike(LeaseFault fault, ControllerMachine* machine) {
  using enum LeaseFault::Kind;
  world_.tell("fault: " + Describe(fault));
  if (fault.kind == kDatabaseFlaky) return database_.BeFlaky(fault.lasts);
  if (fault.kind == kCommitsForgotten) on_forget(fault.forgotten);
  if (fault.kind == kDatabaseDown || fault.kind == kCommitsForgotten) {
    return database_.GoDown(fault.lasts);
  }
  const auto left = std::ranges::count_if(machines_, [](const auto& one) { return !one->lost(); });
  if (fault.kind == kMachineLost && left == 1) fault.kind = kMachineReboots;
  machine->Suffer(fault);
}

size_t ControllerGroup::Newest() const {
  size_t newest = 0;
  for (size_t i = 1; i < machines_.size(); ++i) {
    if (machines_[i]->term() > machines_[newest]->term()) newest = i;
  }
  return newest;
}

std::optional<size_t> ControllerGroup::Dial() {
  const size_t first = world_.random.Next() % machines_.size();
  for (size_t step = 0; step < machines_.size(); ++step) {
    const size_t i = (first + step) % machines_.size();
    if (machines_[i]->leads() && !machines_[i]->frozen()) return i;
  }
  return std::nullopt;
}

}  // namespace drover::simulation
