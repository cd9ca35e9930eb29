#include "controller/driver/open_times.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/time_zone.h"
#include "controller/rollout/control.h"
#include "controller/rollout/gate/opening.h"
#include "controller/rollout/planning/windows.h"

namespace drover::driver {
namespace {

// One that began the day before yesterday may touch one of yesterday, and that is open now.
constexpr int kDaysBack = 2;
constexpr int kDaysAhead = 15;

void Add(const rollout::Window& window, const TimeZone& zone, Time now,
         std::vector<rollout::OpenTime>* times) {
  const int64_t today = zone.DayAt(now);
  for (int64_t day = today - kDaysBack; day <= today + kDaysAhead; ++day) {
    const auto& days = window.days;
    if (std::find(days.begin(), days.end(), WeekdayOf(day)) == days.end()) continue;
    const Time from = zone.At(day, window.from);
    const Time until = zone.At(window.to > window.from ? day : day + 1, window.to);
    if (until <= from) continue;  // the clocks skip it
    times->push_back({from, until, zone.Format(from), zone.Format(until)});
  }
}

void Merge(std::vector<rollout::OpenTime>* times) {
  std::sort(times->begin(), times->end(),
            [](const auto& a, const auto& b) { return a.from < b.from; });
  std::vector<rollout::OpenTime> merged;
  for (rollout::OpenTime& time : *times) {
    if (merged.empty() || time.from > merged.back().until) {
      merged.push_back(std::move(time));
    } else if (time.until > merged.back().until) {
      merged.back().until = time.until;
      merged.back().closes = std::move(time.closes);
    }
  }
  *times = std::move(merged);
}

// For a rollout that begins now.
rollout::CheckResult CheckNow(const rollout::Plan& plan, Time now, Millis takes,
                              const std::optional<rollout::ClusterSpec>& applied) {
  const rollout::ClusterSpec& spec = applied ? *applied : plan.spec;
  rollout::World world;
  world.at = now;
  world.open = OpenTimesOf(spec.windows, now);
  return rollout::CheckWindows(plan.request, spec, world, takes);
}

}  // namespace

rollout::OpenTimes OpenTimesOf(const std::vector<rollout::Window>& windows, Time now) {
  rollout::OpenTimes open;
  for (const rollout::Window& window : windows) {
    const StatusOr<TimeZone> zone = TimeZone::Load(window.zone);
    if (!zone.ok()) return {{}, Message(zone.status())};
    Add(window, *zone, now, &open.times);
  }
  Merge(&open.times);
  std::erase_if(open.times, [now](const auto& time) { return time.until <= now; });
  return open;
}

Status MayStart(const rollout::Plan& plan, Time now, Refusal* refusal,
                const std::optional<rollout::ClusterSpec>& applied) {
  if (!plan.Startable()) {
    refusal->reason = RefusalReason::kCheck;
    refusal->checks = plan.checks;
    return FailedPrecondition("plan " + plan.id.str() + " cannot start: a check blocks");
  }
  if (plan.HasNoWork()) {
    refusal->reason = RefusalReason::kStale;
    return FailedPrecondition("plan " + plan.id.str() + " has nothing to start: " +
                              (plan.request.from_files ? "the containers match their files"
                                                       : "the cluster runs its target"));
  }
  const rollout::CheckResult window = CheckNow(plan, now, plan.ExpectedInWindow(), applied);
  if (window.verdict != rollout::Verdict::kBlock) return OkStatus();
  refusal->reason = RefusalReason::kCheck;
  refusal->checks = {window};
  return FailedPrecondition("plan " + plan.id.str() + " cannot start now: " + window.evidence);
}

Status MayResume(const rollout::Rollout& rollout, Time now,
                 const std::optional<rollout::ClusterSpec>& applied) {
  if (!rollout::ResumesOnlyInWindow(rollout)) return OkStatus();
  const rollout::CheckResult check = CheckNow(*rollout.plan, now, Millis(0), applied);
  if (check.verdict != rollout::Verdict::kBlock) return OkStatus();
  return FailedPrecondition(
      "rollout " + rollout.id.str() +
      " has not stopped a node yet, and can continue only in a maintenance window: " +
      check.evidence + ". Resume it then, or now: " + printed::Resume(rollout.id.str()) +
      " --outside-window --reason TEXT");
}

}  // namespace drover::driver
