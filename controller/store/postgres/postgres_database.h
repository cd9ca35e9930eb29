// The store's Database on one PostgreSQL connection, without a lease.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_POSTGRES_DATABASE_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_POSTGRES_DATABASE_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controller/store/database.h"
#include "controller/store/postgres.h"
#include "controller/store/postgres/connection.h"

namespace drover::store {

class PostgresDatabase : public Database {
 public:
  // Fails as PostgresConnection::Open does.
  static StatusOr<std::unique_ptr<PostgresDatabase>> Connect(const PostgresOptions& options);

  PostgresDatabase(const PostgresOptions& options, std::unique_ptr<PostgresConnection> connection)
      : Database(options.url),
        connection_(std::move(connection)),
        timeout_(options.answer_timeout) {}

  std::unique_ptr<Query> Prepare(const std::string& sql) override;
  void Execute(const std::string& script) override;
  std::vector<std::string> Tables() override;
  uint64_t SizeInBytes() override;
  BackupHistory Backups() override;

  // For commands that run without a controller, and can wait for a slow server.
  void AllowSlowAnswers();

  // Both throw DatabaseError. Queued commands go out with the next Send.
  void Queue(PostgresCommand command);
  PostgresRows Send(PostgresCommand command);

  // Of the last failure; empty if the server reported none.
  const std::string& sqlstate() const { return sqlstate_; }
  bool connected() const { return connection_ != nullptr; }
  std::unique_ptr<PostgresConnection> TakeConnection() { return std::move(connection_); }

 protected:
  void Begin() override;
  void Commit() override;
  void RollBack() override;

  // Makes the error for the caller of a failed exchange.
  virtual Status OnFailure(const Status& cause);

  std::unique_ptr<PostgresConnection> connection_;  // null: broken

 private:
  PostgresRows Flush(Millis timeout);

  Millis timeout_;
  std::vector<PostgresCommand> queued_;
  size_t queued_bytes_ = 0;
  std::string sqlstate_;
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_POSTGRES_DATABASE_H_
