// See drover.control.v1.PlanRepairResponse.
#ifndef DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_REPORT_H_
#define DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_REPORT_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/repair/advice.h"
#include "controller/rollout/rollout.h"
#include "controller/rollout/route/route.h"

namespace drover::driver {

struct RepairTrial {
  std::string node, version;
  rollout::StartCheck result;
};

// See drover.control.v1.VolumeNeed.
struct VolumeNeed {
  size_t node = 0;  // in RepairReport::nodes
  bool movable = false, blocks_repair = false, lacks_data = false;
  std::vector<std::string> unused_volumes = {};
  rollout::CheckResult check = {};
};

struct RepairReport {
  std::vector<rollout::DiagnosedNode> nodes;  // also those that run
  std::vector<rollout::Advice> advice, afterwards;
  std::vector<RepairTrial> trials;
  std::optional<rollout::Plan> plan;
  std::vector<rollout::CheckResult> checks;
  std::vector<VolumeNeed> volume_needs;
  rollout::Route route;  // if it is a decision, its choices apply instead of a repair

  // Adds it to `advice` or to `afterwards`, unless that list has it already.
  enum class When { kNow, kAfterwards };
  void Advise(const rollout::Advice& one, When when = When::kNow) {
    std::vector<rollout::Advice>& list = when == When::kNow ? advice : afterwards;
    if (std::ranges::count(list, one) == 0) list.push_back(one);
  }
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_REPORT_H_
