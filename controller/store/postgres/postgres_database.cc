#include "controller/store/postgres/postgres_database.h"

#include <algorithm>
#include <array>
#include <mutex>
#include <optional>
#include <string_view>

#include "common/base/words.h"

namespace drover::store {
namespace {

constexpr Millis kSlowAnswerTimeout{600'000};
constexpr size_t kMaxQueuedCommands = 1'000;
constexpr size_t kMaxQueuedBytes = size_t{4} << 20;

// With the collation "C", names sort as in SQLite.
constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kSchemaWords = {{
    {" INTEGER", " BIGINT"},
    {" BLOB", " BYTEA"},
    {" TEXT", " TEXT COLLATE \"C\""},
    {" WITHOUT ROWID", ""},
    {"unixepoch()", "floor(extract(epoch FROM now()))::bigint"},
}};

std::string InPostgresWords(std::string script) {
  for (const auto& [from, to] : kSchemaWords) script = Replaced(script, from, to);
  return script;
}

class PostgresQuery final : public Query {
 public:
  PostgresQuery(PostgresDatabase& database, std::string sql)
      : database_(database), sql_(std::move(sql)) {
    std::ranges::replace(sql_, '?', '$');
  }

  void BindNull(int index) override { Bind(index, {}); }
  void BindInt(int index, int64_t value) override { Bind(index, PostgresValue::Int(value)); }
  void BindText(int index, const std::string& value) override {
    Bind(index, PostgresValue::Text(value));
  }
  void BindBlob(int index, const std::string& bytes) override {
    Bind(index, PostgresValue::Bytes(bytes));
  }

  bool Next() override {
    if (!rows_) rows_ = database_.Send(TakeCommand());
    return ++row_ < rows_->size();
  }
  int Run() override { return database_.Send(TakeCommand()).Changed(); }
  void Later() override { database_.Queue(TakeCommand()); }
  void Reset() noexcept override {
    rows_.reset();
    row_ = -1;
  }

  bool IsNull(int column) const override { return rows_->IsNull(row_, column); }
  int64_t Int(int column) const override { return rows_->Int(row_, column); }
  std::string_view Bytes(int column) const override { return rows_->Bytes(row_, column); }

 private:
  void Bind(int index, PostgresValue value) {
    const auto count = static_cast<size_t>(index);
    parameters_.resize(std::max(parameters_.size(), count));
    parameters_[count - 1] = std::move(value);
  }
  PostgresCommand TakeCommand() { return {sql_, std::exchange(parameters_, {})}; }

  PostgresDatabase& database_;
  std::string sql_;
  std::vector<PostgresValue> parameters_;
  std::optional<PostgresRows> rows_;
  int row_ = -1;
};

}  // namespace

StatusOr<std::unique_ptr<PostgresDatabase>> PostgresDatabase::Connect(
    const PostgresOptions& options) {
  DROVER_ASSIGN_OR_RETURN(auto connection, PostgresConnection::Open(options));
  return std::make_unique<PostgresDatabase>(options, std::move(connection));
}

std::unique_ptr<Query> PostgresDatabase::Prepare(const std::string& sql) {
  return std::make_unique<PostgresQuery>(*this, sql);
}

void PostgresDatabase::Execute(const std::string& script) {
  for (const std::string& sql : SplitList(InPostgresWords(script), ";")) queued_.push_back({sql});
  Flush(kSlowAnswerTimeout);
}

std::vector<std::string> PostgresDatabase::Tables() {
  Statement list(*this, "SELECT tablename FROM pg_tables WHERE schemaname = current_schema()");
  std::vector<std::string> names;
  for (Use row(list); row.Next();) names.push_back(row.Text(0));
  return names;
}

uint64_t PostgresDatabase::SizeInBytes() {
  const std::lock_guard lock(mutex());
  const auto size = Run([&]() -> StatusOr<int64_t> {
    return Send({"SELECT pg_database_size(current_database())"}).Int(0, 0);
  });
  return static_cast<uint64_t>(size.value_or(0));
}

BackupHistory PostgresDatabase::Backups() {
  const std::lock_guard lock(mutex());
  const auto history = Run([&]() -> StatusOr<BackupHistory> {
    const PostgresRows rows = Send({"SELECT since_ms, last_ms FROM backups"});
    BackupHistory found;
    if (rows.size() == 0) return found;
    found.since = FromUnixMillis(rows.Int(0, 0));
    if (!rows.IsNull(0, 1)) found.last = FromUnixMillis(rows.Int(0, 1));
    return found;
  });
  return history.value_or(BackupHistory());
}

void PostgresDatabase::AllowSlowAnswers() { timeout_ = kSlowAnswerTimeout; }

void PostgresDatabase::Queue(PostgresCommand command) {
  for (const PostgresValue& value : command.parameters) {
    if (value.bytes) queued_bytes_ += value.bytes->size();
  }
  queued_.push_back(std::move(command));
  if (queued_.size() >= kMaxQueuedCommands || queued_bytes_ >= kMaxQueuedBytes) Flush(timeout_);
}

PostgresRows PostgresDatabase::Send(PostgresCommand command) {
  queued_.push_back(std::move(command));
  return Flush(timeout_);
}

PostgresRows PostgresDatabase::Flush(Millis timeout) {
  const std::vector<PostgresCommand> commands = std::exchange(queued_, {});
  queued_bytes_ = 0;
  sqlstate_.clear();
  if (connection_ == nullptr) throw DatabaseError(OnFailure(Unavailable("not connected")));
  StatusOr<PostgresRows> rows = connection_->Exchange(commands, timeout);
  if (rows.ok()) return *std::move(rows);
  sqlstate_ = connection_->sqlstate();
  if (connection_->broken()) connection_.reset();
  throw DatabaseError(OnFailure(rows.status()));
}

Status PostgresDatabase::OnFailure(const Status& cause) {
  return Annotate(cause, "database " + name());
}

// The fence and the claim rely on this level, whatever the server's default is.
void PostgresDatabase::Begin() { Queue({"BEGIN ISOLATION LEVEL READ COMMITTED"}); }

void PostgresDatabase::Commit() { Send({"COMMIT"}); }

void PostgresDatabase::RollBack() {
  queued_.clear();
  queued_bytes_ = 0;
  if (connection_ == nullptr) return;
  const Status status = connection_->Exchange({{"ROLLBACK"}}, timeout_).status();
  if (status.ok()) return;
  connection_.reset();
  OnFailure(status).IgnoreError();
}

}  // namespace drover::store
