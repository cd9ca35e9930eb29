// See drover.control.v1.PlanRepairResponse.
#ifndef DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_REPORT_H_
#define DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_REPORT_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/repair/advice.h"
#include "controller/rollout/rollout.h"

namespace drover::driver {

struct RepairTrial {
  std::string node, version;
  rollout::StartCheck result;
};

struct RepairReport {
  std::vector<rollout::DiagnosedNode> nodes;  // also those that run
  std::vector<rollout::Advice> advice, afterwards;
  std::vector<RepairTrial> trials;
  std::optional<rollout::Plan> plan;
  std::vector<rollout::CheckResult> checks;

  // Unless it has that already.
  void Advise(const rollout::Advice& one) {
    if (std::ranges::count(advice, one) == 0) advice.push_back(one);
  }
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_REPAIR_REPAIR_REPORT_H_
