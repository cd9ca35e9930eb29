// Keeps a leader from acting after its lease: guards its requests to clusters, has the kernel kill
// it if it freezes, and makes way for a standby if it loses the database.
#ifndef DROVER_CONTROLLER_LIFECYCLE_LEADER_WATCH_H_
#define DROVER_CONTROLLER_LIFECYCLE_LEADER_WATCH_H_

#include <time.h>

#include <atomic>
#include <memory>

#include "common/base/executor.h"
#include "common/base/status.h"
#include "controller/lifecycle/peers.h"
#include "controller/lifecycle/restart.h"
#include "controller/store/postgres.h"

namespace drover::lifecycle {

class LeaderWatch {
 public:
  // All must outlive it. One at a time in a process.
  static StatusOr<std::unique_ptr<LeaderWatch>> Start(store::Lease& lease, Peers& peers,
                                                      const Restarter& restarter);
  ~LeaderWatch();
  LeaderWatch(const LeaderWatch&) = delete;
  LeaderWatch& operator=(const LeaderWatch&) = delete;

  // For a shutdown: without the lease, requests that change a cluster now fail instead of waiting.
  void StopWaiting();

 private:
  LeaderWatch(store::Lease& lease, Peers& peers, const Restarter& restarter, timer_t timer)
      : lease_(lease), peers_(peers), restarter_(restarter), timer_(timer) {}
  void Check();

  store::Lease& lease_;
  Peers& peers_;
  const Restarter& restarter_;
  timer_t timer_;
  std::atomic<Millis> change_until_{};
  Executor thread_;
};

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_LEADER_WATCH_H_
