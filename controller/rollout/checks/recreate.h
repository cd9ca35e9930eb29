// The parts of P31: what recreating one container changes.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_RECREATE_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_RECREATE_H_

#include <string>
#include <vector>
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {

struct RecreateFindings {
  std::vector<Problem> harms = {};   // block, and cannot be waived
  std::vector<Problem> losses = {};  // block, and can be waived
  std::vector<Problem> unknown = {};
  std::vector<Problem> changes = {};  // only warn
};

// Sorts the differences of `match`, which has a container. `data` are its data paths.
void JudgeDifferences(const CheckInput& in, const Match& match,
                      const std::vector<std::string>& data, RecreateFindings* found);

// Whether a mount at `destination` hides the OpenSearch program of the image.
bool HidesProgram(const std::string& destination);

// Why the container of `match` has no ServiceView::comparison.
Problem NotCompared(const Match& match);

inline constexpr char kShowHostToAgent[] =
    "if the agent runs in a container, give it --pid=host and mount the data directories and "
    "/var/lib/docker/volumes at their host paths";

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_RECREATE_H_
