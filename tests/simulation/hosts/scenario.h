// One simulated run of host maintenance: clusters that share machines in a ring, what operators ask
// for, and what goes wrong.
#ifndef DROVER_TESTS_SIMULATION_HOSTS_SCENARIO_H_
#define DROVER_TESTS_SIMULATION_HOSTS_SCENARIO_H_

#include <cstdint>
#include <string>
#include <vector>

#include "tests/simulation/campaigns/scenario.h"

namespace drover::simulation {

// A playbook: it drains a machine, retrying while that is refused, and undrains it later.
struct Playbook {
  int machine = 0;
  Millis at{};
  Millis works{};        // from the drain to the undrain
  bool reboots = false;  // meanwhile
  bool killed = false;   // it never undrains
};

enum class ActionFault { kNone, kFails, kNoEffect, kNeverReturns };

struct HostScenario {
  uint64_t seed = 0;
  // Cluster i has a node on each of the machines 2i, 2i + 1 and 2i + 2, in a ring.
  int clusters = 2;
  bool restart_always = false;  // stopped nodes start with their machine
  std::vector<Playbook> playbooks = {};
  std::string action = {};    // of a campaign: "reboot", "patch" or none
  int campaign_machines = 0;  // the first so many; 0: all
  int at_once = 1;
  ActionFault action_fault = ActionFault::kNone;
  int faulty_machine = 0;
  std::vector<CampaignFault> faults = {};

  int machines() const { return 2 * clusters; }
};

// Until then a drain's hold does not expire.
inline constexpr Millis kSimulatedHold{90'000};

// The same seed, the same scenario.
HostScenario MakeHostScenario(uint64_t seed);

std::string MachineName(int machine);  // "m1"

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_HOSTS_SCENARIO_H_
