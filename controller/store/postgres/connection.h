// One libpq connection in pipeline mode. It keeps no session state, such as named statements.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_CONNECTION_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_CONNECTION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/store/postgres.h"
#include "controller/store/postgres/libpq.h"

namespace drover::store {

// A value in PostgreSQL's binary format.
struct PostgresValue {
  static PostgresValue Int(int64_t value);
  static PostgresValue Text(std::string text);
  static PostgresValue Bytes(std::string data);

  Oid type = 0;  // 0: the server infers it
  std::optional<std::string> bytes = std::nullopt;
};

struct PostgresCommand {
  std::string sql;  // one statement, with $1, $2, …
  std::vector<PostgresValue> parameters = {};
};

class PostgresRows {
 public:
  PostgresRows(const Libpq& pq, PGresult* result) : pq_(&pq), result_(result, pq.PQclear) {}

  int size() const { return pq_->PQntuples(result_.get()); }
  int Changed() const;
  bool IsNull(int row, int column) const;
  int64_t Int(int row, int column) const;
  std::string_view Bytes(int row, int column) const;

 private:
  const Libpq* pq_;
  std::unique_ptr<PGresult, void (*)(PGresult*)> result_;
};

// Not thread safe.
class PostgresConnection {
 public:
  // UNAVAILABLE if another attempt may succeed.
  static StatusOr<std::unique_ptr<PostgresConnection>> Open(const PostgresOptions& options);
  ~PostgresConnection() { pq_.PQfinish(connection_); }
  PostgresConnection(const PostgresConnection&) = delete;
  PostgresConnection& operator=(const PostgresConnection&) = delete;

  // Sends the commands in one round trip, and returns the rows of the last one. The server skips
  // those after an error. Gives up if the server is silent for `timeout`.
  StatusOr<PostgresRows> Exchange(const std::vector<PostgresCommand>& commands, Millis timeout);

  // The connection is of no more use, and it is unknown how much of the last exchange ran.
  bool broken() const { return broken_; }
  // Of the last exchange; empty unless the server reported an error.
  const std::string& sqlstate() const { return sqlstate_; }

 private:
  PostgresConnection(const Libpq& pq, PGconn* connection) : pq_(pq), connection_(connection) {}

  bool Send(const PostgresCommand& command);
  Status AwaitResult(Millis timeout);
  Status ServerError(const PGresult* result);
  Status Break(const std::string& reason);
  std::string LibpqError() const;

  const Libpq& pq_;
  PGconn* const connection_;
  bool broken_ = false;
  std::string sqlstate_;
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_CONNECTION_H_
