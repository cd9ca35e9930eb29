// The fleet's own history, outside any rollout: which hosts came and went, what operators did.
#ifndef DROVER_CONTROLLER_DRIVER_FLEET_HISTORY_H_
#define DROVER_CONTROLLER_DRIVER_FLEET_HISTORY_H_

#include <functional>
#include <vector>

#include "common/base/executor.h"
#include "common/base/time.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

// Used on the loop only, which it shares with the rollouts: each commit is a wait for the disk.
class FleetHistory {
 public:
  using Observer = std::function<void(const store::StoredRecord&)>;

  // A switch that fails takes thousands of hosts within this time: one commit for all of them.
  static constexpr Millis kGather{100};

  // All outlive it. `stored` is called with each record once it is durable, in their order.
  FleetHistory(store::RolloutStore& store, Executor& loop, Clock& clock, Observer stored)
      : store_(store), loop_(loop), clock_(clock), stored_(std::move(stored)) {}

  // Durable after kGather at the latest.
  void Add(const rollout::Record& record);
  // Makes everything durable that was added.
  void Flush();

  // From now on records that are older go, some at a time. Once.
  void KeepFor(Millis age);

 private:
  void Forget();

  store::RolloutStore& store_;
  Executor& loop_;
  Clock& clock_;
  const Observer stored_;
  std::vector<rollout::Record> waiting_;
  Millis age_{};
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_FLEET_HISTORY_H_
