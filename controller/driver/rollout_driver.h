// event → Step → commit → act, for every rollout that has not ended (architecture.md, "The
// engine").
#ifndef DROVER_CONTROLLER_DRIVER_ROLLOUT_DRIVER_H_
#define DROVER_CONTROLLER_DRIVER_ROLLOUT_DRIVER_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/driver/cluster_locks.h"
#include "controller/driver/effects.h"
#include "controller/rollout/event.h"
#include "controller/rollout/step.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

// Used from one thread only. Has no thread, clock or socket of its own, so that the simulator runs
// this very class.
class RolloutDriver {
 public:
  // Called after each commit with the new state and the records it added.
  using Observer =
      std::function<void(const rollout::Rollout&, const std::vector<store::StoredRecord>&)>;

  // `store` and `effects` must outlive the driver.
  RolloutDriver(store::RolloutStore& store, Effects& effects, Observer observer);

  // Loads the rollouts that have not ended and performs again what they wait for.
  Status Recover(Time now);

  // A rollout of a saved plan is there and has started, or neither; once more is the same start.
  // FAILED_PRECONDITION if the cluster is not idle. The plan of a drain starts all its rollouts.
  Status Start(const std::shared_ptr<const rollout::Plan>& plan, const std::string& by, Time now);

  // See ClusterLocks.
  Status CheckIdle(const rollout::ClusterSpec& cluster) const {
    return locks_.CheckIdle(cluster, active_);
  }
  StatusOr<std::unique_ptr<ClusterLock>> LockCluster(const rollout::ClusterSpec& cluster,
                                                     const std::string& work) {
    return locks_.Lock(cluster, work, active_);
  }
  std::vector<std::string> RunningJobs() const { return locks_.RunningJobs(); }

  // NOT_FOUND where no such rollout is active. Where the commit fails nothing is performed, the
  // state stays as it was, and the error is returned: the event may be given again.
  Status Handle(const RolloutId& id, const rollout::Event& event);

  // The active rollouts' ids.
  std::vector<RolloutId> Active() const;
  const rollout::Rollout* Find(const RolloutId& id) const;
  // Rollouts that have ended, but take events until the undo of their hooks is done.
  const std::map<RolloutId, rollout::Rollout>& WithPendingUndo() const { return undoing_; }

 private:
  Status RecoverPendingUndo(Time now);
  StatusOr<rollout::Transition> Step(const rollout::Rollout& stored,
                                     const rollout::Event& event) const;
  Status Begin(const std::shared_ptr<const rollout::Plan>& plan, const std::string& by, Time now);

  // The plan of a revert is saved before its rollback ends, so any controller can begin it.
  Status EndForRevert(const rollout::Rollout& rollback, rollout::Event observed);
  Status BeginRevert(const RolloutId& rollback, Time now);

  // rollout_driver_drain.cc
  Status StartDrain(const rollout::DrainRequest& drain, const std::string& by, Time now);
  void CompleteDrains(Time now);
  StatusOr<rollout::DrainPeers> PeersOf(const rollout::Rollout& asking, Time now) const;
  void AbortOrphans(const rollout::DrainRequest& drain, Time now);
  Status AskDrain(const rollout::Rollout& target, const rollout::Event& event);

  // If the transition gives an order on the strength of an old observation, observes again instead.
  bool ObservesAgain(const rollout::Transition& transition, const rollout::Event& event);
  // Commits it, then acts.
  Status Take(rollout::Transition transition, const rollout::Event& event);

  store::RolloutStore& store_;
  Effects& effects_;
  Observer observer_;
  std::map<RolloutId, rollout::Rollout> active_, undoing_;
  std::set<RolloutId> reverts_due_;  // rollbacks that have ended, and whose revert may not exist
  ClusterLocks locks_;
  std::map<rollout::ActionId, int> repeated_;  // observations, until one is used
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_ROLLOUT_DRIVER_H_
