// What the owner can do about mounted paths that a node cannot use.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_PATH_ADVICE_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_PATH_ADVICE_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/model/path_fault.h"

namespace drover::rollout {

struct PathAdvice {
  std::string problem;
  std::string remedy;        // a phrase that leads to `command`
  std::string command = {};  // for a root shell on the node's host; may be empty

  // The remedy with its command, for running text.
  [[nodiscard]] std::string InOneLine() const;
};

// What the commands need to know of the node.
struct PathOwner {
  std::string name, host, image;
  std::string container = {};
};

// For the first fault, and for the other sources that are lost in the same way.
std::optional<PathAdvice> AdviseOnPaths(const std::vector<PathFault>& faults,
                                        const PathOwner& node);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_HEALTH_PATH_ADVICE_H_
