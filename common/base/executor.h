// Runs tasks on worker threads, now or after a delay on the monotonic clock.
#ifndef DROVER_COMMON_BASE_EXECUTOR_H_
#define DROVER_COMMON_BASE_EXECUTOR_H_

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/time.h"

namespace drover {

// Thread safe. Threads start on demand. Tasks start in the order in which they become due, so an
// executor with one thread is an event loop.
class Executor {
 public:
  using Task = std::function<void()>;

  Executor() : Executor(1) {}
  explicit Executor(size_t max_threads, size_t max_waiting = SIZE_MAX, size_t max_per_key = 1);
  // Calls Stop.
  ~Executor();
  Executor(const Executor&) = delete;
  Executor& operator=(const Executor&) = delete;

  // Never blocks. Drops the task and returns false if too many wait or the executor has stopped.
  bool Post(Task task, Millis delay = Millis(0));
  // Like Post, but at most `max_per_key` tasks with this key run at a time, in the order posted.
  bool PostKeyed(const std::string& key, Task task);

  // Runs `task` and waits for its result; `fallback` if it was dropped. Do not call from a task.
  template <typename T>
  T Call(std::function<T()> task, T fallback) {
    auto work = std::make_shared<std::packaged_task<T()>>(std::move(task));
    std::future<T> result = work->get_future();
    Post([owned = std::move(work)] { (*owned)(); });
    try {
      return result.get();
    } catch (const std::future_error&) {
      return fallback;
    }
  }

  // Drops waiting tasks and refuses new ones. Does not wait.
  void Cancel();
  // Returns whether no task is running or due, waiting up to `timeout` for that.
  bool WaitIdle(Millis timeout);
  // Cancels, then waits for running tasks. Do not call from a task.
  void Stop();
  // Like Stop, but first runs the tasks that are due and those that they post without a delay.
  void Shutdown();

 private:
  struct Ready {
    Task task;
    std::optional<std::string> key = std::nullopt;
  };
  struct KeyQueue {
    size_t admitted = 0;  // running or in ready_
    std::deque<Task> waiting;
  };

  void Work();
  // These require mutex_.
  void PromoteDueTimers();
  void WakeWorker();
  void ReleaseKey(const std::string& key);
  bool IsIdle() const { return running_ == 0 && ready_.empty(); }

  const size_t max_threads_;
  const size_t max_waiting_;
  const size_t max_per_key_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable idle_;
  std::deque<Ready> ready_;
  std::multimap<std::chrono::steady_clock::time_point, Task> timers_;
  std::map<std::string, KeyQueue> keys_;
  size_t waiting_ = 0;
  size_t running_ = 0;
  bool draining_ = false;
  bool stopped_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace drover

#endif  // DROVER_COMMON_BASE_EXECUTOR_H_
