#include <string>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

Finding RunP29(const CheckInput& in) {
  const std::string& other = in.world.other_rollout;
  if (other.empty()) return Pass("no other rollout of " + in.spec.name + " is active");
  if (const std::string& host = in.world.other_drains; !host.empty()) {
    return Block("host " + host + " is in maintenance (rollout " + other + ")",
                 "wait until that is over; drover host show " + host + " says who drained it");
  }
  return Block("rollout " + other + " of " + in.spec.name +
                   (in.world.other_works ? " is still active" : " is paused"),
               in.world.other_works ? "wait for it: drover rollout watch " + other
                                    : "to see how to go on or back: drover status " + in.spec.name);
}

}  // namespace

Check P29() {
  return {.id = "P29",
          .title = "Concurrent rollouts",
          .asks = "the controller's own rollouts",
          .not_waivable = "two rollouts of one cluster would stop nodes at the same time",
          .needs_cluster = false,
          .of_services = true,
          .of_other_rollout = true,
          .without_work = true,
          .repeat = Repeat::kNeverChanges,
          .run = &RunP29};
}

}  // namespace drover::rollout
