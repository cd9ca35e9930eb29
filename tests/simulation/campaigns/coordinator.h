// What campaigns ask of the rollouts, answered at once: LiveCoordinator without threads, over the
// same driver, planning and store.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_COORDINATOR_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_COORDINATOR_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "controller/driver/coordinator.h"
#include "controller/driver/rollout_driver.h"
#include "tests/simulation/campaigns/site.h"

namespace drover::simulation {

class SimCoordinator final : public driver::Coordinator {
 public:
  // A look at a cluster and its hosts, as the controller sees them.
  using Look = std::function<rollout::World(const std::string& cluster)>;
  using FindSite = std::function<Site&(const std::string& cluster)>;

  // All must outlive it.
  SimCoordinator(store::RolloutStore& store, driver::RolloutDriver& driver, Clock& clock, Look look,
                 FindSite site);

  // Of the cluster that was looked at last.
  const std::vector<rollout::HostView>& hosts() const { return hosts_; }

  StatusOr<rollout::World> Observe(const std::string& cluster) override;
  StatusOr<std::vector<rollout::CheckResult>> Check(const rollout::PlanRequest&) override;
  StatusOr<rollout::Plan> Draft(const rollout::PlanRequest& request) override;
  StatusOr<std::shared_ptr<const rollout::Plan>> CreatePlan(const rollout::PlanRequest& request,
                                                            const std::string& by) override;
  StatusOr<std::shared_ptr<const rollout::Plan>> GetPlan(const std::string& id) override;
  Status CheckIdle(const std::string& cluster) override;
  StatusOr<rollout::Rollout> Start(const std::string& plan_id, const std::string& by,
                                   driver::Refusal* refusal) override;
  StatusOr<rollout::Rollout> Ask(const std::string& id, const rollout::Asked& asked) override;
  StatusOr<rollout::Rollout> Get(const std::string& id) override;
  StatusOr<std::vector<rollout::Rollout>> List(const std::string& cluster, size_t limit) override;
  StatusOr<driver::SubscriptionId> Subscribe(const std::string&, driver::RolloutObserver) override;
  driver::SubscriptionId SubscribeRecords(driver::RecordObserver) override { return 0; }
  void Unsubscribe(driver::SubscriptionId) override {}
  void Append(const rollout::Record&) override {}
  void Show(const std::vector<store::StoredRecord>&) override {}

 private:
  store::RolloutStore& store_;
  driver::RolloutDriver& driver_;
  Clock& clock_;
  const Look look_;
  const FindSite site_;
  std::vector<rollout::HostView> hosts_;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_COORDINATOR_H_
