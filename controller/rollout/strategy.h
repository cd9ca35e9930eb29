// The steps in which the kinds of rollout differ. Each kind has a directory that defines its steps.
#ifndef DROVER_CONTROLLER_ROLLOUT_STRATEGY_H_
#define DROVER_CONTROLLER_ROLLOUT_STRATEGY_H_

#include <span>
#include <string>
#include <vector>

#include "controller/rollout/event.h"
#include "controller/rollout/gate/stop_gate.h"

namespace drover::rollout {

// A step at which node `i` is polled.
struct NodePoll {
  void (*ask)(Engine& e, int i);
  void (*on_container)(Engine& e, int i, const ContainerSeen& seen);
};

struct Steps {
  std::vector<CheckResult> (*preflight)(const Plan& plan, const World& world);
  // The plan is stale if the cluster has changed since. What is rolled back or repaired often has.
  bool needs_planned_state = true;
  // The preflight checks have passed.
  void (*begin)(Engine& e, const World& world);
  // The images are on the hosts, and `world` describes them.
  void (*check_images)(Engine& e, const World& world);
  // A batch stops once all of these pass, in this order.
  std::span<const GateRule> gate;
  // FREEZE, or STOP where there are no shards to flush and so no second pass.
  MemberStep after_first_pass = MemberStep::kFreeze;
  // Whether node `i` may begin its current step, or has to wait for other nodes.
  bool (*may_begin)(const Engine& e, int i);
  NodePoll left;
  NodePoll joined;
  // A batch has failed, and the rollout pauses. Returns an addition to the reason.
  std::string (*on_failure)(Engine& e);
  void (*finish)(Engine& e);
  void (*on_final_observation)(Engine& e, const Observed& seen);
  // Adds to the outcome what the cluster contains, and whether it works.
  void (*report)(Engine& e, const World& world);
};

Steps RollingSteps();
Steps FullRestartSteps();
Steps ServiceSteps();
// A rollback changes the nodes with `steps`: one by one in tier 1, otherwise all at once.
Steps RollbackSteps(Steps steps);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_STRATEGY_H_
