// The leader's database: fences every transaction, renews the lease, and reconnects.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_LEASED_DATABASE_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_LEASED_DATABASE_H_

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "common/base/executor.h"
#include "controller/store/postgres.h"
#include "controller/store/postgres/leadership.h"
#include "controller/store/postgres/lease_rules.h"
#include "controller/store/postgres/postgres_database.h"

namespace drover::store {

class LeasedDatabase final : public PostgresDatabase, public Lease {
 public:
  // `held` is the row as a transaction that began at `taken_at` (BootTime) left it. `on_outage`
  // gets the count of confirmed commits when the connection is lost, on the thread of `on_end` and
  // before it.
  LeasedDatabase(const PostgresOptions& options, std::unique_ptr<PostgresConnection> connection,
                 Leadership held, Millis taken_at, std::function<void(const Status&)> on_end,
                 std::function<void(int64_t)> on_outage);
  // Releases the lease, if the database is available.
  ~LeasedDatabase() override;

  std::string Problem() override;
  Millis Remaining() override;

 private:
  void Begin() override;
  void Commit() override;
  Status OnFailure(const Status& cause) override;

  // These need mutex(), and throw.
  void QueueFence(LeaderRules::Purpose purpose);
  void CommitFenced();

  // Commits the fence alone. Needs mutex().
  Status Renew(LeaderRules::Purpose purpose);

  // On keeper_.
  void KeepLease();
  // Returns why the term is over; OK if it goes on, with or without a connection.
  Status Reconnect();

  void SetProblem(const std::string& reason);

  const PostgresOptions options_;
  const std::function<void(const Status&)> on_end_;
  const std::function<void(int64_t)> on_outage_;
  int64_t reported_commits_ = 0;  // on keeper_

  // Guarded by mutex(). While there is no connection, only keeper_ uses it.
  LeaderRules rules_;

  std::mutex problem_mutex_;
  std::optional<Time> down_since_;  // guarded by problem_mutex_
  std::string down_reason_;         // likewise
  Executor keeper_;
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_LEASED_DATABASE_H_
