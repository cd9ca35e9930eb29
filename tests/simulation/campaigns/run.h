// One simulated campaign: the real engines, drivers and store among simulated clusters and
// operators, in virtual time from one seed.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_RUN_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_RUN_H_

#include <string>
#include <vector>

#include "tests/simulation/campaigns/scenario.h"
#include "tests/simulation/exemptions.h"
#include "tests/simulation/standbys/database.h"

namespace drover::simulation {

struct CampaignOutcome {
  // Empty: every promise held, and the campaign came to an end.
  std::string violation;
  campaign::Campaign campaign;  // at the end
  int touched = 0;              // clusters of which a member was stopped
  Millis took{};                // virtual
  std::vector<std::string> history = {};
  LeaseCounts lease = {};  // with standbys
  Exemptions exemptions = {};
};

// The same scenario gives the same outcome.
CampaignOutcome SimulateCampaign(const CampaignScenario& scenario, bool with_history = false);

// What a person needs of a run that failed: the seed, the shortest list of faults, the history.
std::string Report(const CampaignScenario& scenario);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_RUN_H_
