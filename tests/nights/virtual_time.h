// A clock that also holds the timers of every Executor in this program.
#ifndef DROVER_TESTS_NIGHTS_VIRTUAL_TIME_H_
#define DROVER_TESTS_NIGHTS_VIRTUAL_TIME_H_

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <utility>

#include "common/base/executor.h"

namespace drover::nights {

class VirtualTime final : public Clock {
 public:
  static VirtualTime& Get();

  // No two calls return the same time.
  Time Now() override { return FromUnixMillis(++now_); }
  // Posts the timers that become due.
  void Advance(Millis time);
  void DropTimers();

  // Waits until something has happened after `seen` and no task runs, and returns the new count.
  uint64_t AwaitQuiet(uint64_t seen = 0);
  void NoteActivity(int started_tasks = 0);

  void AddTimer(Executor* executor, Executor::Task task, Millis delay);

 private:
  std::atomic<int64_t> now_ = 1'800'000'000'000;
  std::mutex mutex_;
  std::condition_variable quiet_;
  int tasks_ = 0;
  uint64_t activity_ = 1;
  std::multimap<Time, std::pair<Executor*, Executor::Task>> timers_;
};

inline Time Now() { return VirtualTime::Get().Now(); }

}  // namespace drover::nights

#endif  // DROVER_TESTS_NIGHTS_VIRTUAL_TIME_H_
