#include "controller/driver/event_intake.h"

#include <utility>

#include "common/base/log.h"

namespace drover::driver {
namespace {

// Fewer can be a reconnect to the database.
constexpr int kFailuresOfAProblem = 3;

}  // namespace

std::string EventIntake::Problem() const {
  const std::lock_guard lock(mutex_);
  return problem_;
}

void EventIntake::Take(Give give) {
  waiting_.push_back(std::move(give));
  // With others before it, it waits for their retry.
  if (waiting_.size() == 1) Drain();
}

void EventIntake::Drain() {
  while (!waiting_.empty()) {
    const Status status = waiting_.front()();
    const bool done = status.ok() || status.code() == StatusCode::kNotFound ||
                      status.code() == StatusCode::kFailedPrecondition;
    failures_ = done ? 0 : failures_ + 1;
    {
      const std::lock_guard lock(mutex_);
      problem_ = failures_ >= kFailuresOfAProblem ? Message(status) : "";
    }
    if (!done) {
      LogError("driver", "an event could not be committed and will be retried: " + Message(status));
      loop_.Post([this] { Drain(); }, retry_);
      return;
    }
    waiting_.pop_front();
  }
}

}  // namespace drover::driver
