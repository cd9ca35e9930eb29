// Once the faults are over, answers whatever waits for a person.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_OPERATOR_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_OPERATOR_H_

#include <functional>
#include <map>
#include <utility>

#include "tests/simulation/campaigns/controller.h"

namespace drover::simulation {

class CampaignOperator {
 public:
  // `leader` returns the controller to ask. The others outlive it.
  CampaignOperator(std::function<FleetController&()> leader, Sites& sites, Random& random)
      : leader_(std::move(leader)), sites_(sites), random_(random) {}

  // Called at regular intervals.
  void Act();

 private:
  void FixCluster(int site);
  void FixCampaign();

  const std::function<FleetController&()> leader_;
  Sites& sites_;
  Random& random_;
  int resumes_ = 0;
  // By site: consecutive calls that found it in this state.
  std::map<int, int> restoring_, leaderless_, paused_;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_OPERATOR_H_
