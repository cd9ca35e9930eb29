// Maintenance windows: whether a rollout may begin now, and when next. Which times they are is
// worked out where there are clocks and time zones (driver/open_times.h).
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_WINDOWS_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_WINDOWS_H_

#include <array>
#include <string>
#include <vector>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

inline constexpr char kWindowCheck[] = "P40";

// The time in which one that takes `takes` may begin now or, where none is open for as long, the
// next one; null: it fits into none.
const OpenTime* NextOpening(const OpenTimes& open, Time now, Millis takes);

// As in a cluster file, from Monday.
inline constexpr std::array<const char*, 7> kDayNames = {"mon", "tue", "wed", "thu",
                                                         "fri", "sat", "sun"};
std::string ClockText(int minutes);  // "22:00"
// "sat, sun 22:00–04:00 Europe/Berlin".
std::string Describe(const Window& window);

// P40 for a rollout that begins, or stops its first member, at `world.at`: blocks where it may not.
// The same in a plan is a warning, as a plan may start later.
CheckResult CheckWindows(const PlanRequest& request, const ClusterSpec& spec, const World& world,
                         Millis takes);
CheckResult AsPlanned(CheckResult result);
// P39, which also applies until the first stop.
CheckResult CheckPin(const PlanRequest& request, const ClusterSpec& spec, const World& world);

// Puts a result in the place of the same check's.
void Replace(const CheckResult& now, std::vector<CheckResult>* checks);
const CheckResult* FindCheck(const std::vector<CheckResult>& checks, const std::string& id);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_WINDOWS_H_
