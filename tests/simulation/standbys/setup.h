// Controllers that share a database in one run, and what happens to them.
#ifndef DROVER_TESTS_SIMULATION_STANDBYS_SETUP_H_
#define DROVER_TESTS_SIMULATION_STANDBYS_SETUP_H_

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "tests/simulation/random.h"

namespace drover::simulation {

struct LeaseFault {
  enum class Kind : uint8_t {
    kMachineLost,  // for good; the last machine only reboots
    kMachineReboots,
    kStopped,           // the service, which is started again after `lasts`
    kHandOver,          // to a named controller, whatever its state
    kFrozen,            // the kernel timer may kill it
    kFrozenUnkillable,  // process 1 of a container
    kSuspended,         // a virtual machine whose clock stops too
    kCutOff,            // from the database only
    kDatabaseDown,
    kDatabaseFlaky,  // any statement may be lost or late, or lose its answer
    // Of the leader's next commit.
    kCommitLost,
    kAnswerLost,
    kCommitLate,  // reaches the database after `lasts`
    // A failover to a replica that lacks up to `forgotten` commits.
    kCommitsForgotten,
  };
  // kChange and kOrder strike after a commit, before its request to the cluster or to an agent.
  enum class Trigger : uint8_t { kTime, kCommit, kChange, kOrder };

  Kind kind{};
  Trigger trigger = Trigger::kTime;
  Millis at{};    // for kTime
  int count = 0;  // for the others: the n-th, from 1
  Millis lasts{};
  bool of_standby = false;  // instead of the leader
  int forgotten = 0;
  bool operator==(const LeaseFault&) const = default;
};
inline constexpr int kLeaseFaultKinds = static_cast<int>(LeaseFault::Kind::kCommitsForgotten) + 1;

struct StandbySetup {
  int controllers = 0;  // 0: one controller on SQLite, without a lease
  std::vector<LeaseFault> faults = {};
  // Tests turn these off, to show that runs then fail.
  bool fence = true, guard = true;
  // Off: a stale term is noticed only by the damage that it does.
  bool checks_terms = true;
  bool operator==(const StandbySetup&) const = default;
};

// For a run of about as many `rollouts`. It never has kCommitsForgotten.
StandbySetup DrawStandbys(Random& random, int rollouts);

std::string Name(LeaseFault::Kind kind);
std::string Describe(const LeaseFault& fault);
// One line for each part, each after a line break; empty without standbys.
std::string Describe(const StandbySetup& setup);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_STANDBYS_SETUP_H_
