#include <string>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/windows.h"

namespace drover::rollout {
namespace {

// A drain has neither --outside-window nor --wait-for-window.
std::string StartOutside(const CheckInput& in) {
  return (in.request.drain ? "--waive P40" : "--outside-window") + std::string(" --reason TEXT");
}

std::string StartThen(const CheckInput& in) {
  const std::string early =
      "or add --wait-for-window to take the snapshot now and stop nodes then; ";
  return "start it then; " + (in.request.drain ? "" : early) + "or start now with " +
         StartOutside(in);
}

std::string Takes(const CheckInput& in) {
  return "the rollout is expected to take " + FormatDuration(in.expected);
}

Finding RunP40(const CheckInput& in) {
  if (in.spec.windows.empty()) return Pass("the cluster file has no maintenance windows");
  if (in.request.kind == Kind::kRollback)
    return Pass("maintenance windows do not apply to rollbacks");
  if (in.request.repair) return Pass("maintenance windows do not apply to repairs");
  if (in.request.adopt) return Pass("an upgrade that is already in progress may finish");
  const OpenTimes& open = in.world.open;
  if (!open.error.empty()) {
    return Block("the maintenance windows cannot be evaluated: " + open.error,
                 "fix that, or start now with " + StartOutside(in));
  }
  const Time now = in.world.at;
  const OpenTime* const next = NextOpening(open, now, in.expected);
  if (next == nullptr) {
    const std::string early = in.request.wait_for_window || in.request.drain
                                  ? ""
                                  : "take the snapshot early with --wait-for-window, ";
    return Block(
        Takes(in) + ", and no maintenance window is that long",
        early +
            "add a longer window to the cluster file and run drover cluster apply FILE, or "
            "start with " +
            StartOutside(in));
  }
  if (next->from <= now) return Pass("open until " + next->closes);
  if (in.request.wait_for_window) {
    return Pass("no node stops before the maintenance window that opens " + next->opens);
  }
  const OpenTime& first = open.times.front();
  if (first.from > now) {
    return Block("no maintenance window is open; the next one opens " + next->opens, StartThen(in));
  }
  return Block(Takes(in) + ", and the maintenance window closes " + first.closes +
                   "; the next one that is long enough opens " + next->opens,
               StartThen(in));
}

}  // namespace

Check P40() {
  return {.id = kWindowCheck,
          .title = "Maintenance window",
          .asks = "windows in the cluster file; the controller's clock",
          .needs_cluster = false,
          .of_services = true,
          .of_time = true,
          .repeat = Repeat::kByStopGate,
          .run = &RunP40};
}

CheckResult CheckWindows(const PlanRequest& request, const ClusterSpec& spec, const World& world,
                         Millis takes) {
  const std::vector<Match> none;
  return Judge(P40(), RunP40({request, spec, world, none, takes}), request);
}

}  // namespace drover::rollout
