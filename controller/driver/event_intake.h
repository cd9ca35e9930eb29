// Events on their way into the rollouts: where a commit fails (a full disk) none is lost, and none
// overtakes another.
#ifndef DROVER_CONTROLLER_DRIVER_EVENT_INTAKE_H_
#define DROVER_CONTROLLER_DRIVER_EVENT_INTAKE_H_

#include <deque>
#include <functional>
#include <mutex>
#include <string>

#include "common/base/executor.h"
#include "common/base/status.h"

namespace drover::driver {

// Used on the loop only, except Problem.
class EventIntake {
 public:
  // Gives one event to the driver. OK and NOT_FOUND: it is done with (a rollout that has ended
  // needs none). FAILED_PRECONDITION: this controller acts no more. Anything else: it is given
  // again.
  using Give = std::function<Status()>;

  // `loop` must outlive it. `retry` passes between two tries.
  explicit EventIntake(Executor& loop, Millis retry = Millis(1'000)) : loop_(loop), retry_(retry) {}

  void Take(Give give);
  size_t waiting() const { return waiting_.size(); }
  // Why an event has failed to be committed several times in a row; empty if none has.
  std::string Problem() const;

 private:
  void Drain();

  Executor& loop_;
  Millis retry_;
  std::deque<Give> waiting_;
  int failures_ = 0;
  mutable std::mutex mutex_;
  std::string problem_;  // guarded by mutex_
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_EVENT_INTAKE_H_
