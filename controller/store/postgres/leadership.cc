#include "controller/store/postgres/leadership.h"

#include <time.h>

#include <functional>

namespace drover::store {
namespace {

constexpr char kLockTimeoutSqlstate[] = "55P03";

// No server timeout covers a client that stops in the middle of a pipeline. A session that waits
// for a replica is left alone: ending it would show a commit that no replica has.
constexpr char kEndStalledSession[] =
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event_type = 'Client' "
    "AND backend_xid = (SELECT xmax FROM leadership) "
    "AND clock_timestamp() - state_change > ?1 * interval '1 millisecond'";

Leadership LeadershipRow(PostgresDatabase& database) {
  Statement read(database, "SELECT term, turn, commits, holder, name FROM leadership");
  Use row(read);
  if (!row.Next()) {
    throw DatabaseError(DataLoss("the table leadership of the database " + database.name() +
                                 " is empty: restore a backup"));
  }
  return {row.Int(0), row.Int(1), row.Int(2), row.Text(3), row.Text(4)};
}

Status ChangeLeadership(PostgresDatabase& database, Millis patience,
                        const std::function<void()>& change) {
  Status status = database.InTransaction([&] {
    database.Queue({"SET LOCAL lock_timeout = " + std::to_string(patience.count())});
    change();
    return OkStatus();
  });
  if (status.ok() || database.sqlstate() != kLockTimeoutSqlstate) return status;
  return database.Run([&] {
    Statement end(database, kEndStalledSession);
    Use(end, int64_t{patience.count() / 2}).Run();
    return Unavailable(
        "an earlier transaction has not ended; it may wait for a synchronous replica");
  });
}

}  // namespace

Millis BootTime() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return Millis(now.tv_sec * 1'000 + now.tv_nsec / 1'000'000);
}

StatusOr<Leadership> ReadLeadership(PostgresDatabase& database) {
  return database.Run([&]() -> StatusOr<Leadership> { return LeadershipRow(database); });
}

StatusOr<bool> TakeLeadership(PostgresDatabase& database, const Leadership& seen,
                              const Leadership& next, Millis patience) {
  bool taken = false;
  DROVER_RETURN_IF_ERROR(ChangeLeadership(database, patience, [&] {
    Statement take(database,
                   "UPDATE leadership SET term = ?3, turn = ?4, holder = ?5, name = ?6 "
                   "WHERE term = ?1 AND turn = ?2");
    taken =
        Use(take, seen.term, seen.turn, next.term, next.turn, next.holder, next.name).Run() == 1;
  }));
  return taken;
}

StatusOr<Leadership> ClaimTurn(PostgresDatabase& database, const Leadership& next,
                               Millis patience) {
  Leadership found;
  DROVER_RETURN_IF_ERROR(ChangeLeadership(database, patience, [&] {
    Statement claim(
        database, "UPDATE leadership SET turn = ?3 WHERE term = ?1 AND holder = ?2 AND turn < ?3");
    Use(claim, next.term, next.holder, next.turn).Later();
    found = LeadershipRow(database);
  }));
  return found;
}

PostgresCommand FenceCommand(const Leadership& confirmed, const Leadership& next) {
  return {
      "WITH fence AS (UPDATE leadership SET turn = $4, commits = $5, holder = $6 "
      "WHERE term = $1 AND holder = $2 AND turn = $3 RETURNING 1) SELECT 1 / count(*) FROM fence",
      {PostgresValue::Int(confirmed.term), PostgresValue::Text(confirmed.holder),
       PostgresValue::Int(confirmed.turn), PostgresValue::Int(next.turn),
       PostgresValue::Int(next.commits), PostgresValue::Text(next.holder)}};
}

}  // namespace drover::store
