#include "controller/store/database.h"

#include <sqlite3.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "controller/store/backup_note.h"

namespace drover::store {
namespace {

constexpr int kBusyTimeoutMs = 5000;  // for a backup tool that reads beside us

Status Damaged(const std::string& path, const std::string& what) {
  return DataLoss("the database " + path + " is damaged (" + what + "): " + kWayOut);
}

Status Check(SQLite::Database* connection, const std::string& path) {
  SQLite::Statement check(*connection, "PRAGMA quick_check(1)");
  if (!check.executeStep()) return Damaged(path, "no answer to quick_check");
  const std::string answer = check.getColumn(0).getString();
  return answer == "ok" ? OkStatus() : Damaged(path, answer);
}

void Prepare(SQLite::Database* connection) {
  connection->exec("PRAGMA journal_mode = WAL");  // a database in memory keeps its own mode
  connection->exec("PRAGMA synchronous = FULL");
  connection->exec("PRAGMA foreign_keys = ON");
  connection->exec("PRAGMA trusted_schema = OFF");
  connection->exec("PRAGMA journal_size_limit = 67108864");
}

Status TranslateCode(const std::string& path, int code, const std::string& what) {
  const std::string message = "database " + path + ": " + what;
  switch (code) {
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return Damaged(path, what);
    case SQLITE_FULL:
      return MakeStatus(StatusCode::kResourceExhausted, message + "; free some space there");
    case SQLITE_PERM:
    case SQLITE_READONLY:
    case SQLITE_CANTOPEN:
    case SQLITE_AUTH:
      return PermissionDenied(message +
                              "; the file and its directory must belong to the user that runs "
                              "drover-controller and be writable");
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return Unavailable(message +
                         "; another program holds it (a backup?): try again when it has finished");
    case SQLITE_IOERR:
      return Unavailable(message + "; see the kernel's log for the disk");
    default:
      return Internal(message);
  }
}

class SqliteQuery final : public Query {
 public:
  SqliteQuery(const SQLite::Database& connection, const std::string& sql)
      : statement_(connection, sql) {}

  void BindNull(int index) override { statement_.bind(index); }
  void BindInt(int index, int64_t value) override { statement_.bind(index, value); }
  void BindText(int index, const std::string& value) override { statement_.bind(index, value); }
  void BindBlob(int index, const std::string& bytes) override {
    statement_.bindNoCopy(index, static_cast<const void*>(bytes.data()),
                          static_cast<int>(bytes.size()));
  }

  bool Next() override { return statement_.executeStep(); }
  int Run() override { return statement_.exec(); }
  void Later() override { statement_.exec(); }
  void Reset() noexcept override { statement_.tryReset(); }

  bool IsNull(int column) const override { return statement_.isColumnNull(column); }
  int64_t Int(int column) const override { return statement_.getColumn(column).getInt64(); }
  std::string_view Bytes(int column) const override {
    const SQLite::Column value = statement_.getColumn(column);
    const auto* const bytes = static_cast<const char*>(value.getBlob());
    return {bytes, static_cast<size_t>(value.getBytes())};
  }

 private:
  SQLite::Statement statement_;
};

class SqliteDatabase final : public Database {
 public:
  SqliteDatabase(std::string path, SQLite::Database connection)
      : Database(std::move(path)),
        connection_(std::move(connection)),
        begin_(*this, "BEGIN IMMEDIATE"),
        commit_(*this, "COMMIT"),
        rollback_(connection_, "ROLLBACK") {}

  std::unique_ptr<Query> Prepare(const std::string& sql) override {
    return std::make_unique<SqliteQuery>(connection_, sql);
  }

  void Execute(const std::string& script) override { connection_.exec(script); }

  std::vector<std::string> Tables() override {
    Statement list(*this, "SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY rowid");
    std::vector<std::string> names;
    for (Use row(list); row.Next();) names.push_back(row.Text(0));
    return names;
  }

  uint64_t SizeInBytes() override {
    uint64_t size = 0;
    for (const char* end : {"", "-wal"}) {
      std::error_code error;
      const auto bytes = std::filesystem::file_size(name() + end, error);
      if (!error) size += bytes;
    }
    return size;
  }

  BackupHistory Backups() override {
    const std::string directory = std::filesystem::path(name()).parent_path().string();
    return directory.empty() ? BackupHistory() : ReadBackupNote(directory);
  }

 private:
  void Begin() override { Use(begin_).Run(); }
  void Commit() override { Use(commit_).Run(); }
  void RollBack() override {
    // Fails where SQLite has rolled back by itself; then there is nothing left to do.
    rollback_.tryExecuteStep();
    rollback_.tryReset();
  }

  SQLite::Database connection_;
  Statement begin_, commit_;
  SQLite::Statement rollback_;
};

}  // namespace

Status FromSqlite(const std::string& path, const SQLite::Exception& e) {
  return TranslateCode(path, e.getErrorCode(), e.what());
}

StatusOr<std::unique_ptr<Database>> OpenSqlite(const std::string& path, const std::string& vfs) {
  return Catching(path, [&]() -> StatusOr<std::unique_ptr<Database>> {
    // The store's mutex does what SQLite's own would do again.
    SQLite::Database connection(path,
                                SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE | SQLite::OPEN_NOMUTEX,
                                kBusyTimeoutMs, vfs);
    DROVER_RETURN_IF_ERROR(Check(&connection, path));
    Prepare(&connection);
    return WrapSqlite(path, std::move(connection));
  });
}

std::unique_ptr<Database> WrapSqlite(const std::string& name, SQLite::Database connection) {
  return std::make_unique<SqliteDatabase>(name, std::move(connection));
}

}  // namespace drover::store
