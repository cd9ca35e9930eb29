// One run in progress; what simulation.cc and run_*.cc share.
#ifndef DROVER_TESTS_SIMULATION_RUN_H_
#define DROVER_TESTS_SIMULATION_RUN_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "controller/rollout/writes/automatic_revert.h"
#include "controller/store/store.h"
#include "tests/simulation/sim_controller.h"
#include "tests/simulation/simulation.h"
#include "tests/simulation/standbys/group.h"

namespace drover::simulation {

// Where every run of this thread keeps its rollouts. Valid until the next call.
store::Store& StoreFor(const Scenario& scenario);
// The next run gets a new one: this one holds what has not ended.
void LeaveStore();

rollout::ClusterSpec SpecOf(const Scenario& scenario);
// Of this thread, each once.
std::string NextRolloutId();

class Simulation {
 public:
  // `scenario` outlives it.
  Simulation(const Scenario& scenario, bool with_history)
      : scenario_(scenario),
        with_history_(with_history),
        schedule_(start_),
        random_(scenario.seed),
        cluster_(schedule_, random_,
                 {scenario.members, scenario.managers, scenario.homeless_replica,
                  scenario.search_replica},
                 kOldVersion, scenario.unreplicated_index, SetBefore(scenario)),
        promises_(schedule_, cluster_),
        rest_(schedule_, random_, cluster_),
        network_(schedule_, random_),
        around_{schedule_,
                random_,
                cluster_,
                rest_,
                network_,
                hosts_,
                promises_,
                [this](const std::string& line) { Tell(line); },
                SpecOf(scenario).windows},
        first_(scenario.standbys.controllers > 0 ? ControllerName(0) : "controller", around_,
               StoreFor(scenario)) {
    cluster_.creates_indexes = scenario.creates_indexes;
    rest_.via_agents = scenario.via_agents;
    if (scenario.shared) {
      file_ = std::make_shared<SimFile>();
      file_->image = std::string(kRepository) + ":" + kOldVersion;
    }
    for (int i = 0; i < scenario.members; ++i) AddHost(i);
  }

  Outcome Run();

 private:
  static std::map<std::string, std::string> SetBefore(const Scenario& scenario) {
    if (!scenario.allocation_was_set) return {};
    return {{"cluster.routing.allocation.enable", "all"}};
  }
  std::string NewVersion() const { return scenario_.major ? kNewMajorVersion : kNewVersion; }
  void AddHost(int i);
  void Tell(const std::string& line);
  void Plan();
  // The undisturbed rollout to where it is undone, and the plan of the rollback.
  void RunOutward();
  void RunUntil(rollout::Phase phase);
  // The faults count from the start of this plan.
  void ContinueWith(rollout::Plan plan);
  void PlanUndo();
  void ShipperWrites();
  bool LacksShippedWrites();
  void CheckClosedNodes();
  void PlanRevert(const rollout::Rollout& upgrade);
  void CheckUndo();
  bool MayLoseWrites();
  void ScheduleFaults();
  void Begin(const Fault& fault);
  void Finish(const Fault& fault);
  bool CopiesStore();
  void StartCopy();
  void StartSecond();
  void RestoreBackup();
  void WatchOtherController();
  void Calm();
  bool OperatorWaits();
  void OperatorStarts();
  void OperatorLooks();
  void FollowSuggestion(bool gives_up);
  bool HostWasUnavailable(const SimHost& host, Time since);
  bool ClusterWasUnavailable();
  bool MayStayStopped(const SimHost& host);
  bool MayStayFailed(const SimHost& host);
  void CheckStoppedNodes();
  void CheckSuccess();
  void CheckUndisturbed();
  bool ChangedOnce(const SimHost& host, bool* edited) const;
  void CheckFileIsSaid(const SimHost& host, const std::string& outcome);
  void CheckCompanion(const SimHost& host, const std::string& outcome);
  void CheckEnd();

  // run_clients.cc
  void ClientsAct();
  void ClientCreates(const std::string& index, int replicas);
  void ClientHoldsUpStops(int way);

  // run_repair.cc
  void PlanRepair();
  void CheckRepair();

  // run_owner.cc
  void ClientWrites();
  void BeginWithoutLastNode();
  void OwnerActs();
  void OwnerChangesNodes();
  void CheckNodesOfRollback();
  void OwnerTypes(rollout::Request request);
  rollout::World Inspect();
  void CheckAnnouncedLoss();

  // run_standbys.cc
  void StartStandbys();
  SimController& Member(size_t index) { return index == 0 ? first_ : *others_[index - 1]; }
  // An operator's command, at a controller that answers.
  void Command(rollout::Request request);
  void AfterEventWithStandbys();
  void ForgetCommits(int commits);

  bool HasFaults() const { return !scenario_.faults.empty() || !scenario_.standbys.faults.empty(); }
  // A controller has continued from an older state.
  bool Restored() const { return second_ != nullptr || forgot_; }
  // The one that is in charge: it has the highest epoch.
  SimController& Active() {
    if (group_) return Member(group_->Newest());
    const bool second =
        second_ && !second_->stopped() && (first_.stopped() || second_->epoch() > first_.epoch());
    return second ? *second_ : first_;
  }
  // The automatic revert of the plan has taken its place.
  bool Reverts() {
    return Active().rollout().plan != nullptr && Active().rollout().plan->RevertsAutomatically();
  }
  bool Begun() {
    return plan_ != nullptr && (Active().rollout().id.str() == plan_->id.str() || Reverts());
  }
  bool Ended() {
    const rollout::Rollout& rollout = Active().rollout();
    return Begun() && rollout::HasEnded(rollout.phase) && !HasLeftToRevert(rollout);
  }
  std::string WantedVersion() {
    const bool goes_back = scenario_.undo > 0 && !scenario_.revert && !Reverts();
    return scenario_.restart || goes_back ? kOldVersion : NewVersion();
  }
  std::string WantedImage(const std::string& version) const {
    const std::string tag = scenario_.built ? "built" : version;
    return std::string(kRepository) + ":" + tag +
           (scenario_.same_version ? std::string("@") + kNewDigest : "");
  }
  int WritesBefore(const Fault& fault) const {
    return writes_before_.empty() ? 0 : writes_before_[static_cast<size_t>(fault.host)];
  }
  SimHost& host(const Fault& fault) { return *hosts_[static_cast<size_t>(fault.host)]; }
  SimAgent& agent(const Fault& fault) { return *agents_[static_cast<size_t>(fault.host)]; }

  const Time start_ = FromUnixMillis(1'700'000'000'000);
  Time begun_ = start_;  // when the faults may begin, and what was counted before
  int commits_before_ = 0, actions_before_ = 0;
  std::vector<int> writes_before_;
  const Scenario& scenario_;
  bool with_history_;
  Schedule schedule_;
  Random random_;
  SimCluster cluster_;
  Promises promises_;
  SimRest rest_;
  SimNetwork network_;
  std::shared_ptr<SimFile> file_;  // that the members share; null: each has its own
  std::vector<std::unique_ptr<SimHost>> hosts_;
  std::vector<std::unique_ptr<SimAgent>> agents_;
  Surroundings around_;
  SimController first_;
  // Where a copy of the data folder is started elsewhere.
  std::unique_ptr<store::Store> copy_;
  std::unique_ptr<SimController> second_;
  // Controllers that share the store of the first.
  std::unique_ptr<ControllerGroup> group_;
  std::vector<std::unique_ptr<SimController>> others_;
  int pauses_ = 0;  // an operator may need several commands to end one
  bool paused_ = false;
  bool told_paused_ = false, told_aborted_ = false, forgot_ = false;
  uint64_t forgetting_epoch_ = 0;  // of the leader whose commits were lost
  Time other_controller_at_{};     // when it could last have an effect
  struct Replicated {
    store::Leadership row;
    rollout::Rollout rollout;
  };
  std::vector<Replicated> replicated_;  // states that a failover may go back to
  std::shared_ptr<const rollout::Plan> plan_;
  bool calm_ = false, judged_ = false, outlived_ = false;
  int owner_moves_ = 0, rollovers_ = 0;
  std::vector<Document> shipped_;  // acknowledged before and during a rollback
  Time clients_rest_until_{};
  int resumes_ = 0, looks_stuck_ = 0, looks_leaderless_ = 0;
  Outcome outcome_;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_RUN_H_
