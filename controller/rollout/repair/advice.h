// What the owner of a node that does not start can do.
#ifndef DROVER_CONTROLLER_ROLLOUT_REPAIR_ADVICE_H_
#define DROVER_CONTROLLER_ROLLOUT_REPAIR_ADVICE_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/repair/diagnosis.h"

namespace drover::rollout {

// See drover.control.v1.Advice.
struct Advice {
  std::string text, command = {};
  bool data_is_unusable = false;  // the backups belong after it
  bool operator==(const Advice&) const = default;
};

// Why no version may be started on the node's data; nothing if one may.
std::optional<Advice> DataObstacle(const DiagnosedNode& node);

// Why Docker would not start its container; nothing if its ports are free.
std::optional<Advice> PortObstacle(const DiagnosedNode& node);

// The last run of the node's container.
TrialRun LastRun(const DiagnosedNode& node);

// For a run that has exited. Nothing if Drover knows no fix.
std::optional<Advice> AdviceForExit(const DiagnosedNode& node, const TrialRun& run);

// For the last run of the node's container.
std::optional<Advice> AdviceForLastRun(const DiagnosedNode& node);

// The services that a repair to `version` leaves stopped, or on another version.
std::vector<Advice> AdviceAfterRepair(const std::vector<DiagnosedNode>& nodes, const World& world,
                                      const std::string& version);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_REPAIR_ADVICE_H_
