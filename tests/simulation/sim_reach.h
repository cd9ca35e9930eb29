// What a controller process does to one cluster and its hosts, and what it hears from them.
#ifndef DROVER_TESTS_SIMULATION_SIM_REACH_H_
#define DROVER_TESTS_SIMULATION_SIM_REACH_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controller/rollout/observe_options.h"
#include "tests/simulation/sim_network.h"
#include "tests/simulation/sim_rest.h"
#include "tests/simulation/standbys/machine.h"

namespace drover::simulation {

// What a controller can reach. All of it outlives the controller.
struct Surroundings {
  Schedule& schedule;
  Random& random;
  SimCluster& cluster;
  SimRest& rest;
  SimNetwork& network;
  std::vector<std::unique_ptr<SimHost>>& hosts;
  Promises& promises;
  // A line of the run's history; does nothing where nobody asked for it.
  std::function<void(const std::string&)> tell;
  std::vector<rollout::Window> windows = {};
};

class SimReach : public ControllerPort {
 public:
  // The world as a plan is made of it.
  // A host that is not connected shows no projects, unless `assume_connected`.
  rollout::World Observe(bool with_hosts, bool assume_connected = false);
  // The same where the cluster does not answer: its hosts still do.
  rollout::World ObserveDown(bool with_hosts, const std::string& error);

  // A cluster file that was applied after the plan was made.
  void Apply(rollout::ClusterSpec file) { applied_file_ = std::move(file); }

  bool answers() const override { return alive() && !Frozen(); }
  void OnConnected(int host) override;
  void OnLost(int host) override;
  void OnReport(int host);
  void OnEnd(int host, const OperationId& id, const rollout::OperationEnd& end) override;

 protected:
  SimReach(std::string name, const Surroundings& around)
      : name_(std::move(name)), around_(around) {}

  // Of the process: grows with each of its deaths. An answer to an earlier one is lost.
  virtual uint64_t current_life() const = 0;
  // The newest rollout of the cluster that is durable.
  virtual const rollout::Rollout& rollout() const = 0;
  // Hands an event to that rollout. `then` runs once it is committed.
  virtual void Give(rollout::EventBody body, std::function<void()> then = nullptr) = 0;

  void Act(const rollout::Outstanding& action);
  bool Frozen() const { return machine_ != nullptr && machine_->frozen(); }
  // Another controller has begun a later term.
  bool Replaced() const { return machine_ != nullptr && !machine_->has_newest_term(); }

  const std::string name_;
  Surroundings around_;
  std::optional<rollout::ClusterSpec> applied_file_;
  ControllerMachine* machine_ = nullptr;  // null: the only controller

 private:
  struct Performer;
  // Only what `options` fetch in production. With an `error`, the cluster has not answered.
  rollout::World Fetch(const rollout::ObserveOptions& options, const std::string& error = "");
  rollout::ContainerReports Reports() const;
  void SendRest(SimRest::Call call, SimRest::Reply reply);
  // Through the agents, a call needs a running node whose agent stays connected.
  void Transmit(SimRest::Call call, SimRest::Reply reply);
  void SendOrder(std::function<void()> send);
  void Answer(uint64_t life, const rollout::EventBody& body);
  rollout::CopyEnded Copy(const rollout::ActionId& id, rollout::CopyStage stage);
  void FollowSnapshot(uint64_t life, const rollout::ActionId& id, const std::string& name);
  // The host of that name; of several members on one, the one that the action's id names.
  int HostOf(const std::string& name, const std::string& id) const;
  bool AllConnected(const std::string& host) const;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SIM_REACH_H_
