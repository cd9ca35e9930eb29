// What must hold after every event of every run (architecture.md, "Promises"), judged by the
// simulated world itself and not by the engine's own gates.
#ifndef DROVER_TESTS_SIMULATION_PROMISES_H_
#define DROVER_TESTS_SIMULATION_PROMISES_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "controller/rollout/rollout.h"
#include "tests/simulation/exemptions.h"
#include "tests/simulation/schedule.h"
#include "tests/simulation/sim_cluster.h"
#include "tests/simulation/sim_hooks.h"

namespace drover::simulation {

class Promises {
 public:
  // Settings as they are now must be there again at every rest and at the end.
  Promises(Schedule& schedule, SimCluster& cluster);

  // The first violation; empty where there is none.
  const std::string& violation() const { return violation_; }
  void Violated(const std::string& text);
  // Call only where an invariant does not hold. Returns `applies`, and records the use.
  bool Exempt(Exemption exemption, bool applies);
  const Exemptions& exemptions() const { return exemptions_; }

  Outages& cluster_outages() { return cluster_outages_; }
  Outages& host_outages(int host) { return host_outages_[host]; }
  // When a rollout last entered RESTORING.
  Time restoring_since() const { return restoring_since_; }
  // A pause may leave settings changed while the cluster is unavailable, if it keeps trying.
  bool MayOweCleanup(const rollout::Rollout& rollout);

  // Something that Drover did not order took a node away or broke an index.
  // The owner has started a container. The loss that a rollback announces is checked instead of
  // the order of backups and starts.
  void OnStartByHand() { started_by_hand_ = true; }
  void OnDisturbance() { disturbed_at_ = schedule_.now(); }
  // A client creates an index. After the last observation before a stop, that is a disturbance,
  // unless the rollout `can_protect` it and had seen an earlier one before it restricted
  // allocation.
  void OnIndexCreated(bool can_protect);
  // A controller reads the whole cluster.
  void OnObserved() {
    observed_at_ = schedule_.now();
    observed_nodes_ = cluster_.Nodes();
  }
  // The answer reaches the controller. A look that timed out tells it nothing.
  void OnElectedSeen(const std::string& name) {
    elected_ = name;
    manager_seen_at_ = schedule_.now();
  }
  Time manager_seen_at() const { return manager_seen_at_; }
  // A controller performs an action; `committed` is the rollout as its store has it.
  void OnAction(const rollout::Rollout& committed, const rollout::Outstanding& action);
  // A controller has committed a state.
  void OnCommitted(const rollout::Rollout& rollout);
  // An agent acts on an order.
  void OnVerb(const OperationId& id, const rollout::Verb& verb);
  // An order that brings a member up finds this image in its file.
  void OnUp(const OperationId& id, const std::string& image);
  // Around the end of a container that a verb of order `id` stops.
  void BeforeStop();
  void AfterStop(const OperationId& id);
  // The volume of a member is opened by a process of this version; `copied`: there is a cold copy.
  void OnVolumeOpened(const std::string& member, const std::string& before, const std::string& now,
                      bool copied = true);
  // A cold copy of the member's volume is made.
  void OnCopied(const std::string& member);
  // A member's node is in the cluster; of a tag that was moved nothing is said.
  void OnJoined(const std::string& member, const std::string& version);
  // Another controller continues from an older state.
  void OnSecondController() {
    two_controllers_ = both_work_ = true;
    hooks_.OnSecondController();
  }
  void OnFenced() { both_work_ = false; }
  // One controller is left, and no request of the other is under way. From now on, only what the
  // other may have left behind is exempt.
  void OnOneController();
  bool two_controllers() const { return two_controllers_; }
  // Whether the remaining controller may not know of something that happened then.
  bool MayBeUnknown(Time at) const { return two_controllers_ || at <= one_controller_since_; }
  // A companion is stopped: only once no node runs the old version any more.
  void OnCompanionStops();
  // What there has to be to go back to before anything is stopped; a snapshot where nothing is
  // said.
  void RestOn(rollout::Backup backup) { backup_ = backup; }
  void WantVersion(const std::string& version) { wanted_version_ = version; }
  // Nobody can take over from the only cluster manager while it is stopped.
  void AcceptDowntimeOf(const std::string& member) { downtime_of_ = member; }
  // Every member goes down: nothing is judged of copies and quorum, and no new image may open a
  // volume of which there is no copy.
  void AcceptFullStop() { full_stop_ = true; }
  // Another rollout of the cluster begins, and goes to this version.
  void OnNextRollout(const std::string& version);
  // From now on a rollback by that tier undoes what was reached.
  void OnUndo(int tier, const std::string& version);
  // It starts nodes that are down, whatever the others do.
  void OnRepair(const std::string& version);
  // The rollout is a restart: no image may be pulled and no file edited.
  void ForbidImages() { images_forbidden_ = version_stays_ = true; }
  // The rollout is a restart with another image of the same version.
  void KeepVersion() { version_stays_ = true; }

  SimHooks& hooks() { return hooks_; }
  const std::map<std::string, std::string>& settings_before() const { return settings_before_; }

  struct FirstStop {
    Time at;
    Millis backup_age;
  };
  const std::optional<FirstStop>& first_stop() const { return first_stop_; }

 private:
  bool started_by_hand_ = false;
  bool IsDown(const rollout::Rollout& committed, int member) const;
  void CheckLook(const rollout::Rollout& committed, const rollout::Outstanding& action);
  void CheckWaits(const rollout::Rollout& rollout);
  // The elected cluster manager goes last of those that are left, by the newest look.
  void CheckOrder(const rollout::Rollout& rollout);
  // Those that differ from before.
  std::set<std::string> ChangedSettings() const;
  void CheckRest(const rollout::Rollout& rollout);
  // A late cold copy that nobody counts on is of no harm.
  void CheckCopies(const rollout::Rollout& rollout);
  // Whether promise 1 allows a stop.
  bool MayStop() const;
  // In a full stop some member's volume has no copy yet.
  bool CopiesAreMissing() const;
  // Backups and versions of a full stop may be out of order.
  bool MayBeTornApart();

  Schedule& schedule_;
  SimCluster& cluster_;
  SimHooks hooks_{*this, cluster_};
  std::map<std::string, std::string> settings_before_;
  std::string violation_;
  Exemptions exemptions_;
  Outages cluster_outages_;
  std::map<int, Outages> host_outages_;
  Time restoring_since_{};
  std::optional<FirstStop> first_stop_;
  std::optional<Time> disturbed_at_, first_index_at_;
  std::vector<rollout::NodeView> observed_nodes_;
  Time observed_at_{}, flushed_at_{}, manager_seen_at_{};
  std::string elected_;  // at the newest look
  std::map<OperationId, int> acted_;
  std::map<OperationId, Time> observed_before_;  // an order of StopService → the newest look then
  std::set<OperationId> stops_of_the_roll_;      // of members that were in the cluster
  std::map<int, Time> look_of_stop_;  // a member → the newest look when its last stop was ordered
  int dead_before_ = 0;
  bool manager_before_ = false;
  bool two_controllers_ = false, both_work_ = false;
  Time one_controller_since_{};
  // As they were then. Each is dropped when the remaining controller changes or orders it itself.
  std::set<std::string> inherited_settings_;
  bool inherited_exclusions_ = false;
  std::set<OperationId> inherited_stops_;
  // One of two controllers that both work has aborted or returned: it starts the members whose
  // hosts it sees with the old image, the other one goes on with the rest.
  bool torn_apart_ = false;
  bool images_forbidden_ = false;
  bool version_stays_ = false;
  rollout::Backup backup_ = rollout::Backup::kSnapshot;
  bool full_stop_ = false, repairs_ = false;
  std::set<std::string> copied_;
  // The copy that an agent is making, and the orders of copies in the last committed state. What is
  // made of one that was given up while members serve: a member → its copies.
  OperationId copying_;
  std::string copy_name_;
  std::set<OperationId> copies_ordered_;
  std::map<std::string, std::set<std::string>> late_copies_;
  bool copies_given_up_ = false;  // their members have served again
  int undo_ = 0;                  // by that tier
  std::string downtime_of_, wanted_version_;
  rollout::Phase last_phase_ = rollout::Phase::kPlanned;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_PROMISES_H_
