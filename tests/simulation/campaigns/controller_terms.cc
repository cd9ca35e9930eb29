// A controller with campaigns that shares its database with standbys.
#include <utility>

#include "tests/simulation/campaigns/controller.h"

namespace drover::simulation {

void FleetController::BeginTerm() {
  // Connections from before a reboot.
  for (size_t i = 0; i < world_.sites.size(); ++i)
    world_.sites[i]->network().OnControllerDied(port(i));
  Start();
}

void FleetController::OnFrozen() {
  for (size_t i = 0; i < world_.sites.size(); ++i)
    world_.sites[i]->network().OnControllerSilent(port(i));
}

ControllerMachine::Write FleetController::WithCommand(ControllerMachine::Write write) const {
  return [this, report = shared_->on_commit, write = std::move(write)] {
    shared_->on_commit = report;
    Status status = write();
    shared_->on_commit = nullptr;
    return status;
  };
}

}  // namespace drover::simulation
