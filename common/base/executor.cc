#include "common/base/executor.h"

#include <algorithm>

namespace drover {
namespace {

// The steady clock counts nanoseconds, which overflow after 292 years.
constexpr Millis kLongestDelay = std::chrono::hours(100 * 365 * 24);

}  // namespace

Executor::Executor(size_t max_threads, size_t max_waiting, size_t max_per_key)
    : max_threads_(max_threads), max_waiting_(max_waiting), max_per_key_(max_per_key) {}

Executor::~Executor() { Stop(); }

bool Executor::Post(Task task, Millis delay) {
  const std::lock_guard lock(mutex_);
  const bool delayed = delay > Millis(0);
  if (stopped_ || waiting_ >= max_waiting_ || (delayed && draining_)) return false;
  ++waiting_;
  if (delayed) {
    timers_.emplace(std::chrono::steady_clock::now() + std::min(delay, kLongestDelay),
                    std::move(task));
  } else {
    PromoteDueTimers();
    ready_.push_back({std::move(task)});
  }
  WakeWorker();
  return true;
}

bool Executor::PostKeyed(const std::string& key, Task task) {
  const std::lock_guard lock(mutex_);
  if (stopped_ || waiting_ >= max_waiting_) return false;
  ++waiting_;
  KeyQueue& queue = keys_[key];
  if (queue.admitted == max_per_key_) {
    queue.waiting.push_back(std::move(task));
    return true;
  }
  ++queue.admitted;
  ready_.push_back({std::move(task), key});
  WakeWorker();
  return true;
}

void Executor::Cancel() {
  // Destroyed after the lock is released, because a task's destructor may post.
  decltype(ready_) ready;
  decltype(timers_) timers;
  decltype(keys_) keys;
  const std::lock_guard lock(mutex_);
  stopped_ = true;
  ready.swap(ready_);
  timers.swap(timers_);
  keys.swap(keys_);
  wake_.notify_all();
  idle_.notify_all();
}

bool Executor::WaitIdle(Millis timeout) {
  std::unique_lock lock(mutex_);
  return idle_.wait_for(lock, timeout, [this] { return IsIdle(); });
}

void Executor::Stop() {
  Cancel();
  std::vector<std::thread> threads;
  {
    const std::lock_guard lock(mutex_);
    threads.swap(threads_);
  }
  for (std::thread& thread : threads) thread.join();
}

void Executor::Shutdown() {
  {
    decltype(timers_) dropped;
    std::unique_lock lock(mutex_);
    draining_ = true;
    PromoteDueTimers();
    dropped.swap(timers_);
    WakeWorker();
    idle_.wait(lock, [this] { return IsIdle(); });
    stopped_ = true;
  }
  Stop();
}

void Executor::PromoteDueTimers() {
  while (!timers_.empty() && timers_.begin()->first <= std::chrono::steady_clock::now()) {
    ready_.push_back({std::move(timers_.begin()->second)});
    timers_.erase(timers_.begin());
  }
}

// Each ready task needs a free thread, and the timers need one that watches them.
void Executor::WakeWorker() {
  const size_t needed = ready_.size() + (timers_.empty() ? 0 : 1);
  if (needed == 0) return;
  if (threads_.size() < std::min(max_threads_, running_ + needed)) {
    threads_.emplace_back([this] { Work(); });
  }
  wake_.notify_one();
}

void Executor::ReleaseKey(const std::string& key) {
  KeyQueue& queue = keys_.at(key);
  if (!queue.waiting.empty()) {
    ready_.push_back({std::move(queue.waiting.front()), key});
    queue.waiting.pop_front();
  } else if (--queue.admitted == 0) {
    keys_.erase(key);
  }
}

void Executor::Work() {
  std::unique_lock lock(mutex_);
  while (!stopped_) {
    PromoteDueTimers();
    if (ready_.empty()) {
      if (timers_.empty()) {
        wake_.wait(lock);
      } else {
        const auto due = timers_.begin()->first;  // a copy: the timer may be erased meanwhile
        wake_.wait_until(lock, due);
      }
      continue;
    }
    Ready next = std::move(ready_.front());
    ready_.pop_front();
    --waiting_;
    ++running_;
    WakeWorker();
    lock.unlock();
    next.task();
    next.task = nullptr;  // releases what it captured before the executor counts as idle
    lock.lock();
    --running_;
    if (next.key && !stopped_) ReleaseKey(*next.key);
    if (IsIdle()) idle_.notify_all();
  }
}

}  // namespace drover
