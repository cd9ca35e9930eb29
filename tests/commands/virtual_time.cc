#include "tests/commands/virtual_time.h"

#include <cstdlib>
#include <future>
#include <iostream>
#include <string>
#include <utility>

namespace drover::commands {

// See CMakeLists.txt.
bool RealPost(Executor* self, Executor::Task task, Millis delay) asm("__real_" DROVER_POST);
bool Post(Executor* self, Executor::Task task, Millis delay) asm("__wrap_" DROVER_POST);
bool RealPostKeyed(Executor* self, const std::string& key,
                   Executor::Task task) asm("__real_" DROVER_POST_KEYED);
bool PostKeyed(Executor* self, const std::string& key,
               Executor::Task task) asm("__wrap_" DROVER_POST_KEYED);

namespace {

// Real time. Nothing waits for a disk or a network, so this is a deadlock.
constexpr std::chrono::seconds kLongestSilence{120};

// kOther: the CLI's threads, and gRPC's.
enum class ThreadRole : uint8_t { kOther, kWorld, kTask, kApiCall };

ThreadRole& RoleOfThread() {
  static thread_local ThreadRole role = ThreadRole::kOther;
  return role;
}

// It counts until it has run or was dropped.
Executor::Task Counted(Executor::Task task) {
  VirtualTime::Get().Update([](Activity& now) { ++now.tasks; });
  const std::shared_ptr<void> token(
      nullptr, [](void*) { VirtualTime::Get().Update([](Activity& now) { --now.tasks; }); });
  const auto role = RoleOfThread() == ThreadRole::kOther ? ThreadRole::kApiCall : ThreadRole::kTask;
  return [token, role, work = std::move(task)] {
    RoleOfThread() = role;
    work();
  };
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

struct VirtualTime::Waiter {
  int tasks, callers;  // what it counts as
  std::promise<bool> woken = {};
};

VirtualTime& VirtualTime::Get() {
  static VirtualTime time;
  return time;
}

void VirtualTime::Reset() {
  const auto lock = Lock();
  RoleOfThread() = ThreadRole::kWorld;
  schedule_ = simulation::Schedule(FromUnixMillis(1'800'000'000'000));
  now_ = schedule_.now();
  timer_slack = Millis(0);
}

void VirtualTime::Step(Time limit) {
  const auto lock = Lock();
  if (schedule_.empty() || schedule_.next_time() > limit) schedule_.At(limit, [] {});
  now_ = schedule_.next_time();
  schedule_.RunNext();
}

Activity VirtualTime::AwaitQuiet(uint64_t seen) {
  std::unique_lock lock(activity_mutex_);
  const auto is_quiet = [&] {
    return activity_.tasks <= activity_.blocked && activity_.changes > seen;
  };
  if (quiet_.wait_for(lock, kLongestSilence, is_quiet)) return activity_;
  std::cerr << "deadlock: " << activity_.tasks << " tasks, " << activity_.commands << " commands\n";
  std::abort();
}

void VirtualTime::SetRunning(bool running) {
  const auto lock = Lock();
  running_ = running;
  ++term_;
  for (const auto& waiter : std::set(waiters_)) Wake(waiter, false);
}

void VirtualTime::Update(const std::function<void(Activity&)>& change) {
  const std::lock_guard lock(activity_mutex_);
  change(activity_);
  ++activity_.changes;
  if (activity_.tasks <= activity_.blocked) quiet_.notify_all();
}

bool VirtualTime::Wait(const std::function<void(std::function<void()>)>& begin) {
  const ThreadRole role = RoleOfThread();
  const auto waiter = std::make_shared<Waiter>(role == ThreadRole::kOther ? 0 : 1,
                                               role == ThreadRole::kTask ? 0 : 1);
  std::future<bool> woken = waiter->woken.get_future();
  {
    const auto lock = Lock();
    if (!running_) return false;
    waiters_.insert(waiter);
    begin([this, waiter] { Wake(waiter, true); });
    // Only now, or time could move although the wait has ended at once.
    Update([&waiter](Activity& now) {
      now.tasks -= waiter->tasks;
      now.callers += waiter->callers;
    });
  }
  return woken.get();
}

void VirtualTime::Wake(const std::shared_ptr<Waiter>& waiter, bool is_reached) {
  if (waiters_.erase(waiter) == 0) return;
  Update([&waiter](Activity& now) {
    now.tasks += waiter->tasks;
    now.callers -= waiter->callers;
  });
  waiter->woken.set_value(is_reached);
}

void VirtualTime::Sleep(Millis time) {
  Wait([&](std::function<void()> wake) { schedule_.After(time, std::move(wake)); });
}

void VirtualTime::AddTimer(Executor* executor, Executor::Task task, Millis delay) {
  const auto lock = Lock();
  schedule_.After(std::max(delay, timer_slack),
                  [this, executor, task = std::move(task), term = term_] {
                    if (running_ && term == term_) Post(executor, task, Millis(0));
                  });
}

}  // namespace drover::commands
