#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/recreate.h"

namespace drover::rollout {
namespace {

Finding RunP44(const CheckInput& in) {
  std::vector<Problem> attached, unknown;
  for (const Match& match : in.matches) {
    if (match.service == nullptr || !match.service->container) continue;
    const auto& comparison = match.service->comparison;
    if (!comparison) {
      unknown.push_back(NotCompared(match));
    } else if (!comparison->foreground_pids.empty()) {
      attached.push_back(ProblemAt(
          Place(*match.spec),
          "compose up runs in the foreground (process " +
              std::to_string(comparison->foreground_pids.front()) +
              "); when the container stops, it can exit and take the whole project down",
          "run the project detached. In a systemd unit: Type=oneshot, RemainAfterExit=yes, "
          "ExecStart=docker compose up -d. Switching stops the project once, so change one host "
          "at a time"));
    } else if (!comparison->foreground_error.empty()) {
      unknown.push_back({match.spec->host + ": " + comparison->foreground_error,
                         "check with ps that no compose up without -d runs this project"});
    }
  }
  if (!attached.empty()) return BlockOf(attached);
  if (!unknown.empty()) return NotCheckedOf(unknown);
  return Pass("no host's process list has a foreground compose up of these projects");
}

}  // namespace

Check P44() {
  return {.id = "P44",
          .title = "Foreground Compose processes",
          .asks = "the process list of each host",
          .needs_cluster = false,
          .of_services = true,
          .relies_on = {.containers = true},
          .repeat = Repeat::kAfterDelay,
          .run = &RunP44};
}

}  // namespace drover::rollout
