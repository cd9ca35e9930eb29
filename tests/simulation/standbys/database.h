// PostgreSQL as the lease sees it: one row, and the conditional updates of
// controller/store/postgres/leadership.cc. The data itself is in the real store.
#ifndef DROVER_TESTS_SIMULATION_STANDBYS_DATABASE_H_
#define DROVER_TESTS_SIMULATION_STANDBYS_DATABASE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "common/base/status.h"
#include "controller/store/postgres/lease_rules.h"
#include "tests/simulation/random.h"
#include "tests/simulation/schedule.h"
#include "tests/simulation/standbys/setup.h"

namespace drover::simulation {

// How often each notable thing happened, by name.
using LeaseCounts = std::map<std::string, int>;

// What the database and the controllers' machines share. The references outlive it.
struct LeaseWorld {
  Schedule& schedule;
  Random& random;
  const StandbySetup& setup;
  std::function<void(const std::string&)> tell;
  std::function<void(const std::string&)> violated;
  LeaseCounts counts = {};

  void TermViolated(const std::string& text) const {
    if (setup.checks_terms) violated("lease: " + text);
  }
};

class SimDatabase {
 public:
  using Write = std::function<Status()>;
  struct Transaction {
    store::Leadership expected, next;
    uint64_t based_on = 0;  // the version that the writer has in memory
    Write write;            // empty: only the row changes
  };

  explicit SimDatabase(LeaseWorld& world) : world_(world), committed_at_(world.schedule.now()) {}

  const store::Leadership& row() const { return row_; }
  // Of the data. For the invariants only.
  uint64_t version() const { return version_; }
  Time committed_at() const { return committed_at_; }

  bool up() const { return world_.schedule.now() >= down_until_; }
  bool flaky() const { return world_.schedule.now() < flaky_until_; }
  // A connection works only in the run of the server in which it was made.
  int run() const { return run_; }
  void GoDown(Millis lasts);
  void BeFlaky(Millis lasts);
  // The caller puts the data back.
  void Rewind(const store::Leadership& row);

  // ABORTED if the fence refuses it.
  Status Commit(const Transaction& transaction);
  bool Take(const store::Leadership& seen, const store::Leadership& next);
  store::Leadership Claim(const store::Leadership& next);

 private:
  LeaseWorld& world_;
  store::Leadership row_;
  uint64_t version_ = 0;
  Time committed_at_;
  Time down_until_{}, flaky_until_{};
  int run_ = 0;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_STANDBYS_DATABASE_H_
