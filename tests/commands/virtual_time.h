// The simulator's schedule as the clock of a program with threads. It also holds the timers of
// every Executor, and counts what runs, so that time moves only while nothing does.
#ifndef DROVER_TESTS_COMMANDS_VIRTUAL_TIME_H_
#define DROVER_TESTS_COMMANDS_VIRTUAL_TIME_H_

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <set>

#include "common/base/executor.h"
#include "tests/simulation/schedule.h"

namespace drover::commands {

struct Activity {
  int tasks = 0;    // of executors: posted or running, and not in Wait
  int blocked = 0;  // of those, the ones that wait for other tasks or for a timer
  int callers = 0;  // commands and API calls that are in Wait
  int watches = 0;  // open streams of the API
  int commands = 0;
  bool is_switching = false;  // a watch, from a failed rollback to its revert
  uint64_t changes = 1;
};

class VirtualTime final : public Clock {
 public:
  static VirtualTime& Get();

  Time Now() override { return now_; }
  // Guards the schedule, and everything that its events touch.
  std::unique_lock<std::recursive_mutex> Lock() { return std::unique_lock(world_mutex_); }
  simulation::Schedule& schedule() { return schedule_; }

  // The next four are for the thread that has called this one, which is no task.
  void Reset();
  // Runs the next event, or moves to `limit` if that is earlier.
  void Step(Time limit);
  // Waits until something has changed after `seen`, and no task can run.
  Activity AwaitQuiet(uint64_t seen = 0);
  // Ends every Wait, and lets none begin until it is called with true. Timers are dropped.
  void SetRunning(bool running);

  void Update(const std::function<void(Activity&)>& change);
  // Calls `begin` under the lock, and blocks until an event calls its argument. False if the
  // controller stops first.
  bool Wait(const std::function<void(std::function<void()>)>& begin);
  void Sleep(Millis time);

  // Timers are late by up to this much, so that a long wait takes few steps.
  Millis timer_slack{0};
  void AddTimer(Executor* executor, Executor::Task task, Millis delay);

 private:
  struct Waiter;
  void Wake(const std::shared_ptr<Waiter>& waiter, bool is_reached);

  std::atomic<Time> now_;
  std::recursive_mutex world_mutex_;
  simulation::Schedule schedule_{Time()};
  std::set<std::shared_ptr<Waiter>> waiters_;
  bool running_ = true;
  uint64_t term_ = 0;

  std::mutex activity_mutex_;
  std::condition_variable quiet_;
  Activity activity_;
};

inline Time Now() { return VirtualTime::Get().Now(); }

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_VIRTUAL_TIME_H_
