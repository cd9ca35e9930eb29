// Runs a scenario of host maintenance to its end, and judges it.
#ifndef DROVER_TESTS_SIMULATION_HOSTS_RUN_H_
#define DROVER_TESTS_SIMULATION_HOSTS_RUN_H_

#include <string>
#include <vector>

#include "controller/campaign/campaign.h"
#include "tests/simulation/exemptions.h"
#include "tests/simulation/hosts/scenario.h"

namespace drover::simulation {

struct HostOutcome {
  std::string violation;  // the first; empty if there is none
  std::vector<std::string> history;
  int drained = 0;  // playbooks that were told that their machine may go
  int expired = 0;  // of them, those whose hold expired
  int actions = 0;
  int commits = 0;  // of rollouts
  campaign::Campaign campaign;
  Exemptions exemptions = {};
};

HostOutcome SimulateHosts(const HostScenario& scenario, bool with_history = false);

// Runs it again, and returns its history and violation.
std::string Report(const HostScenario& scenario);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_HOSTS_RUN_H_
