#include "controller/store/backup.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <memory>
#include <system_error>

#include "SQLiteCpp/Backup.h"
#include "common/base/files.h"
#include "common/base/log.h"
#include "controller/campaign/step.h"
#include "controller/store/convert/convert_campaign.h"
#include "controller/store/data_folder.h"
#include "controller/store/database.h"
#include "controller/store/postgres/copy_tables.h"
#include "controller/store/postgres/fleet_tables.h"
#include "controller/store/schema.h"

namespace drover::store {
namespace {

namespace fs = std::filesystem;

constexpr char kDatabaseName[] = "drover.db";
constexpr int kBackupBusyTimeoutMs = 5000;
constexpr mode_t kBackupFileMode = 0600;

std::string Why(int error) { return std::strerror(error); }

// A file that goes when the object does, unless it got its name.
class NewFile {
 public:
  // Made empty, readable by its owner alone.
  static StatusOr<std::unique_ptr<NewFile>> Make(const std::string& name) {
    const std::string path = name + ".new-" + std::to_string(::getpid());
    const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, kBackupFileMode);
    if (fd < 0) return Unavailable("cannot write " + path + ": " + Why(errno));
    ::close(fd);
    return std::unique_ptr<NewFile>(new NewFile(name, path));
  }
  ~NewFile() {
    if (!path_.empty()) ::unlink(path_.c_str());
  }
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;

  const std::string& path() const { return path_; }

  // Synced under its name when this returns OK.
  Status GiveName(bool replace) {
    DROVER_RETURN_IF_ERROR(Sync(path_, O_RDONLY));
    if (::renameat2(AT_FDCWD, path_.c_str(), AT_FDCWD, name_.c_str(),
                    replace ? 0 : RENAME_NOREPLACE) != 0) {
      if (errno == EEXIST) return AlreadyExists(name_ + " exists: choose another name, or --force");
      return Unavailable("cannot name " + name_ + ": " + Why(errno));
    }
    path_.clear();
    const std::string parent = fs::absolute(name_).parent_path().string();
    return Sync(parent, O_RDONLY | O_DIRECTORY);
  }

 private:
  NewFile(std::string name, std::string path) : name_(std::move(name)), path_(std::move(path)) {}

  static Status Sync(const std::string& path, int flags) {
    const int fd = ::open(path.c_str(), flags | O_CLOEXEC);
    const bool done = fd >= 0 && ::fsync(fd) == 0;
    const int error = errno;
    if (fd >= 0) ::close(fd);
    return done ? OkStatus() : Unavailable("cannot sync " + path + ": " + Why(error));
  }

  const std::string name_;
  std::string path_;
};

// Of the copy, or of the backup that is to be restored.
Status CheckWhole(SQLite::Database& database, const std::string& name) {
  const std::string answer = database.execAndGet("PRAGMA integrity_check(1)").getString();
  SQLite::Statement keys(database, "PRAGMA foreign_key_check");
  if (answer == "ok" && !keys.executeStep()) return OkStatus();
  return DataLoss(name + " is damaged (" + (answer == "ok" ? "foreign key violations" : answer) +
                  "): use another backup");
}

Status CheckSchema(SQLite::Database& database, const std::string& name) {
  if (!database.tableExists("schema_steps")) {
    return FailedPrecondition(name + " is not a drover-controller database");
  }
  const int version = database.execAndGet("SELECT max(version) FROM schema_steps").getInt();
  if (version >= 1 && version <= SchemaVersion()) return OkStatus();
  return FailedPrecondition(name + " has schema " + std::to_string(version) +
                            ", this drover-controller knows up to " +
                            std::to_string(SchemaVersion()) + ": install the newer one again");
}

// One point in time: a single step holds one read transaction.
void Copy(SQLite::Database& from, SQLite::Database& to) {
  SQLite::Backup copy(to, from);
  copy.executeStep(-1);
  // One file, without a -wal beside it.
  to.exec("PRAGMA journal_mode = DELETE");
}

void AddSideFiles(SQLite::Database& to, const std::map<std::string, std::string>& files) {
  to.exec("CREATE TABLE side_files (name TEXT PRIMARY KEY, bytes BLOB NOT NULL)");
  SQLite::Statement add(to, "INSERT INTO side_files VALUES (?1, ?2)");
  for (const auto& [name, bytes] : files) {
    add.bind(1, name);
    add.bind(2, static_cast<const void*>(bytes.data()), static_cast<int>(bytes.size()));
    add.exec();
    add.reset();
  }
}

Status WriteSideFiles(SQLite::Database& from, const std::string& folder) {
  SQLite::Statement read(from, "SELECT name, bytes FROM side_files");
  while (read.executeStep()) {
    const std::string name = read.getColumn(0).getString();
    if (name.empty() || name.front() == '.' || name.find('/') != std::string::npos) {
      return DataLoss("the backup holds a file with the name '" + name + "': it is damaged");
    }
    DROVER_RETURN_IF_ERROR(
        WriteFileAtomically(folder + "/" + name, read.getColumn(1).getString(), kBackupFileMode));
  }
  return OkStatus();
}

// Marks a restored database. Join tokens expire, because they may have been used or revoked since
// the backup.
constexpr char kMarkRestored[] =
    "UPDATE tokens SET expires_at_ms = unixepoch() * 1000 WHERE expires_at_ms > unixepoch() * 1000;"
    "DELETE FROM counters WHERE name IN ('restored', 'moved');"
    "INSERT INTO counters VALUES ('restored', 1)";

// They may have been paused or aborted since the backup.
Status PauseCampaigns(Database& restored, RestoreReport* report) {
  const campaign::Asked pause{campaign::Request::kPause, "drover-controller restore"};
  std::map<std::string, std::string> states;
  Statement open(restored, "SELECT state FROM campaigns WHERE ended_as IS NULL");
  for (Use row(open); row.Next();) {
    v1::CampaignState state;
    DROVER_RETURN_IF_ERROR(row.Parse(0, &state));
    DecodeErrors errors;
    const campaign::Campaign before = FromProto(state, &errors);
    DROVER_RETURN_IF_ERROR(errors.status());
    if (!campaign::CanAsk(before, pause).ok()) continue;
    state.Clear();
    ToProto(campaign::Step(before, {SystemClock().Now(), pause}).next, &state);
    states[before.id] = state.SerializeAsString();
  }
  Statement set(restored, "UPDATE campaigns SET state = ?2 WHERE id = ?1");
  for (const auto& [id, state] : states) {
    Use(set, id, Blob{state}).Run();
    if (report != nullptr) report->paused_campaigns.push_back(id);
  }
  return OkStatus();
}

Status ReviewRestored(Database& restored, RestoreReport* report) {
  // A backup of an early schema lacks these tables.
  const auto tables = restored.Tables();
  if (std::ranges::count(tables, "campaigns") > 0)
    DROVER_RETURN_IF_ERROR(PauseCampaigns(restored, report));
  if (report == nullptr || std::ranges::count(tables, "operators") == 0) return OkStatus();
  Statement valid(restored,
                  "SELECT name, role FROM operators WHERE revoked_at_ms = 0 ORDER BY name");
  for (Use row(valid); row.Next();)
    report->operators.push_back(row.Text(0) + " (" + row.Text(1) + ")");
  return OkStatus();
}

// Takes the keys out of the copy, and marks it.
void MakeData(SQLite::Database& copy) {
  copy.exec("PRAGMA secure_delete = ON; DROP TABLE side_files");
  copy.exec(kMarkRestored);
  copy.exec("VACUUM");
}

StatusOr<SQLite::Database> OpenBackup(const std::string& file) {
  std::error_code error;
  if (!fs::exists(file, error)) return NotFound("there is no file " + file);
  SQLite::Database backup(file, SQLite::OPEN_READONLY, kBackupBusyTimeoutMs);
  DROVER_RETURN_IF_ERROR(CheckWhole(backup, file));
  DROVER_RETURN_IF_ERROR(CheckSchema(backup, file));
  if (backup.tableExists("side_files")) return backup;
  return FailedPrecondition(file + " was not created by drover-controller backup");
}

StatusOr<std::unique_ptr<NewFile>> NewBackupFile(const std::string& file, bool force) {
  std::error_code error;
  if (force || !fs::exists(file, error)) return NewFile::Make(file);
  return AlreadyExists(file + " exists: choose another name, or replace it with --force");
}

Status WritePostgresBackup(const PostgresOptions& source, Database& from, const std::string& path) {
  from.Execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
  DROVER_ASSIGN_OR_RETURN(const CertificateAuthority ca, ReadFleetCa(source, from));
  DROVER_ASSIGN_OR_RETURN(const int version, KnownSchemaOf(&from));
  const auto rows = WrapSqlite(path, SQLite::Database(path, SQLite::OPEN_READWRITE));
  DROVER_RETURN_IF_ERROR(rows->InTransaction([&] {
    for (int step = 1; step <= version; ++step) ApplySchemaStep(rows.get(), step);
    CopyFromPostgres(from, *rows);
    return OkStatus();
  }));
  from.Execute("COMMIT");
  SQLite::Database to(path, SQLite::OPEN_READWRITE);
  AddSideFiles(to, {{"ca.key", ca.key}, {"ca.pem", ca.certificate}});
  return CheckWhole(to, source.url);
}

StatusOr<std::string> SideFile(Database& backup, const std::string& name) {
  Statement read(backup, "SELECT bytes FROM side_files WHERE name = ?1");
  Use row(read, name);
  if (row.Next()) return row.Text(0);
  return DataLoss(backup.name() + " has no " + name + ": use another backup");
}

Status WriteBackup(const std::string& source, const std::string& folder,
                   const std::vector<std::string>& side_files, const std::string& path) {
  SQLite::Database from(source, SQLite::OPEN_READONLY, kBackupBusyTimeoutMs);
  SQLite::Database to(path, SQLite::OPEN_READWRITE, kBackupBusyTimeoutMs);
  Copy(from, to);
  DROVER_RETURN_IF_ERROR(CheckSchema(to, source));
  std::map<std::string, std::string> files;
  for (const std::string& name : side_files) {
    DROVER_ASSIGN_OR_RETURN(files[name], ReadFile(folder + "/" + name));
  }
  AddSideFiles(to, files);
  return CheckWhole(to, source);
}

// A scheduled backup that was left behind would replace good backups with the old state.
Status RefuseMovedFleet(const std::string& copy, const std::string& source) {
  return Catching(copy, [&]() -> Status {
    const SQLite::Database rows(copy, SQLite::OPEN_READONLY);
    SQLite::Statement moved(rows, "SELECT 1 FROM counters WHERE name = 'moved'");
    if (!moved.executeStep()) return OkStatus();
    return FailedPrecondition(
        "the fleet was moved out of " + source +
        ", so back it up where it runs now. For another copy of the old state, add --move");
  });
}

}  // namespace

Status BackUp(const std::string& folder, const std::vector<std::string>& side_files,
              const std::string& file, bool force, bool move) {
  const std::string source = folder + "/" + kDatabaseName;
  std::error_code error;
  if (fs::file_size(source, error) == 0 || error) {
    if (error == std::errc::permission_denied) {
      return PermissionDenied("cannot read " + source + ": run this as root or as the user drover");
    }
    return NotFound("there is no database " + source + ": nothing to back up");
  }
  DROVER_ASSIGN_OR_RETURN(const std::unique_ptr<NewFile> made, NewBackupFile(file, force));
  DROVER_RETURN_IF_ERROR(
      Catching(source, [&] { return WriteBackup(source, folder, side_files, made->path()); }));
  if (!move) DROVER_RETURN_IF_ERROR(RefuseMovedFleet(made->path(), folder));
  return made->GiveName(force);
}

Status Restore(const std::string& file, const std::string& folder, RestoreReport* report) {
  std::error_code error;
  if (fs::exists(folder, error) && !fs::is_empty(folder, error)) {
    return FailedPrecondition("the data directory " + folder +
                              " is not empty: move its contents first; nothing was changed");
  }
  return Catching(file, [&]() -> Status {
    DROVER_ASSIGN_OR_RETURN(SQLite::Database from, OpenBackup(file));
    DROVER_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> taken, DataFolder::Take(folder));
    DROVER_RETURN_IF_ERROR(WriteSideFiles(from, folder));
    DROVER_ASSIGN_OR_RETURN(const std::unique_ptr<NewFile> made,
                            NewFile::Make(folder + "/" + kDatabaseName));
    {
      SQLite::Database to(made->path(), SQLite::OPEN_READWRITE, kBackupBusyTimeoutMs);
      Copy(from, to);
      MakeData(to);
      DROVER_RETURN_IF_ERROR(CheckWhole(to, made->path()));
      DROVER_RETURN_IF_ERROR(ReviewRestored(*WrapSqlite(made->path(), std::move(to)), report));
    }
    return made->GiveName(false);
  });
}

Status BackUp(const PostgresOptions& source, const std::string& file, bool force, bool move) {
  DROVER_ASSIGN_OR_RETURN(const auto from, ConnectToFleet(source));
  from->AllowSlowAnswers();
  DROVER_ASSIGN_OR_RETURN(const std::unique_ptr<NewFile> made, NewBackupFile(file, force));
  DROVER_RETURN_IF_ERROR(
      Catching(file, [&] { return WritePostgresBackup(source, *from, made->path()); }));
  if (!move) DROVER_RETURN_IF_ERROR(RefuseMovedFleet(made->path(), source.url));
  DROVER_RETURN_IF_ERROR(made->GiveName(force));
  const Status noted = from->Run([&] {
    from->Execute("UPDATE backups SET last_ms = unixepoch() * 1000");
    return OkStatus();
  });
  if (!noted.ok()) {
    LogWarning("backup", "the backup could not be recorded for the metrics: " + Message(noted));
  }
  return OkStatus();
}

Status Restore(const std::string& file, const PostgresOptions& target, RestoreReport* report) {
  return Catching(file, [&]() -> Status {
    DROVER_ASSIGN_OR_RETURN(SQLite::Database opened, OpenBackup(file));
    const auto from = WrapSqlite(file, std::move(opened));
    DROVER_ASSIGN_OR_RETURN(const int version, KnownSchemaOf(from.get()));
    CertificateAuthority ca;
    DROVER_ASSIGN_OR_RETURN(ca.key, SideFile(*from, "ca.key"));
    DROVER_ASSIGN_OR_RETURN(ca.certificate, SideFile(*from, "ca.pem"));
    return CreateFleetTables(target, ca, version, [&](Database& to) {
      CopyToPostgres(*from, to);
      to.Execute(kMarkRestored);
      return ReviewRestored(to, report);
    });
  });
}

}  // namespace drover::store
