#include "controller/rollout/planning/windows.h"

#include <algorithm>

#include "common/base/words.h"

namespace drover::rollout {
const OpenTime* NextOpening(const OpenTimes& open, Time now, Millis takes) {
  const auto found = std::find_if(open.times.begin(), open.times.end(), [&](const OpenTime& time) {
    return now < time.until && std::max(now, time.from) + takes <= time.until;
  });
  return found == open.times.end() ? nullptr : &*found;
}

std::string ClockText(int minutes) {
  constexpr int kHour = 60;
  const auto digits = [](int number) { return (number < 10 ? "0" : "") + std::to_string(number); };
  return digits(minutes / kHour) + ":" + digits(minutes % kHour);
}

std::string Describe(const Window& window) {
  const std::string text = Joined(window.days, ", ", [](size_t day) { return kDayNames.at(day); });
  return text + " " + ClockText(window.from) + "–" + ClockText(window.to) + " " + window.zone;
}

CheckResult AsPlanned(CheckResult result) {
  if (result.verdict == Verdict::kBlock) result.verdict = Verdict::kWarn;
  return result;
}

void Replace(const CheckResult& now, std::vector<CheckResult>* checks) {
  for (CheckResult& check : *checks) {
    if (check.id == now.id) check = now;
  }
}

const CheckResult* FindCheck(const std::vector<CheckResult>& checks, const std::string& id) {
  const auto found =
      std::find_if(checks.begin(), checks.end(), [&id](const auto& one) { return one.id == id; });
  return found == checks.end() ? nullptr : &*found;
}

}  // namespace drover::rollout
