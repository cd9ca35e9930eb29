#include "tests/simulation/hosts/scenario.h"

#include <array>

#include "tests/simulation/random.h"

namespace drover::simulation {

std::string MachineName(int machine) { return "m" + std::to_string(machine + 1); }

HostScenario MakeHostScenario(uint64_t seed) {
  using enum FaultKind;
  static constexpr std::array kKinds = {kControllerDiesBeforeCommit,
                                        kControllerDiesAfterCommit,
                                        kControllerDies,
                                        kCommitsFail,
                                        kAgentDies,
                                        kLinkDown,
                                        kMessagesDoubled,
                                        kHostReboots,
                                        kEngineDown,
                                        kNodeKilled,
                                        kRecoveryStuck,
                                        kCallsFail,
                                        kPause,
                                        kResume,
                                        kAbort};
  Random random(seed ^ 0x686f737473U);
  HostScenario scenario;
  scenario.seed = seed;
  scenario.clusters = 2 + random.Below(2);
  scenario.restart_always = random.Chance(50);
  if (random.Chance(50)) {
    scenario.action = random.Chance(70) ? "reboot" : "patch";
    scenario.at_once = 1 + random.Below(3);
    if (random.Chance(40)) scenario.action_fault = static_cast<ActionFault>(1 + random.Below(3));
    scenario.faulty_machine = random.Below(scenario.machines());
  }
  for (int left = random.Below(3) + (scenario.action.empty() ? 1 : 0); left > 0; --left) {
    scenario.playbooks.push_back({random.Below(scenario.machines()), random.Between(1'000, 20'000),
                                  random.Between(10'000, 120'000), random.Chance(50),
                                  random.Chance(25)});
  }
  for (int left = random.Below(4); left > 0; --left) {
    CampaignFault fault;
    fault.site = random.Below(scenario.clusters);
    fault.at_campaign = random.Chance(30);
    fault.fault = MakeFault(kKinds[static_cast<size_t>(random.Below(kKinds.size()))], 3, random);
    scenario.faults.push_back(fault);
  }
  return scenario;
}

}  // namespace drover::simulation
