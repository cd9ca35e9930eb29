// Decides when an agent must be sent the controller's time again.
#ifndef DROVER_CONTROLLER_FLEET_CLOCK_SYNC_H_
#define DROVER_CONTROLLER_FLEET_CLOCK_SYNC_H_

#include <chrono>
#include <optional>

#include "common/base/time.h"

namespace drover::fleet {

// An agent reads deadlines by the time in its last Welcome. A Welcome that the network delays makes
// it accept operations that are equally late, so one is sent only if a clock has moved, and only in
// reply to a message. One per connection; not thread safe.
class ClockSync {
 public:
  using Steady = std::chrono::steady_clock::time_point;

  // A message, stamped `host` by the agent, arrived at `now`. Returns whether to send a Welcome.
  bool Update(std::optional<Time> host, Time now, Steady steady) {
    const Millis step = now - sent_ - std::chrono::duration_cast<Millis>(steady - sent_steady_);
    const Millis drift = host ? *host - now - offset_ : Millis(0);
    // A host also seems to fall behind while its messages are delayed, but not for long.
    if (drift >= -kTolerance) not_behind_at_ = steady;
    if (std::chrono::abs(step) <= kTolerance && drift <= kTolerance &&
        steady - not_behind_at_ < kLongestDelay)
      return false;
    Reset(host, now, steady);
    return true;
  }

  // Records that a Welcome is sent in reply to such a message.
  void Reset(std::optional<Time> host, Time now, Steady steady) {
    offset_ = host.value_or(now) - now;
    sent_ = now;
    sent_steady_ = not_behind_at_ = steady;
  }

 private:
  static constexpr Millis kTolerance{1'000};
  static constexpr Millis kLongestDelay{300'000};

  Millis offset_{};  // the host's clock minus the controller's
  Time sent_;
  Steady sent_steady_;
  Steady not_behind_at_;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_CLOCK_SYNC_H_
