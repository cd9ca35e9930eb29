// Checks the guarantees of approvals, soaks, canaries, pauses, pairs and maintenance windows
// against the commands that operators gave, the stops that agents were sent, and the clusters' real
// health.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_GATES_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_GATES_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/campaigns/judge.h"
#include "tests/simulation/campaigns/site.h"

namespace drover::simulation {

class GateChecker {
 public:
  // All outlive it. Violations are reported to `judge`.
  GateChecker(const Schedule& schedule, const CampaignScenario& scenario, const Sites& sites,
              CampaignJudge& judge)
      : schedule_(schedule),
        scenario_(scenario),
        sites_(sites),
        judge_(judge),
        clusters_(sites.size()) {}

  // A command was accepted. Called before the state that it led to is reported.
  void OnAsked(const campaign::Asked& asked);
  void OnAsked(size_t site, const rollout::Asked& asked);

  void OnCampaign(const campaign::Campaign& campaign);
  void OnRollout(size_t site, const rollout::Rollout& rollout);
  void OnRecord(const rollout::Record& record);
  void OnAction(size_t site, const rollout::Plan& plan, const rollout::Outstanding& action);
  void OnController(bool running);
  void OnSample(size_t site);
  void OnCheck(bool passed);

 private:
  // Times of a soak are readings of SoakClock().
  struct Samples {
    int count = 0;
    Millis last{};
    bool healthy = false;  // the last one
  };
  struct RolloutFacts {
    std::string id;
    bool own = false;  // the campaign started it
    bool open = false, paused = false;
    bool no_return = false;  // its last stop needs an approval
    bool denied = false;
    bool asks = false, only_asks = false;  // what an operator sees before a command
    int approvals = 0;
    bool touched = false;
    std::set<int> stopped;  // nodes that were serving when their stop was ordered
    // How many nodes it may have stopped until the pause of an operator, or `--now`, is released.
    std::optional<size_t> manual_limit, campaign_limit;
  };
  struct ClusterFacts {
    RolloutFacts rollout;
    std::optional<Millis> changed_at;  // when the campaign last completed a rollout
    Samples samples;
    int healthy_in_wave = -1;  // the latest in which the campaign had reason to think so
    bool skipped = false, downtime_approved = false;
    campaign::Standing shown = campaign::Standing::kWaiting;
  };

  // Advances only while a running controller shows a soak.
  Millis SoakClock();
  bool WindowOpen(size_t site, Time at) const;
  void CheckStart(size_t site, Millis expected);
  void CheckStop(size_t site);
  void CheckSoak(const std::string& what, const Samples& samples, Millis from);

  const Schedule& schedule_;
  const CampaignScenario& scenario_;
  const Sites& sites_;
  CampaignJudge& judge_;
  std::vector<ClusterFacts> clusters_;
  Samples checks_;
  campaign::Phase phase_ = campaign::Phase::kPlanned;
  int wave_ = 0;
  std::set<int> approved_waves_;
  std::set<int> waived_waves_;         // an operator resumed the campaign when it had stopped there
  std::optional<Time> all_paused_at_;  // by `--now`
  bool running_ = false;
  Millis soak_clock_{};
  Time clock_read_at_{};
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_GATES_H_
