#include "controller/rollout/missed_time.h"

#include <algorithm>
#include <utility>

#include "controller/rollout/engine.h"

namespace drover::rollout {
namespace {

// Far more than a busy controller needs to handle a timer.
constexpr Millis kLongestTimerDelay{15'000};

}  // namespace

std::optional<Rollout> RestartTimeoutsAfterOutage(const Rollout& rollout, Time now) {
  const auto is_overdue = [now](const Outstanding& one) {
    const auto* timer = std::get_if<SetTimer>(&one.action);
    return timer != nullptr && now - timer->at > kLongestTimerDelay;
  };
  if (HasEnded(rollout.phase) || std::ranges::none_of(rollout.outstanding, is_overdue)) {
    return std::nullopt;
  }
  Engine e(rollout, now);
  e.RestartClocks(-1);
  return std::move(e).Finish().next;
}

}  // namespace drover::rollout
