// A host is drained by one restart rollout for each cluster or service that has nodes on it. These
// are the parts of a plan request and of an observation that tie those rollouts together.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_DRAIN_REQUEST_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_DRAIN_REQUEST_H_

#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace drover::rollout {

struct DrainRequest {
  std::string host = {};
  // The IDs of all rollouts of the drain. The first one runs the action.
  std::vector<std::string> rollouts = {};
  std::string reason = {};
  Millis duration{};  // until a hold without an action expires

  // From the host's policy. Empty: the nodes stay down until an operator undrains the host.
  std::string action = {};
  // Either one replaces the action's own condition.
  bool always = false;
  std::optional<Time> booted_before = {};
  std::string campaign = {};
  // Taken when the campaign drained another host of the cluster, so this rollout takes none.
  std::string earlier_snapshot = {};

  // Set by the planner: the cluster cannot spare the host, and the operator accepts the downtime.
  bool outage = false;
  // Set by the planner: every endpoint that answered leads to a node on the host.
  bool hides_cluster = false;
  bool operator==(const DrainRequest&) const = default;
};

// The numbers are stored: add new values at the end.
enum class ActionState { kNotRun, kRunning, kDone, kFailed };

// The other rollouts of a drain, as they are committed. Each text names the first rollout that it
// applies to, and is empty if there is none.
struct DrainPeers {
  std::string ended = {};     // has failed, was aborted or never started
  std::string paused = {};    // is paused or pausing, and does not hold its nodes
  std::string at_gate = {};   // has not passed its stop gate
  std::string not_safe = {};  // is at its gate, which did not pass just now
  std::string not_held = {};  // has not confirmed just now that its nodes are down
  bool released = false;      // one of them was told to start its nodes
  // Of the first rollout.
  ActionState action = ActionState::kNotRun;
  std::string action_result = {};
  std::optional<Time> until = {};
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_DRAIN_REQUEST_H_
