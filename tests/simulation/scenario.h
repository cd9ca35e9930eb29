// What goes wrong in one run, and when: made from a seed, printed, and made shorter where it fails.
#ifndef DROVER_TESTS_SIMULATION_SCENARIO_H_
#define DROVER_TESTS_SIMULATION_SCENARIO_H_

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "tests/simulation/random.h"
#include "tests/simulation/standbys/setup.h"

namespace drover::simulation {

enum class FaultKind {
  // The controller. `count` says which commit or action, from the start of the run.
  kControllerDiesBeforeCommit,
  kControllerDiesAfterCommit,
  kControllerDiesBeforeAction,
  kControllerDiesAfterAction,
  kControllerDies,    // at a time
  kCommitsFail,       // the disk under the database is full
  kSecondController,  // a copy of the data folder is started elsewhere
  // The agent of a host. `count` says which write of its journal.
  kAgentDiesBeforeWrite,
  kAgentDiesAfterWrite,
  kAgentDies,
  // The connection of a host.
  kLinkDown,
  kMessagesDoubled,
  kMessagesLate,  // they outlive their connection
  // A host.
  kHostReboots,
  kHostSlow,
  kEngineDown,
  kDiskFull,
  kRegistryDown,
  kImageMissing,
  // The member of a host, the next time its container starts.
  kNodeNeverJoins,
  kNodeEndsAtBoot,
  kNodeCrashLoops,
  kNodeJoinsAndLeaves,
  kNodeBootsSlowly,
  kWrongVersion,
  kStartFails,  // the new container cannot be started: its JVM never runs
  kNodeKilled,  // at a time, whatever it does
  // The cluster.
  kIndexRed,
  kRecoveryStuck,
  kSettingsRefused,
  kNoManager,
  kCallsFail,
  kRepliesLost,
  kCallsLate,  // executed after the caller has given up
  kCallsSlow,
  // The snapshot.
  kSnapshotFails,
  kSnapshotPartial,
  kSnapshotStalls,
  // The operator.
  kPause,
  kResume,
  kAbort,
  kApprove,
  // Of a host, drawn apart from those before: a seed keeps its faults.
  kComposeFails,  // while the member is down: no file is edited, no container made
  kOtherVolume,   // the next container would have other data
  // Of the cluster, the same.
  kElectionMoves,  // another cluster manager is elected
  // Of the controller, the same: its machine is lost, and a backup of that time goes on elsewhere.
  kRestoredBackup,
  // Of a host whose files another tool owns: they name an unplanned version for a while.
  kFileChanges,
  // Of a host with hooks: they exit with an error.
  kHooksFail,
  // Of a member, with an owner: its new container exits before it has opened the data.
  kNodeRejectsOptions,
  // Of a node's new container, also drawn apart.
  kNodeHangs,  // after a fatal error
  kNodeCrashesLater,
  kNodeOutOfMemory,
  kNodeUnreachable,
  kNodeFillsDisk,
};
inline constexpr int kFaultKinds = static_cast<int>(FaultKind::kNodeFillsDisk) + 1;
inline constexpr int kDrawnKinds = static_cast<int>(FaultKind::kApprove) + 1;

struct Fault {
  FaultKind kind{};
  Millis at{};     // from the start of the run
  int count = 0;   // for faults that strike at the n-th write
  int host = 0;    // index
  Millis lasts{};  // for faults that end by themselves
  bool operator==(const Fault&) const = default;
};

// From the start of a run to its maintenance window.
inline constexpr Millis kLongWait{580'000};

// Add a new field to scenario_text.cc too.
struct Scenario {
  uint64_t seed = 0;
  int members = 3;
  int max_unavailable = 1;
  bool pause_after_first = false;
  bool unreplicated_index = false;
  // A value that somebody set before: it must be there again at the end.
  bool allocation_was_set = false;
  // How many nodes may be cluster manager. Of one, its downtime is accepted; of two, one votes.
  int managers = 3;
  int companions = 0;        // on the first hosts
  bool restart = false;      // in place of an upgrade
  bool restart_one = false;  // of the second member alone
  // To the next major version, which archives a setting that the cluster holds.
  bool major = false;
  // Calls to the cluster go through agents, and kCallsLate holds them in a frozen one.
  bool via_agents = false;
  bool full_stop = false;  // every member down at the same time; with `restart`, `drover backup`
  // The members are services of one project, and one place in its file is the version of all.
  bool shared = false;
  // The cluster file names none: a restart takes no snapshot, a full stop rests on its cold copies,
  // any other upgrade on a backup of the operator's own.
  bool no_repository = false;
  // A replica that no node could ever take; one that can only be searched (SimCluster::Size).
  bool homeless_replica = false, search_replica = false;
  // The rollout goes undisturbed as far as that tier undoes, and then is undone among the faults.
  int undo = 0;
  bool revert = false;  // that rollback is undisturbed too, and its revert meets the faults
  // After an undisturbed upgrade the owner sets the old version again, and no node starts. Or one
  // node's data is damaged. The repair meets the faults.
  bool set_back = false, damaged = false;
  // Another tool delivers the files before the rollout, and reverts them before a rollback.
  bool external_files = false;
  bool built = false;         // with them: both images have one name, and a build has moved it
  bool same_version = false;  // of a restart: to another image of the running version
  // The first stop comes kLongWait after the start: in a maintenance window, or after an approval.
  bool waits_for_window = false, waits_for_approval = false;
  bool creates_indexes = false;  // see SimCluster
  bool clients = false;          // they change indexes and start work (run_clients.cc)
  bool watches = false;          // rules.min_healthy_time is set
  bool links = false;            // the hosts can back up running nodes
  bool hooks = false;            // kSimHooks
  // Clients write, and during pauses the owner starts and stops containers by hand (run_owner.cc).
  bool owner = false;
  // Instead, the owner adds the last node during the pause after the first batch, or removes it.
  bool adds_node = false, removes_node = false;
  std::vector<Fault> faults;
  StandbySetup standbys = {};
  bool Repairs() const { return set_back || damaged; }
  bool operator==(const Scenario&) const = default;
};

// The same seed, the same scenario.
Scenario MakeScenario(uint64_t seed);

// Makes the target an image instead of a version: from the files, or another one for a restart.
void ChooseImageMode(Scenario* scenario);

// Gives the cluster hooks, which may fail for a while.
void ChooseHooks(Scenario* scenario);

// An upgrade whose new version fails or is paused, on hosts whose owner does not wait for Drover.
Scenario MakeOwnerScenario(uint64_t seed);
// Two or three controllers share the database, and have faults of their own.
void ChooseStandbys(Scenario* scenario);

// After ChooseStandbys: the database also fails over to a replica that lacks the last commits.
void ChooseLostCommits(Scenario* scenario);

// One of that kind, at a time at which a rollout alone is under way.
Fault MakeFault(FaultKind kind, int members, Random& random);

std::string Name(FaultKind kind);
// "h2 LinkDown at 12.3 s for 20 s"
std::string Describe(const Fault& fault);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SCENARIO_H_
