#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr double kHeapLimit = 75.0;

Finding RunP20(const CheckInput& in) {
  std::vector<std::string> found, unknown;
  for (const NodeView& node : in.world.cluster.nodes) {
    if (!node.heap_used_percent || !node.breaker_trips) {
      unknown.push_back(node.name);
      continue;
    }
    if (*node.heap_used_percent >= kHeapLimit) {
      found.push_back(node.name + " uses " +
                      std::to_string(static_cast<int>(*node.heap_used_percent)) + "% of its heap");
    }
    if (*node.breaker_trips > 0) {
      found.push_back(node.name + " has tripped a circuit breaker " +
                      Times(static_cast<int64_t>(*node.breaker_trips)) + " since it started");
    }
  }
  // A warning: between two collections the heap of a healthy node passes the limit as well.
  if (!found.empty()) {
    return Warn("GET _nodes/stats: " + Join(found) +
                    "; while a node is down, the others take over its load",
                "monitor heap usage for a few minutes; upgrade at a quiet time, or add memory");
  }
  if (!unknown.empty()) {
    return NotChecked("heap and breakers of " + Join(unknown) + " are not known (GET _nodes/stats)",
                      "check that these nodes are reachable");
  }
  return Pass("every node uses less than 75% of its heap, no breaker has tripped");
}

}  // namespace

Check P20() {
  return {.id = "P20",
          .title = "Heap usage",
          .asks = "GET _nodes/stats/jvm,breaker: heap_used_percent, tripped",
          .repeat = Repeat::kOnce,
          .run = &RunP20};
}

}  // namespace drover::rollout
