#include "tests/nights/virtual_time.h"

#include <memory>
#include <string>

namespace drover::nights {

// See CMakeLists.txt.
bool RealPost(Executor* self, Executor::Task task, Millis delay) asm("__real_" DROVER_POST);
bool Post(Executor* self, Executor::Task task, Millis delay) asm("__wrap_" DROVER_POST);
bool RealPostKeyed(Executor* self, const std::string& key,
                   Executor::Task task) asm("__real_" DROVER_POST_KEYED);
bool PostKeyed(Executor* self, const std::string& key,
               Executor::Task task) asm("__wrap_" DROVER_POST_KEYED);

namespace {

// It counts until it has run or was dropped.
Executor::Task Counted(Executor::Task task) {
  VirtualTime::Get().NoteActivity(1);
  const std::shared_ptr<void> token(nullptr, [](void*) { VirtualTime::Get().NoteActivity(-1); });
  return [token, work = std::move(task)] { work(); };
}

}  // namespace

bool Post(Executor* self, Executor::Task task, Millis delay) {
  if (delay <= Millis(0)) return RealPost(self, Counted(std::move(task)), Millis(0));
  VirtualTime::Get().AddTimer(self, std::move(task), delay);
  return true;
}

bool PostKeyed(Executor* self, const std::string& key, Executor::Task task) {
  return RealPostKeyed(self, key, Counted(std::move(task)));
}

VirtualTime& VirtualTime::Get() {
  static VirtualTime time;
  return time;
}

void VirtualTime::Advance(Millis time) {
  const Time until = FromUnixMillis(now_ += time.count());
  std::unique_lock lock(mutex_);
  while (!timers_.empty() && timers_.begin()->first <= until) {
    auto [executor, task] = std::move(timers_.extract(timers_.begin()).mapped());
    lock.unlock();
    Post(executor, std::move(task), Millis(0));
    lock.lock();
  }
}

void VirtualTime::DropTimers() {
  const std::lock_guard lock(mutex_);
  timers_.clear();
}

uint64_t VirtualTime::AwaitQuiet(uint64_t seen) {
  std::unique_lock lock(mutex_);
  quiet_.wait(lock, [&] { return tasks_ == 0 && activity_ > seen; });
  return activity_;
}

void VirtualTime::NoteActivity(int started_tasks) {
  const std::lock_guard lock(mutex_);
  ++activity_;
  tasks_ += started_tasks;
  if (tasks_ == 0) quiet_.notify_all();
}

void VirtualTime::AddTimer(Executor* executor, Executor::Task task, Millis delay) {
  const std::lock_guard lock(mutex_);
  timers_.emplace(Now() + delay, std::pair(executor, std::move(task)));
}

}  // namespace drover::nights
