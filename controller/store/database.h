// A database as the store uses it: one connection, prepared statements, transactions, errors as
// Status. SQLite's implementation is in database.cc.
#ifndef DROVER_CONTROLLER_STORE_DATABASE_H_
#define DROVER_CONTROLLER_STORE_DATABASE_H_

#include <SQLiteCpp/SQLiteCpp.h>

#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "controller/store/vitals.h"

namespace drover::store {

// The end of every message about a lost database.
inline constexpr char kWayOut[] =
    "move the data directory aside, do not delete it, then recreate it from the last backup: "
    "drover-controller restore FILE --data-folder DIR. Without a backup: start with an empty "
    "directory, re-enroll the hosts (drover-agent join --force), apply the cluster files, and "
    "continue an upgrade that was under way with drover cluster adopt";

// What SQLite threw about the database `path`, as a Status that says what to do.
Status FromSqlite(const std::string& path, const SQLite::Exception& e);

// What PostgreSQL's side throws, where SQLite's throws SQLite::Exception.
struct DatabaseError : std::exception {
  explicit DatabaseError(Status cause) : status(std::move(cause)) {}
  Status status;
};

// Runs `work`, which returns a Status or StatusOr, and turns what the database `name` throws into
// one.
template <typename Work>
auto Catching(const std::string& name, Work&& work) -> decltype(work()) {
  try {
    return work();
  } catch (const SQLite::Exception& e) {
    return FromSqlite(name, e);
  } catch (const DatabaseError& e) {
    return e.status;
  }
}

// One statement, as a database implements it. See Use.
class Query {
 public:
  virtual ~Query() = default;
  virtual void BindNull(int index) = 0;
  virtual void BindInt(int index, int64_t value) = 0;
  virtual void BindText(int index, const std::string& value) = 0;
  virtual void BindBlob(int index, const std::string& bytes) = 0;
  virtual bool Next() = 0;
  virtual int Run() = 0;
  virtual void Later() = 0;
  virtual void Reset() noexcept = 0;
  virtual bool IsNull(int column) const = 0;
  virtual int64_t Int(int column) const = 0;
  // Valid until the next row.
  virtual std::string_view Bytes(int column) const = 0;
};

// Not thread safe: callers hold mutex(), except where a method says otherwise.
class Database {
 public:
  explicit Database(std::string name) : name_(std::move(name)) {}
  virtual ~Database() = default;

  // The path or URL, for messages.
  const std::string& name() const { return name_; }
  std::mutex& mutex() { return mutex_; }

  // These three throw as Use does. `sql` must be valid in both databases, with parameters ?1, ?2, …
  virtual std::unique_ptr<Query> Prepare(const std::string& sql) = 0;
  // Runs schema statements, which may take minutes. They may use SQLite's INTEGER, BLOB, WITHOUT
  // ROWID and unixepoch(), and have no semicolon in a literal or comment.
  virtual void Execute(const std::string& script) = 0;
  // For SQLite, in the order of their creation.
  virtual std::vector<std::string> Tables() = 0;

  // See Vitals. Called without the mutex.
  virtual uint64_t SizeInBytes() = 0;
  virtual BackupHistory Backups() = 0;

  template <typename Work>
  auto Run(Work&& work) -> decltype(work()) {
    return Catching(name_, std::forward<Work>(work));
  }

  // Runs `work` between BEGIN and COMMIT. Rolled back unless `work` and COMMIT succeed.
  template <typename Work>
  Status InTransaction(Work&& work) {
    const auto begun = std::chrono::steady_clock::now();
    Status status = Run([&]() -> Status {
      Begin();
      DROVER_RETURN_IF_ERROR(work());
      Commit();
      return OkStatus();
    });
    if (!status.ok()) {
      RollBack();
    } else if (on_commit_) {
      on_commit_(std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count());
    }
    return status;
  }

  // `observer` is told how many seconds each transaction took that was committed; none: nobody is.
  void ObserveCommits(std::function<void(double seconds)> observer) {
    on_commit_ = std::move(observer);
  }

 private:
  virtual void Begin() = 0;   // throws
  virtual void Commit() = 0;  // throws
  virtual void RollBack() = 0;

  const std::string name_;
  std::mutex mutex_;
  std::function<void(double seconds)> on_commit_;
};

// Opens `path` (or ":memory:") and checks it; its schema is schema.h's business.
// `vfs` names a registered SQLite VFS; empty: the system's. Tests inject faults there.
StatusOr<std::unique_ptr<Database>> OpenSqlite(const std::string& path, const std::string& vfs);

// Takes over an open connection as it is. Throws SQLite::Exception.
std::unique_ptr<Database> WrapSqlite(const std::string& name, SQLite::Database connection);

// A prepared statement. It must not outlive its database.
class Statement {
 public:
  Statement(Database& database, const std::string& sql) : query_(database.Prepare(sql)) {}
  Query& query() { return *query_; }

 private:
  std::unique_ptr<Query> query_;
};

// Bytes that outlive the execution of the statement they are bound to; not copied.
struct Blob {
  const std::string& bytes;
};

// A prepared statement for the time of one use. At the end of the scope it is reset, so that no
// read transaction stays open. Throws SQLite::Exception or DatabaseError.
class Use {
 public:
  // Binds `values` to ?1, ?2, …
  template <typename... Values>
  explicit Use(Statement& statement, const Values&... values) : query_(statement.query()) {
    [[maybe_unused]] int index = 0;
    (Bind(++index, values), ...);
  }
  ~Use() { query_.Reset(); }
  Use(const Use&) = delete;
  Use& operator=(const Use&) = delete;

  // True where there is a (next) row.
  bool Next() { return query_.Next(); }
  // The integer of a statement that returns exactly one.
  int64_t Single() {
    if (!Next()) throw DatabaseError(Internal("a statement returned no row"));
    return Int(0);
  }
  // Executes a statement without rows; returns how many rows it changed.
  int Run() { return query_.Run(); }
  // Like Run, but only in a transaction. PostgreSQL sends it with the next statement that is waited
  // for, which then reports its error.
  void Later() { query_.Later(); }

  bool IsNull(int column) const { return query_.IsNull(column); }
  int64_t Int(int column) const { return query_.Int(column); }
  std::string Text(int column) const { return std::string(query_.Bytes(column)); }
  // Parses the column as a protobuf message. DATA_LOSS where it is none.
  template <typename Message>
  Status Parse(int column, Message* message) const {
    const std::string_view bytes = query_.Bytes(column);
    if (message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return OkStatus();
    return DataLoss("a stored " + std::string(message->GetTypeName()) +
                    " is damaged: restore the database from a backup; do not delete it");
  }

 private:
  void Bind(int index, int64_t value) { query_.BindInt(index, value); }
  void Bind(int index, uint64_t value) { query_.BindInt(index, static_cast<int64_t>(value)); }
  void Bind(int index, bool value) { query_.BindInt(index, value ? 1 : 0); }
  void Bind(int index, const std::string& value) { query_.BindText(index, value); }
  void Bind(int index, const Blob& value) { query_.BindBlob(index, value.bytes); }
  void Bind(int index, const std::optional<int64_t>& value) {
    if (value) {
      query_.BindInt(index, *value);
    } else {
      query_.BindNull(index);
    }
  }

  Query& query_;
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_DATABASE_H_
