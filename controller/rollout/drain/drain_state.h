// The durable state of a rollout that drains a host.
#ifndef DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAIN_STATE_H_
#define DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAIN_STATE_H_

#include <optional>
#include <string>

#include "common/base/time.h"
#include "controller/rollout/planning/drain_request.h"

namespace drover::rollout {

// In order; a drain never goes back. The numbers are stored.
enum class DrainStage {
  kStopping,
  kDrained,   // the nodes of all its rollouts are down
  kReleased,  // the nodes start once the host is back
  kReturned,  // they were told to start, and the rollout goes on as a restart
};

struct DrainState {
  DrainStage stage = DrainStage::kStopping;
  std::optional<Time> gate_passed_at;  // unset if the latest evaluation did not pass
  std::optional<Time> confirmed_at;    // its nodes were down, and the others in the cluster
  std::optional<Time> drained_at;
  std::optional<Time> until;   // the rollout pauses then, and its nodes stay down
  bool had_map_count = false;  // vm.max_map_count was sufficient before the maintenance
  std::string host_problem;    // what the maintenance has broken, although the nodes can start

  // The other rollouts copy `action` and `action_result` from the first.
  ActionState action = ActionState::kNotRun;
  std::string action_result;
  std::string boot_id;  // before an action that reboots; otherwise empty
  bool operator==(const DrainState&) const = default;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAIN_STATE_H_
