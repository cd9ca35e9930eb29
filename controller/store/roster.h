// The controllers that share a PostgreSQL database. The lease does not depend on this list.
#ifndef DROVER_CONTROLLER_STORE_ROSTER_H_
#define DROVER_CONTROLLER_STORE_ROSTER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/store/postgres.h"

namespace drover::store {

class PostgresDatabase;

struct RosterEntry {
  std::string address;
  std::string version;
  std::string problem;  // what its self-check found
  // Both by the database's clock.
  Time seen_at = {};
  Millis silent_for = {};
};

struct RosterView {
  std::vector<RosterEntry> controllers;  // by address
  std::string leader;                    // or the last one, if the lease is released
  int64_t term = 0;
  bool replicates_synchronously = false;
};

// Has a connection of its own, which it opens when needed. Not thread safe.
class Roster {
 public:
  explicit Roster(PostgresOptions options);
  ~Roster();
  Roster(const Roster&) = delete;
  Roster& operator=(const Roster&) = delete;

  // Returns whether another controller has reported under this address since the last call. Also
  // forgets the controllers that have not reported for a week.
  StatusOr<bool> Report(const RosterEntry& own);
  StatusOr<RosterView> Read();
  // By the cluster's name. FAILED_PRECONDITION if the schema is too new for this program.
  StatusOr<std::map<std::string, std::string>> ClusterFiles();
  // Tries a new connection: open ones outlast a change of the password.
  bool IsPasswordRefused() const;

 private:
  Status Connect();

  const PostgresOptions options_;
  std::unique_ptr<PostgresDatabase> database_;
  int64_t reported_at_ = 0;  // in microseconds, by the database's clock
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_ROSTER_H_
