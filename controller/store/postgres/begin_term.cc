// Waits for the lease, and opens the store under it.
#include <sys/stat.h>

#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "common/base/files.h"
#include "common/base/log.h"
#include "common/crypto/crypto.h"
#include "controller/store/data_folder.h"
#include "controller/store/postgres.h"
#include "controller/store/postgres/fleet_tables.h"
#include "controller/store/postgres/leadership.h"
#include "controller/store/postgres/lease_rules.h"
#include "controller/store/postgres/leased_database.h"
#include "controller/store/schema.h"
#include "controller/store/sql_store.h"

namespace drover::store {
namespace {

// How many commits the database had confirmed when the leader last lost its connection.
constexpr char kCommitsNote[] = "/database_commits";
// Clients continue after the last event that they saw, so the numbers of lost ones stay unused.
constexpr uint64_t kMaxLostEvents = 1'000'000;

// The same for all processes that lock one data directory in one boot. The lock proves that the
// previous one is gone, so its lease can be taken at once. A copy of the directory has another ID.
std::string HolderId(const std::string& directory) {
  const StatusOr<std::string> boot = ReadFile("/proc/sys/kernel/random/boot_id");
  struct stat lock {};
  if (directory.empty() || !boot.ok() || ::stat((directory + "/lock").c_str(), &lock) != 0) {
    return crypto::RandomHex(16);
  }
  return crypto::Sha256Hex(*boot + std::to_string(lock.st_dev) + " " + std::to_string(lock.st_ino))
      .substr(0, 32);
}

class Election {
 public:
  Election(const PostgresOptions& options, const Candidate& candidate)
      : options_(options),
        candidate_(candidate),
        holder_(HolderId(candidate.data_directory)),
        url_has_worked_(!directory().empty() &&
                        ReadFile(directory() + "/" + kPostgresNote).value_or("") ==
                            options.url + "\n"),
        rules_(options, holder_, candidate.name, url_has_worked_ ? NotedCommits() : 0) {}

  // Returns null if this controller does not lead yet; reason() then says why.
  StatusOr<std::unique_ptr<LeasedDatabase>> Try() {
    auto won = TryOnce();
    if (!url_has_worked_ || won.status().code() != StatusCode::kUnavailable) return won;
    // A lock that could not be had leaves the connection, and what was seen through it, valid.
    if (database_ != nullptr && !database_->connected()) database_.reset();
    reason_ = "this controller waits for its database: " + Message(won.status());
    return nullptr;
  }

  const std::string& reason() const { return reason_; }
  const CertificateAuthority& ca() const { return ca_; }
  // Says which loss of commits this controller has noticed; empty if none.
  const std::string& loss() const { return loss_; }

 private:
  const std::string& directory() const { return candidate_.data_directory; }

  int64_t NotedCommits() const {
    return std::strtoll(ReadFile(directory() + kCommitsNote).value_or("").c_str(), nullptr, 10);
  }

  Status Connect() {
    rules_.OnConnected();
    DROVER_ASSIGN_OR_RETURN(auto database, ConnectToFleet(options_));
    DROVER_ASSIGN_OR_RETURN(ca_, ReadFleetCa(options_, *database));
    if (!directory().empty()) DROVER_RETURN_IF_ERROR(BindDirectory());
    if (candidate_.on_connected && !std::exchange(was_connected_, true)) {
      if (const Status opened = candidate_.on_connected(ca_); !opened.ok()) {
        return FailedPrecondition(Message(opened));
      }
    }
    url_has_worked_ = true;
    database_ = std::move(database);
    return OkStatus();
  }

  Status BindDirectory() const {
    if (ReadFile(directory() + "/ca.pem").value_or(ca_.certificate) != ca_.certificate) {
      return FailedPrecondition("the data directory " + directory() +
                                " belongs to another fleet than the database " + options_.url +
                                ": check database.url, or use an empty data directory");
    }
    if (url_has_worked_) return OkStatus();
    return WriteFileAtomically(directory() + "/" + kPostgresNote, options_.url + "\n", 0600);
  }

  StatusOr<std::unique_ptr<LeasedDatabase>> TryOnce() {
    if (database_ == nullptr) DROVER_RETURN_IF_ERROR(Connect());
    DROVER_ASSIGN_OR_RETURN(const Leadership row, ReadLeadership(*database_));
    const Millis now = BootTime();
    const StandbyRules::Decision decision =
        rules_.OnRead(row, now, !candidate_.is_fit || candidate_.is_fit());
    if (decision.lost_commits > 0) ReportLoss(decision.lost_commits);
    reason_ = "this controller stands by; " +
              (row.holder.empty() ? "no controller leads" : "the leader is " + row.name);
    if (const auto reserved = rules_.HandOver(row, candidate_.successor)) {
      reason_ = "this controller stands by; the leader is " + reserved->name;
      DROVER_RETURN_IF_ERROR(
          TakeLeadership(*database_, row, *reserved, options_.lock_timeout).status());
      return nullptr;
    }
    if (!decision.take) return nullptr;
    // The last leader may have been a newer release.
    DROVER_RETURN_IF_ERROR(KnownSchemaOf(database_.get()).status());
    const Leadership& next = *decision.take;
    DROVER_ASSIGN_OR_RETURN(const bool taken,
                            TakeLeadership(*database_, row, next, options_.lock_timeout));
    if (!taken) return nullptr;
    return std::make_unique<LeasedDatabase>(options_, database_->TakeConnection(), next, now,
                                            candidate_.on_end, NoteCommits());
  }

  void ReportLoss(int64_t lost) {
    loss_ = "at " + FormatTime(SystemClock().Now()) + " the database had lost " +
            std::to_string(lost) +
            " or more of the commits that it had confirmed. Pauses, aborts, approvals and "
            "revocations from "
            "shortly before may be undone: check drover rollout ls, drover host ls and drover "
            "operator ls";
    LogError("store", loss_);
  }

  std::function<void(int64_t)> NoteCommits() const {
    return [path = directory()](int64_t commits) {
      if (path.empty()) return;
      const Status noted = WriteFileAtomically(path + kCommitsNote, std::to_string(commits), 0600);
      if (!noted.ok()) LogWarning("store", Message(noted));
    };
  }

  const PostgresOptions& options_;
  const Candidate& candidate_;
  const std::string holder_;
  bool url_has_worked_;
  StandbyRules rules_;
  std::unique_ptr<PostgresDatabase> database_;
  CertificateAuthority ca_;
  bool was_connected_ = false;
  std::string reason_;
  std::string loss_;
};

StatusOr<std::unique_ptr<DataFolder>> LockForPostgres(const std::string& directory) {
  if (directory.empty()) return nullptr;
  if (!IsFile(directory + "/drover.db")) return DataFolder::Take(directory);
  return FailedPrecondition(
      "the configuration names a PostgreSQL database, but the data directory " + directory +
      " holds a SQLite one. For a standby or a new fleet, move the directory aside. To bring its "
      "fleet along, first run drover-controller backup --move FILE without the database setting, "
      "then restore FILE with it");
}

}  // namespace

StatusOr<Term> BeginTerm(const PostgresOptions& options, const Candidate& candidate) {
  DROVER_ASSIGN_OR_RETURN(auto directory, LockForPostgres(candidate.data_directory));
  Election election(options, candidate);
  std::unique_ptr<LeasedDatabase> database;
  while (true) {
    DROVER_ASSIGN_OR_RETURN(database, election.Try());
    if (database != nullptr) break;
    if (!candidate.wait(election.reason(), options.poll_interval)) {
      return MakeStatus(StatusCode::kCancelled, election.reason());
    }
  }
  DROVER_RETURN_IF_ERROR(BringUpToDate(database.get()));
  return Catching(options.url, [&]() -> StatusOr<Term> {
    Term term{nullptr, database.get(), election.ca()};
    auto store = std::make_unique<SqlStore>(std::move(directory), std::move(database));
    if (!election.loss().empty()) store->SkipSequences(kMaxLostEvents);
    term.store = std::move(store);
    if (!election.loss().empty()) {
      DROVER_RETURN_IF_ERROR(
          term.store
              ->AppendRecord(SystemClock().Now(), {"database.lost", "", "", election.loss(), {}})
              .status());
    }
    if (!candidate.data_directory.empty())
      std::remove((candidate.data_directory + kCommitsNote).c_str());
    return term;
  });
}

}  // namespace drover::store
