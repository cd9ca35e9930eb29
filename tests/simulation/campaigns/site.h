// One cluster of a campaign with its hosts and agents, and the network that leads there.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_SITE_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_SITE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/campaigns/scenario.h"
#include "tests/simulation/sim_reach.h"

namespace drover::simulation {

class Site {
 public:
  using Tell = std::function<void(const std::string&)>;

  // `number` is its index. What is given by reference outlives it.
  Site(Schedule& schedule, Random& random, const CampaignScenario& scenario, int number,
       const Tell& tell);

  const std::string& name() const { return name_; }
  const Surroundings& around() const { return around_; }
  const rollout::ClusterSpec& spec() const { return spec_; }
  SimCluster& cluster() { return cluster_; }
  SimNetwork& network() { return network_; }
  Promises& promises() { return promises_; }
  const rollout::OpenTimes& open_times() const { return open_times_; }

  // Of a fault that strikes at a write of an agent's journal.
  void Arm(const Fault& fault);
  void Begin(const Fault& fault);
  void End(const Fault& fault);
  // Whatever is broken is mended.
  void Heal();
  // Starts what does not run, as an operator does where the cluster lacks it.
  void StartByHand();

  // Another rollout of it begins, and goes to this version; empty: it changes none.
  void OnRollout(const std::string& version);
  // Whether a verb has stopped the container of that node, and none has started it.
  bool IsDown(const std::string& node) const;
  // Whether every member's file and container are of that version.
  bool Runs(const std::string& version) const;
  // Whether the cluster answers a call that is made now.
  bool Answers();

  int jobs = 0;  // reindexes, restores and rehearsals that hold its lock

 private:
  void AddHost(int i, const std::string& name);

  const std::string name_;
  Random& random_;
  SimCluster cluster_;
  Promises promises_;
  SimRest rest_;
  SimNetwork network_;
  std::vector<std::unique_ptr<SimHost>> hosts_;
  std::vector<std::unique_ptr<SimAgent>> agents_;
  Surroundings around_;
  rollout::ClusterSpec spec_;
  rollout::OpenTimes open_times_;
};

using Sites = std::vector<std::unique_ptr<Site>>;

void RecordOutages(const Sites& sites, bool controller_works);
Exemptions ExemptionsOf(const Sites& sites);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_SITE_H_
