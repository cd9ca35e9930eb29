// A controller process with many clusters: the real drivers of rollouts and campaigns on a store
// that survives it; dies at any moment and starts again.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_CONTROLLER_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_CONTROLLER_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/driver/effects.h"
#include "controller/store/store.h"
#include "tests/simulation/campaigns/campaign_store.h"
#include "tests/simulation/campaigns/gates.h"
#include "tests/simulation/campaigns/judge.h"
#include "tests/simulation/campaigns/site.h"

namespace drover::simulation {

class FleetController final : public driver::Effects, public TermWork {
 public:
  struct World {
    Schedule& schedule;
    Random& random;
    Sites& sites;
    CampaignJudge& judge;
    GateChecker& gates;
    Site::Tell tell;
    // Why the address that is asked during a soak does not say yes; empty: it does.
    std::function<std::string()> check;
  };
  // All outlive it.
  FleetController(const World& world, store::Store& store);
  // Shares the store of `first`, and its count of actions.
  explicit FleetController(FleetController* first);
  ~FleetController() override;

  // From now on it runs only while that machine leads.
  void RunOn(ControllerMachine& machine);
  void BeginTerm() override;
  void EndTerm(bool silently) override;
  void OnFrozen() override;
  ControllerPort* port(size_t site);
  // A write that arrives late still reports the command that caused it.
  ControllerMachine::Write WithCommand(ControllerMachine::Write write) const;

  // Begins a process; it recovers what the store holds.
  void Start();
  // It starts again a few seconds after `downtime`.
  void Die(Millis downtime = {});
  bool alive() const { return life_ != nullptr; }
  void SetFull(bool full);
  void DieBeforeAction(int n) { shared_->die_before.insert(n); }
  void DieAfterAction(int n) { shared_->die_after.insert(n); }
  SimStore& rollouts() { return rollouts_; }
  SimCampaignStore& campaigns() { return campaigns_; }

  // What operators ask; nothing happens where the process is dead or the request makes no sense.
  void Begin(const campaign::Campaign& campaign);
  void Ask(const campaign::Asked& asked);
  void AskRollout(int site, rollout::Request request, bool only_answers = false);
  // Starts a rollout outside the campaign.
  void StartOther(int site, rollout::PlanRequest request);

  // As the store has them. The id of a rollout is empty before the site had one.
  const campaign::Campaign& campaign() const { return campaigns_.committed(); }
  const rollout::Rollout& rollout(int site) const;

  void Perform(const rollout::Rollout& rollout, const rollout::Outstanding& action) override;

 private:
  class Port;
  struct Life;
  struct Shared {
    SimStore rollouts;
    SimCampaignStore campaigns;
    std::vector<rollout::Rollout> newest;  // by site
    int actions = 0;
    std::set<int> die_before = {}, die_after = {};
    // Reports the command that is being handled to the checkers, if it is committed.
    std::function<void()> on_commit = {};
  };
  struct Given {
    std::function<Status()> give;
    std::function<void()> then;
  };
  using Queue = std::deque<Given> Life::*;

  bool Frozen() const { return machine_ != nullptr && machine_->frozen(); }
  bool Answers() const { return alive() && !Frozen(); }
  // Runs `work`, in which the process may die.
  void Guard(const std::function<void()>& work);
  // As driver::EventIntake: where the commit fails the event is given again, and none overtakes
  // another.
  void Take(Queue queue, Given given);
  void Drain(Queue queue);
  void OnCommitted(const campaign::Campaign& campaign);
  void OnCommitted(const rollout::Rollout& rollout);
  void Notice(const std::vector<store::StoredRecord>& records);
  void Tell(const std::vector<store::StoredRecord>& records) const;
  void PerformCampaign(const campaign::Campaign& campaign, const campaign::Action& action);
  void Work(const campaign::Campaign& campaign, const campaign::Action& action);
  void Report(const std::string& id, const campaign::EventBody& body);
  rollout::World Look(const std::string& cluster);
  int SiteOf(const std::string& cluster) const;

  World world_;
  store::EpochStore& epochs_;
  const std::shared_ptr<Shared> shared_;
  SimStore& rollouts_ = shared_->rollouts;
  SimCampaignStore& campaigns_ = shared_->campaigns;
  ControllerMachine* machine_ = nullptr;      // null: the only controller
  std::vector<std::unique_ptr<Port>> ports_;  // like the sites
  std::unique_ptr<Life> life_;
  uint64_t epoch_ = 0;
  uint64_t lives_ = 0;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_CONTROLLER_H_
