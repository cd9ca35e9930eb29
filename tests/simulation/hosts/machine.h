// A machine with a node of each of several clusters, and the part of its agent that runs actions.
#ifndef DROVER_TESTS_SIMULATION_HOSTS_MACHINE_H_
#define DROVER_TESTS_SIMULATION_HOSTS_MACHINE_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/campaigns/site.h"
#include "tests/simulation/hosts/scenario.h"

namespace drover::simulation {

class Machine {
 public:
  using Reply = std::function<void(const rollout::OperationEnd&)>;

  // Its nodes are those of `sites` on a host of its name. All arguments outlive it.
  Machine(Schedule& schedule, const HostScenario& scenario, int number, const Sites& sites);

  const std::string& name() const { return name_; }
  // Adds what its agent reports.
  void Describe(rollout::HostView* view) const;

  // An order that has reached the agent. One that it knows is answered from its journal.
  void Receive(const rollout::OperationOrder& order, const Reply& reply);
  void Reboot(bool returns = true);
  // Something other than an action has restarted it, so its nodes may start by themselves.
  void Disturb() { disturbed_at_ = schedule_.now(); }

  // Empty if none runs.
  std::string RunningNode() const;
  bool is_up() const { return places_.front().host().up(); }
  bool is_gone() const { return gone_; }
  bool action_is_running() const { return action_is_running_; }
  int actions() const { return actions_; }
  bool action_worked() const { return action_worked_; }
  const std::optional<Time>& disturbed_at() const { return disturbed_at_; }
  const std::string& violation() const { return violation_; }

 private:
  struct Place {
    Site* site;
    int index;
    SimHost& host() const { return *site->around().hosts[static_cast<size_t>(index)]; }
  };

  rollout::OperationEnd Finish(const std::string& action);

  Schedule& schedule_;
  const HostScenario& scenario_;
  const int number_;
  const std::string name_;
  std::vector<Place> places_;
  std::map<OperationId, std::optional<rollout::OperationEnd>> journal_;
  std::map<OperationId, Reply> replies_;
  int boots_ = 1, actions_ = 0;
  bool gone_ = false, action_is_running_ = false, action_worked_ = false;
  std::optional<Time> disturbed_at_;
  std::string violation_;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_HOSTS_MACHINE_H_
