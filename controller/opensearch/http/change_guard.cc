#include "controller/opensearch/http/change_guard.h"

#include <condition_variable>
#include <mutex>
#include <utility>

#include "common/base/time.h"

namespace drover::opensearch {
namespace {

constexpr Millis kGuardRecheck{100};

struct ChangeGuard {
  std::mutex mutex;
  std::condition_variable changed;
  std::function<bool()> allowed;
  bool released = false;

  bool Allows() const { return !allowed || allowed(); }
};

ChangeGuard& TheChangeGuard() {
  static auto* const guard = new ChangeGuard;
  return *guard;
}

}  // namespace

void GuardChanges(std::function<bool()> allowed) {
  ChangeGuard& guard = TheChangeGuard();
  const std::lock_guard lock(guard.mutex);
  guard.allowed = std::move(allowed);
  guard.released = false;
}

void ReleaseChangeGuard() {
  ChangeGuard& guard = TheChangeGuard();
  const std::lock_guard lock(guard.mutex);
  guard.released = true;
  guard.changed.notify_all();
}

bool ChangesAreGuarded() {
  ChangeGuard& guard = TheChangeGuard();
  const std::lock_guard lock(guard.mutex);
  return guard.allowed != nullptr;
}

bool MayChange() {
  ChangeGuard& guard = TheChangeGuard();
  const std::lock_guard lock(guard.mutex);
  return guard.Allows();
}

void AwaitMayChange() {
  ChangeGuard& guard = TheChangeGuard();
  std::unique_lock lock(guard.mutex);
  while (!guard.released && !guard.Allows()) guard.changed.wait_for(lock, kGuardRecheck);
}

}  // namespace drover::opensearch
