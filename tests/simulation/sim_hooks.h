// The hooks of one node, and what must hold of them.
#ifndef DROVER_TESTS_SIMULATION_SIM_HOOKS_H_
#define DROVER_TESTS_SIMULATION_SIM_HOOKS_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "controller/rollout/rollout.h"

namespace drover::simulation {

class Promises;
class SimCluster;

inline const rollout::HooksSpec kSimHooks = {{"silence", "lb"}, {"smoke"}};

// Null if `verb` is no hook.
const rollout::RunHook* HookOf(const rollout::Verb& verb);

// Of all nodes, by their names.
class SimHooks {
 public:
  SimHooks(Promises& promises, const SimCluster& cluster)
      : promises_(promises), cluster_(cluster) {}

  // While they fail, a run takes effect all the same and an undo does not.
  void SetFailing(const std::string& node, bool failing);
  // Two controllers know nothing of each other's hooks.
  void OnSecondController() { two_controllers_ = true; }
  // The checks apply again, except to nodes whose hooks either controller has ordered.
  void OnOneController();

  void OnAction(const rollout::Rollout& committed, const rollout::Outstanding& action);
  void OnCommitted(const rollout::Rollout& rollout);
  rollout::OperationEnd Act(const OperationId& id, const rollout::RunHook& hook, bool stopped);
  // What the agent says of a hook that it had begun before it was restarted.
  rollout::OperationEnd Examine(const rollout::RunHook& hook);
  // The order `id` stops the node's container.
  void OnStop(const OperationId& id, const std::string& node);
  // The faults are long over.
  void CheckEnd(const rollout::Rollout& rollout);

 private:
  using Key = std::pair<std::string, std::string>;  // node, hook

  bool Serves(const std::string& node) const;
  bool Exempt(const std::string& node);

  Promises& promises_;
  const SimCluster& cluster_;
  std::set<std::string> failing_, inherited_;
  std::map<std::string, bool> found_down_;  // when the node's last `run` was ordered
  std::set<std::string> failed_while_down_;
  bool two_controllers_ = false, ever_failed_ = false;
  std::set<Key> applied_;    // `run` took effect, and no `undo` for a serving node has since
  std::set<Key> told_down_;  // of those: `undo` has run for a node that does not serve
  std::set<OperationId> acted_;
  // An attempt ends with a pause or an undo. Each run belongs to the one in which it was ordered.
  std::map<Key, int> attempt_;
  std::map<OperationId, int> attempt_of_run_;
  std::set<std::pair<Key, int>> ran_;
  std::set<OperationId> gated_stops_;  // outstanding, of nodes that served when they were ordered
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SIM_HOOKS_H_
