#include "controller/store/roster.h"

#include <utility>

#include "controller/store/postgres/postgres_database.h"
#include "controller/store/schema.h"

namespace drover::store {

Roster::Roster(PostgresOptions options) : options_(std::move(options)) {}

Roster::~Roster() = default;

Status Roster::Connect() {
  if (database_ != nullptr && database_->connected()) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(database_, PostgresDatabase::Connect(options_));
  return OkStatus();
}

bool Roster::IsPasswordRefused() const {
  return PostgresDatabase::Connect(options_).status().code() == StatusCode::kUnauthenticated;
}

StatusOr<bool> Roster::Report(const RosterEntry& own) {
  DROVER_RETURN_IF_ERROR(Connect());
  bool overwritten = false;
  const Status reported = database_->InTransaction([&] {
    // Otherwise each attempt would leave a session that waits for a missing replica.
    database_->Queue({"SET LOCAL synchronous_commit = off"});
    Statement put(*database_,
                  "INSERT INTO controllers VALUES (?1, ?2, ?3, now()) ON CONFLICT (address) "
                  "DO UPDATE SET version = ?2, problem = ?3, seen_at = now()");
    Statement forget(*database_,
                     "DELETE FROM controllers WHERE address IN (SELECT address FROM controllers "
                     "WHERE seen_at < now() - interval '7 days' FOR UPDATE SKIP LOCKED)");
    Statement times(*database_,
                    "SELECT (extract(epoch FROM now()) * 1e6)::bigint, "
                    "coalesce(max(extract(epoch FROM seen_at) * 1e6), 0)::bigint FROM controllers "
                    "WHERE address = ?1");
    if (Use row(times, own.address); row.Next()) {
      overwritten = reported_at_ != 0 && row.Int(1) > reported_at_;
      reported_at_ = row.Int(0);
    }
    Use(put, own.address, own.version, own.problem).Later();
    Use(forget).Later();
    return OkStatus();
  });
  DROVER_RETURN_IF_ERROR(reported);
  return overwritten;
}

StatusOr<RosterView> Roster::Read() {
  DROVER_RETURN_IF_ERROR(Connect());
  return database_->Run([&]() -> StatusOr<RosterView> {
    Statement list(
        *database_,
        "SELECT address, version, problem, (extract(epoch FROM seen_at) * 1000)::bigint, "
        "(extract(epoch FROM now() - seen_at) * 1000)::bigint, name, term, "
        "(current_setting('synchronous_standby_names') <> '' AND "
        "current_setting('synchronous_commit') <> 'local')::int "
        "FROM controllers, leadership ORDER BY address");
    RosterView view;
    for (Use row(list); row.Next();) {
      view.controllers.push_back(
          {row.Text(0), row.Text(1), row.Text(2), FromUnixMillis(row.Int(3)), Millis(row.Int(4))});
      view.leader = row.Text(5);
      view.term = row.Int(6);
      view.replicates_synchronously = row.Int(7) != 0;
    }
    return view;
  });
}

StatusOr<std::map<std::string, std::string>> Roster::ClusterFiles() {
  DROVER_RETURN_IF_ERROR(Connect());
  DROVER_RETURN_IF_ERROR(KnownSchemaOf(database_.get()).status());
  return database_->Run([&]() -> StatusOr<std::map<std::string, std::string>> {
    Statement list(*database_, "SELECT name, file FROM clusters");
    std::map<std::string, std::string> files;
    for (Use row(list); row.Next();) files[row.Text(0)] = row.Text(1);
    return files;
  });
}

}  // namespace drover::store
