#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

Finding RunP49(const CheckInput& in) {
  const auto& contexts = in.world.inspection.search_contexts;
  if (!contexts) return NotChecked("the nodes did not report their search statistics", "");
  SearchContexts open;
  std::vector<std::string> nodes;
  for (const auto& [node, one] : *contexts) {
    open.scrolls += one.scrolls;
    open.points_in_time += one.points_in_time;
    if (one.scrolls + one.points_in_time > 0) nodes.push_back(node);
  }
  if (nodes.empty()) return Pass("no scroll or point-in-time context is open");
  return Warn(std::to_string(open.scrolls) + " scroll and " + std::to_string(open.points_in_time) +
                  " point-in-time contexts are open on " + Join(nodes) +
                  "; stopping a node breaks those on it, also if it is drained first",
              "let exports and other long searches finish, or make sure that they start over");
}

}  // namespace

Check P49() {
  return {.id = "P49",
          .title = "Open search contexts",
          .asks = "GET _nodes/stats/indices/search: scroll_current and point_in_time_current",
          .repeat = Repeat::kOnce,
          .run = &RunP49};
}

}  // namespace drover::rollout
