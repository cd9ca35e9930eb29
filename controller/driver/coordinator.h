// What the control services ask of the rollouts: plan, start, steer, look.
#ifndef DROVER_CONTROLLER_DRIVER_COORDINATOR_H_
#define DROVER_CONTROLLER_DRIVER_COORDINATOR_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/driver/repair/repair_report.h"
#include "controller/rollout/event.h"
#include "controller/rollout/planning/plan.h"
#include "controller/rollout/rollout.h"
#include "controller/rollout/route/route.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

enum class RefusalReason { kNone, kCheck, kPolicy, kStale, kHostsUnreachable, kClusterBusy };

// Why a start was refused, for programs; the Status beside it has the sentence.
struct Refusal {
  RefusalReason reason = RefusalReason::kNone;
  std::vector<rollout::CheckResult> checks;
  std::vector<std::string> changes;  // kStale: what is different now
  std::vector<std::string> hosts;    // kHostsUnreachable
};

// Called after each commit, in order, from the driver's thread; must not block.
using RolloutObserver =
    std::function<void(const rollout::Rollout&, const std::vector<store::StoredRecord>&)>;
// Every committed record of rollouts and fleet, in the order of their sequence.
using RecordObserver = std::function<void(const store::StoredRecord&)>;
using RolloutCheck = std::function<Status(const rollout::Rollout&)>;
using SubscriptionId = uint64_t;

// Keeps rollouts and other jobs off a cluster until it is destroyed.
class ClusterLock {
 public:
  virtual ~ClusterLock() = default;
};

// Thread safe. Calls may take as long as the cluster and the hosts take to answer (seconds), so
// they belong on a worker thread, never in a reaction.
class Coordinator {
 public:
  virtual ~Coordinator() = default;

  // What is seen now of a cluster that was applied; NOT_FOUND names those that exist.
  virtual StatusOr<rollout::World> Observe(const std::string& cluster) = 0;
  virtual StatusOr<std::vector<rollout::CheckResult>> Check(
      const rollout::PlanRequest& request) = 0;

  // The next step to `goal`, for the operator `by`.
  virtual StatusOr<rollout::Route> FindRoute(const rollout::PlanRequest& /*goal*/,
                                             const std::string& /*by*/) {
    return Unimplemented("this coordinator finds no routes");
  }

  // `request` has the fields of drover.control.v1.PlanRepairRequest. The plan is saved.
  virtual StatusOr<RepairReport> PlanRepair(const rollout::PlanRequest& /*request*/,
                                            bool /*diagnose_only*/, const std::string& /*by*/) {
    return Unimplemented("this coordinator plans no repairs");
  }

  // The plan that CreatePlan would make, without its author; saves nothing.
  virtual StatusOr<rollout::Plan> Draft(const rollout::PlanRequest& request) = 0;
  // Observes, checks, plans, saves. A plan whose checks block is returned too.
  virtual StatusOr<std::shared_ptr<const rollout::Plan>> CreatePlan(
      const rollout::PlanRequest& request, const std::string& by) = 0;
  // `id` may be a prefix that is not ambiguous.
  virtual StatusOr<std::shared_ptr<const rollout::Plan>> GetPlan(const std::string& id) = 0;

  // Reserves a cluster for a job, which `work` names for others: "a reindex". FAILED_PRECONDITION
  // while another job or an open rollout has the cluster. Must not outlive the coordinator.
  virtual StatusOr<std::unique_ptr<ClusterLock>> LockCluster(const std::string& /*cluster*/,
                                                             const std::string& /*work*/) {
    return Unimplemented("this coordinator runs no jobs");
  }
  // FAILED_PRECONDITION, naming the job or open rollout, if a start would now be refused with
  // kClusterBusy. Does not contact the cluster.
  virtual Status CheckIdle(const std::string& /*cluster*/) { return OkStatus(); }

  // FAILED_PRECONDITION with `refusal` filled where it may not start; nothing is touched then.
  // Starting a plan whose rollout runs already returns that rollout.
  virtual StatusOr<rollout::Rollout> Start(const std::string& plan_id, const std::string& by,
                                           Refusal* refusal) = 0;
  // Plans the rollback of `wanted.undoes`, which is paused or has ended; without that, of the nodes
  // that somebody else has upgraded. It also reads the cluster, the tier (0: the best), the
  // waivers, the takeover, and whether it is unattended: then the checks block unless it loses
  // nothing and changes only the image. FAILED_PRECONDITION if there is no such rollback.
  virtual StatusOr<std::shared_ptr<const rollout::Plan>> PlanRollback(
      const rollout::PlanRequest& /*wanted*/, const std::string& /*by*/) {
    return Unimplemented("this coordinator plans no rollback");
  }
  // Plans the return to the state before the rollback `wanted.undoes`, which is paused or has
  // ended.
  virtual StatusOr<std::shared_ptr<const rollout::Plan>> PlanRevert(
      const rollout::PlanRequest& /*wanted*/, const std::string& /*by*/) {
    return Unimplemented("this coordinator reverts no rollback");
  }
  // Pause, resume, abort, approve. FAILED_PRECONDITION where it makes no sense in this state, and
  // says what would.
  virtual StatusOr<rollout::Rollout> Ask(const std::string& rollout_id,
                                         const rollout::Asked& asked) = 0;
  // The same, unless `check` refuses the state to which the request would apply. It must not block.
  virtual StatusOr<rollout::Rollout> AskIf(const std::string& rollout_id,
                                           const rollout::Asked& asked, const RolloutCheck& check) {
    DROVER_ASSIGN_OR_RETURN(const rollout::Rollout rollout, Get(rollout_id));
    DROVER_RETURN_IF_ERROR(check(rollout));
    return Ask(rollout_id, asked);
  }

  // For a rollback that has ended.
  virtual Status UpdateWrites(const RolloutId& /*rollback*/,
                              const rollout::WritesUpdated& /*update*/) {
    return Unimplemented("this coordinator records no writes");
  }

  virtual StatusOr<rollout::Rollout> Get(const std::string& rollout_id) = 0;
  // The same, after a paused upgrade or rollback has learned what was started and stopped by hand.
  // Waits for the cluster and its hosts.
  virtual StatusOr<rollout::Rollout> GetInspected(const std::string& rollout_id) {
    return Get(rollout_id);
  }
  // No value if there is none.
  virtual std::optional<rollout::ClusterSpec> AppliedFile(const std::string& /*cluster*/) {
    return std::nullopt;
  }
  virtual StatusOr<std::vector<rollout::Rollout>> List(const std::string& cluster,
                                                       size_t limit) = 0;

  // The open rollouts that drain a host, as last committed. Does not block or read the store.
  virtual std::vector<rollout::Rollout> OpenDrains() { return {}; }

  // `observer` is first called with the present state and no records, before Subscribe returns.
  // Until Unsubscribe returns it may be called.
  virtual StatusOr<SubscriptionId> Subscribe(const std::string& rollout_id,
                                             RolloutObserver observer) = 0;
  virtual SubscriptionId SubscribeRecords(RecordObserver observer) = 0;
  virtual void Unsubscribe(SubscriptionId id) = 0;

  // A record of the fleet ("host.connected", …), stored and shown to record observers.
  virtual void Append(const rollout::Record& record) = 0;
  // Shows record observers what others have stored: campaigns.
  virtual void Show(const std::vector<store::StoredRecord>& records) = 0;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_COORDINATOR_H_
