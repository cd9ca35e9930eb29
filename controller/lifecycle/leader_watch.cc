#include "controller/lifecycle/leader_watch.h"

#include <signal.h>

#include <cerrno>
#include <cstring>

#include "controller/opensearch/http/change_guard.h"
#include "controller/store/postgres/lease_rules.h"

namespace drover::lifecycle {

StatusOr<std::unique_ptr<LeaderWatch>> LeaderWatch::Start(store::Lease& lease, Peers& peers,
                                                          const Restarter& restarter) {
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGKILL;
  timer_t timer{};
  if (::timer_create(CLOCK_BOOTTIME, &event, &timer) != 0) {
    return Unavailable(std::string("cannot create the timer that ends a frozen leader: ") +
                       std::strerror(errno));
  }
  std::unique_ptr<LeaderWatch> watch(new LeaderWatch(lease, peers, restarter, timer));
  opensearch::GuardChanges(
      [self = watch.get()] { return store::BootTime() < self->change_until_.load(); });
  watch->Check();
  return watch;
}

LeaderWatch::~LeaderWatch() {
  opensearch::GuardChanges([] { return false; });
  StopWaiting();
  thread_.Stop();
  ::timer_delete(timer_);
}

void LeaderWatch::StopWaiting() { opensearch::ReleaseChangeGuard(); }

void LeaderWatch::Check() {
  const Millis now = store::BootTime();
  // An absent one counts too: it can come back and take over without this controller noticing.
  const bool has_standbys = !peers_.AddressesForAgents().empty();
  const auto [kill_at, change_until, restart] =
      store::WatchLease(lease_.Remaining(), has_standbys, now);
  // A process that runs keeps moving the timer. It is absolute, in case this one freezes right
  // here.
  const itimerspec when{{}, {kill_at.count() / 1'000, kill_at.count() % 1'000 * 1'000'000}};
  ::timer_settime(timer_, TIMER_ABSTIME, &when, nullptr);
  change_until_ = change_until;
  if (restart) {
    restarter_.Restart("the lease could not be renewed, and another controller may take over");
  }
  thread_.Post([this] { Check(); }, store::kWatchInterval);
}

}  // namespace drover::lifecycle
