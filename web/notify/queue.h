// What one target has not been told yet, and when it is tried again. Pure: time and chance come
// from outside.
#ifndef DROVER_WEB_NOTIFY_QUEUE_H_
#define DROVER_WEB_NOTIFY_QUEUE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "web/notify/notice.h"
#include "web/notify/sender.h"
#include "web/notify/settings.h"

namespace drover::web::notify {

// Between 0 and 1.
using Chance = std::function<double()>;

enum class Verdict { kDelivered, kFailed, kGivenUp, kGone };
std::string Name(Verdict verdict);  // "delivered"

class Queue {
 public:
  // As it is kept over restarts.
  struct State {
    std::map<std::string, Notice> notices;  // by subject
    // Of the last change in milliseconds, growing: two messages never have the same.
    int64_t stamp = 0;
    int attempts = 0;  // failed ones since the last delivery
    std::optional<Time> failing_since;
    std::optional<Time> tried_at;   // the last attempt's end
    Time next;                      // not before
    Time asked_to_wait;             // by Retry-After
    std::set<std::string> alerted;  // subjects of the open problems that the target knows of
    std::string source;             // as in Message
  };

  Queue(Target target, Chance chance) : target_(std::move(target)), chance_(std::move(chance)) {}

  // Takes it where this target is told such things. Of one subject only the newest stays.
  void Put(const Notice& notice, Time now);
  // Puts an open problem that the target does not know of, because it is new or deliveries were
  // given up. Returns whether it did.
  bool CatchUp(const Notice& problem, Time now);

  // What is to be sent now, where anything is; it is then under way until Ended.
  std::optional<Message> Take(const std::string& fleet, Time now);
  // Gives up after a day, and for good where the target is gone: until the program starts again.
  Verdict Ended(const Outcome& outcome, Time now);
  // When Take has something; nothing while there is none or it is under way.
  std::optional<Time> Due() const;

  // Why the last delivery failed, for some recipients or all; empty if it worked.
  const std::string& problem() const { return problem_; }
  Time problem_since() const { return problem_since_; }
  size_t waiting() const { return state_.notices.size(); }
  const Target& target() const { return target_; }
  const State& state() const { return state_; }
  void Restore(State state);

 private:
  void Changed(Time now);
  void Remove(const Notice& sent, bool delivered);
  bool IsPager() const { return target_.type == TargetType::kPagerDuty; }

  const Target target_;
  const Chance chance_;
  State state_;
  std::vector<Notice> sending_;
  std::string problem_;
  Time problem_since_{};
  bool off_ = false;
};

// Letters and digits as they are, anything else as '-': what an id may hold.
std::string Plain(const std::string& text);

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_QUEUE_H_
