// The coordinator of a running controller: one event loop that owns every rollout.
#ifndef DROVER_CONTROLLER_DRIVER_LIVE_COORDINATOR_H_
#define DROVER_CONTROLLER_DRIVER_LIVE_COORDINATOR_H_

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "controller/driver/clusters.h"
#include "controller/driver/coordinator.h"
#include "controller/driver/drains.h"
#include "controller/driver/event_intake.h"
#include "controller/driver/fleet_history.h"
#include "controller/driver/live_effects.h"
#include "controller/driver/reactions.h"
#include "controller/driver/rollout_driver.h"
#include "controller/driver/world_observer.h"
#include "controller/fleet/agents.h"
#include "controller/store/attention_store.h"

namespace drover::driver {

class LiveCoordinator final : public Coordinator, public fleet::AgentListener {
 public:
  // Finds a cluster's spec by name; NOT_FOUND names those that exist.
  using SpecFinder = std::function<StatusOr<rollout::ClusterSpec>(const std::string&)>;

  // All must outlive the coordinator.
  LiveCoordinator(store::RolloutStore& store, fleet::Agents& agents, fleet::Leftovers& leftovers,
                  opensearch::ClusterApiFactory clusters, SpecFinder find_spec, Clock& clock);
  ~LiveCoordinator() override;

  // Goes on with the rollouts that have not ended. Once, before the agents may connect.
  Status Recover();
  // `fenced` is called once, from any thread, when another controller commands the agents. Before
  // the agents may connect.
  void SetFencedHandler(std::function<void(const fleet::Fenced&)> fenced);
  // Where operators' dismissals are kept; it outlives the coordinator. Before the first request.
  void SetDismissals(store::AttentionStore* dismissals) { dismissals_ = dismissals; }
  // Before Recover. It outlives Stop.
  void SetCopier(WriteCopier* copier) { effects_->SetCopier(copier_ = copier); }
  // Events of the fleet that are older than `age` are deleted from now on; without it none is.
  void KeepEvents(Millis age);
  // Ends the loop; rollouts go on when the controller starts again.
  void Stop();
  // The open rollouts, without a call to the store.
  std::vector<rollout::Rollout> OpenInMemory() {
    const auto copy = [this] {
      std::vector<rollout::Rollout> open;
      for (const RolloutId& id : driver_->Active()) open.push_back(*driver_->Find(id));
      return open;
    };
    return loop_.Call<std::vector<rollout::Rollout>>(copy, {});
  }

  StatusOr<rollout::World> Observe(const std::string& cluster) override;
  StatusOr<std::vector<rollout::CheckResult>> Check(const rollout::PlanRequest& request) override;
  StatusOr<RepairReport> PlanRepair(const rollout::PlanRequest& request, bool diagnose_only,
                                    const std::string& by) override;
  StatusOr<rollout::Plan> Draft(const rollout::PlanRequest& request) override;
  StatusOr<std::shared_ptr<const rollout::Plan>> CreatePlan(const rollout::PlanRequest& request,
                                                            const std::string& by) override;
  StatusOr<std::shared_ptr<const rollout::Plan>> GetPlan(const std::string& id) override;
  StatusOr<std::unique_ptr<ClusterLock>> LockCluster(const std::string& cluster,
                                                     const std::string& work) override;
  Status CheckIdle(const std::string& cluster) override;
  std::vector<std::string> RunningJobs();
  StatusOr<rollout::Rollout> Start(const std::string& plan_id, const std::string& by,
                                   Refusal* refusal) override;
  StatusOr<rollout::Route> FindRoute(const rollout::PlanRequest& goal,
                                     const std::string& by) override;
  StatusOr<std::shared_ptr<const rollout::Plan>> PlanRollback(const rollout::PlanRequest& wanted,
                                                              const std::string& by) override;
  StatusOr<std::shared_ptr<const rollout::Plan>> PlanRevert(const rollout::PlanRequest& wanted,
                                                            const std::string& by) override;
  StatusOr<rollout::Rollout> Ask(const std::string& rollout_id,
                                 const rollout::Asked& asked) override {
    return AskIf(rollout_id, asked, [](const rollout::Rollout&) { return OkStatus(); });
  }
  StatusOr<rollout::Rollout> AskIf(const std::string& rollout_id, const rollout::Asked& asked,
                                   const RolloutCheck& check) override;
  StatusOr<rollout::Rollout> Get(const std::string& rollout_id) override;
  StatusOr<rollout::Rollout> GetInspected(const std::string& rollout_id) override;
  std::optional<rollout::ClusterSpec> AppliedFile(const std::string& cluster) override {
    return clusters_.AppliedFile(cluster);
  }
  StatusOr<std::vector<rollout::Rollout>> List(const std::string& cluster, size_t limit) override;
  std::vector<rollout::Rollout> OpenDrains() override { return drains_.All(); }
  StatusOr<SubscriptionId> Subscribe(const std::string& rollout_id,
                                     RolloutObserver observer) override;
  SubscriptionId SubscribeRecords(RecordObserver observer) override;
  void Show(const std::vector<store::StoredRecord>& records) override;
  void Unsubscribe(SubscriptionId id) override;
  void Append(const rollout::Record& record) override;
  Status UpdateWrites(const RolloutId& rollback, const rollout::WritesUpdated& update) override;

  void OnAgentConnected(const std::string& host) override;
  void OnFaultReported(const std::string& host) override;
  void OnBackupsRemoved(const std::string& host, const std::vector<std::string>& texts) override;
  void OnAgentLost(const std::string& host, const std::string& reason) override;
  void OnOperationEvent(const std::string& host, const fleet::OperationEvent& event) override;
  // From here on no rollout takes a step and no action begins; what is under way may still end.
  void OnFenced(const fleet::Fenced& fenced) override;

  std::string CommitProblem() const { return intake_.Problem(); }

 private:
  // Adds what the rollout that `request` ends has yet to restore, or forgets it if it has ended.
  Status CompleteTakeover(rollout::PlanRequest* request);
  StatusOr<rollout::Plan> DraftFor(const rollout::PlanRequest& wanted,
                                   const rollout::ClusterSpec& spec, const rollout::World& nodes);
  // `nodes` is from WorldObserver::ObserveNodes, or empty.
  StatusOr<rollout::World> ObserveForPlan(const rollout::PlanRequest& request,
                                          const rollout::ClusterSpec& spec, bool with_cost,
                                          const rollout::World& nodes = {});
  // Unless an operator has dismissed it.
  StatusOr<std::optional<rollout::UnfinishedRestore>> UnfinishedRestoreOf(
      const std::string& cluster);
  // Has only the name if the cluster's file is missing or invalid.
  rollout::ClusterSpec SpecOrName(const std::string& cluster) const;
  StatusOr<RolloutId> Resolve(const std::string& reference);
  struct Subscription {
    RolloutId rollout;
    RolloutObserver on_rollout;
    RecordObserver on_record;
  };

  Status InspectUnfinishedNodes(const RolloutId& id);
  // driver_->Handle, unless another controller commands. On the loop.
  Status Handle(const RolloutId& id, rollout::EventBody body);
  void Report(const RolloutId& id, rollout::EventBody body);
  void OnCommitted(const rollout::Rollout& rollout,
                   const std::vector<store::StoredRecord>& records);
  void ShowRecord(const store::StoredRecord& record);
  // On the loop.
  std::vector<RolloutId> RolloutsOn(const std::string& host) const;
  Status HandleOperation(const std::string& host, const fleet::OperationEvent& event);
  StatusOr<rollout::Rollout> AwaitChecked(const RolloutId& id);
  // On the loop, like the two that it calls.
  Status BeginOnLoop(const std::shared_ptr<const rollout::Plan>& plan, const std::string& by,
                     Refusal* refusal);
  Status CheckStillFits(const rollout::Plan& plan, Refusal* refusal);
  Status CheckBeforeHandOver(const rollout::Plan& plan, Refusal* refusal);
  Status HandOver(const rollout::Plan& plan, const std::string& by);

  store::RolloutStore& store_;
  store::AttentionStore* dismissals_ = nullptr;
  WriteCopier* copier_ = nullptr;
  fleet::Agents& agents_;
  fleet::Leftovers& leftovers_;
  SpecFinder find_spec_;
  Clock& clock_;
  Clusters clusters_;
  WorldObserver observer_;
  Executor loop_;
  EventIntake intake_;
  FleetHistory history_;  // on the loop only
  std::unique_ptr<LiveEffects> effects_;
  std::unique_ptr<RolloutDriver> driver_;  // on the loop only
  Reactions reactions_;                    // on the loop only
  DrainList drains_;
  std::atomic<bool> fenced_{false};
  std::function<void(const fleet::Fenced&)> on_fenced_;
  std::mutex subscriptions_mutex_;
  std::map<SubscriptionId, Subscription> subscriptions_;
  SubscriptionId next_subscription_ = 1;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_LIVE_COORDINATOR_H_
