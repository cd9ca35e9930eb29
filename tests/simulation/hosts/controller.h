// A controller process that drains machines: the real drivers, on a store that survives it.
#ifndef DROVER_TESTS_SIMULATION_HOSTS_CONTROLLER_H_
#define DROVER_TESTS_SIMULATION_HOSTS_CONTROLLER_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "controller/driver/effects.h"
#include "controller/store/store.h"
#include "tests/simulation/campaigns/campaign_store.h"
#include "tests/simulation/hosts/machine.h"

namespace drover::simulation {

class HostController final : public driver::Effects {
 public:
  struct World {
    Schedule& schedule;
    Random& random;
    Sites& sites;
    std::deque<Machine>& machines;
    Site::Tell tell;
    // Called before an action of a rollout is performed.
    std::function<void(const rollout::Rollout&, const rollout::Action&)> on_action;
  };

  // All outlive it.
  HostController(World world, store::Store& store);
  ~HostController() override;

  void Start();
  void Die();
  bool alive() const { return life_ != nullptr; }
  SimStore& rollout_store() { return rollouts_; }
  SimCampaignStore& campaign_store() { return campaigns_; }

  // What operators ask. Nothing happens while the process is dead.
  // Returns the IDs of the drain's rollouts; none if it was refused.
  std::vector<std::string> Drain(const std::string& machine);
  void Ask(const std::string& rollout, rollout::Request request);
  void Begin(const campaign::Campaign& campaign);
  void AskCampaign(campaign::Request request);

  // As they are committed, by ID.
  const std::map<std::string, rollout::Rollout>& rollouts() const { return committed_; }
  const campaign::Campaign& campaign() const { return campaigns_.committed(); }

  void Perform(const rollout::Rollout& rollout, const rollout::Outstanding& action) override;

 private:
  class Port;
  struct Life;
  using Given = std::pair<std::function<Status()>, std::function<void()>>;

  // Runs `work`, in which the process may die.
  void Guard(const std::function<void()>& work);
  // Runs `work` after `delay`, unless the process has died by then.
  void Later(Millis delay, std::function<void()> work);
  // As driver::EventIntake.
  void Take(Given given);
  void TakeWaiting();
  void Report(const campaign::EventBody& body);
  void PerformCampaign(const campaign::Campaign& campaign, const campaign::Action& action);
  void OnCommitted(const rollout::Rollout& rollout);
  void OnRecords(const std::vector<store::StoredRecord>& records);
  size_t SiteOf(const std::string& cluster) const;
  Machine& MachineOf(const std::string& name) const;
  std::vector<rollout::ClusterSpec> Specs() const;
  std::vector<rollout::HostView> Hosts() const;

  World world_;
  store::EpochStore& epochs_;
  SimStore rollouts_;
  SimCampaignStore campaigns_;
  std::map<std::string, rollout::Rollout> committed_;
  std::vector<std::unique_ptr<Port>> ports_;  // like the sites
  std::unique_ptr<Life> life_;
  uint64_t epoch_ = 0, lives_ = 0;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_HOSTS_CONTROLLER_H_
