#include "controller/store/postgres/leased_database.h"

#include <utility>

#include "common/base/log.h"
#include "common/base/words.h"

namespace drover::store {

LeasedDatabase::LeasedDatabase(const PostgresOptions& options,
                               std::unique_ptr<PostgresConnection> connection, Leadership held,
                               Millis taken_at, std::function<void(const Status&)> on_end,
                               std::function<void(int64_t)> on_outage)
    : PostgresDatabase(options, std::move(connection)),
      options_(options),
      on_end_(std::move(on_end)),
      on_outage_(std::move(on_outage)),
      confirmed_(std::move(held)),
      sent_(confirmed_),
      renewed_at_(taken_at) {
  keeper_.Post([this] { KeepLease(); }, options_.poll_interval);
}

LeasedDatabase::~LeasedDatabase() {
  keeper_.Stop();
  if (connection_ != nullptr) Renew("").IgnoreError();
}

std::string LeasedDatabase::Problem() {
  const std::lock_guard lock(problem_mutex_);
  if (!down_since_) return "";
  return "the database " + name() + " has been unavailable since " + FormatTime(*down_since_) +
         ": " + down_reason_;
}

void LeasedDatabase::SetProblem(const std::string& reason) {
  {
    const std::lock_guard lock(problem_mutex_);
    if (down_since_ && reason == down_reason_) return;
    if (!down_since_) down_since_ = SystemClock().Now();
    down_reason_ = reason;
  }
  LogError("store", Problem());
}

Millis LeasedDatabase::Remaining() {
  return renewed_at_.load() + options_.acting_limit() - BootTime();
}

std::vector<std::string> LeasedDatabase::Standbys() {
  const std::lock_guard lock(problem_mutex_);
  return standbys_;
}

void LeasedDatabase::ReadStandbys() {
  standbys_read_at_ = BootTime();
  const auto names = ListStandbys(*this, confirmed_.holder, options_.lease);
  const std::lock_guard lock(problem_mutex_);
  if (!names.ok() || *names == standbys_) return;
  standbys_ = *names;
  LogInfo("store",
          "controllers that stand by: " + (names->empty() ? "none" : Joined(*names, ", ")));
}

void LeasedDatabase::QueueFence(int64_t commits, const std::string& holder) {
  if (connection_ == nullptr) throw DatabaseError(Unavailable(Problem()));
  ++sent_.turn;
  sent_.commits = commits;
  sent_.holder = holder;
  sent_at_ = BootTime();
  PostgresDatabase::Begin();
  Queue(FenceCommand(confirmed_, sent_));
}

void LeasedDatabase::CommitFenced() {
  PostgresDatabase::Commit();
  confirmed_ = sent_;
  renewed_at_ = sent_at_;
}

void LeasedDatabase::Begin() { QueueFence(confirmed_.commits + 1, confirmed_.holder); }

void LeasedDatabase::Commit() {
  try {
    CommitFenced();
  } catch (const DatabaseError& e) {
    if (connection_ != nullptr || sqlstate() == kFenceSqlstate) throw;
    throw DatabaseError(
        Unavailable(Message(e.status) +
                    "; it is not known whether the change was stored: check before you retry"));
  }
}

Status LeasedDatabase::OnFailure(const Status& cause) {
  const bool fenced = sqlstate() == kFenceSqlstate;
  if (fenced) connection_.reset();
  if (connection_ != nullptr) return PostgresDatabase::OnFailure(cause);
  if (Problem().empty()) {
    SetProblem(fenced ? "its lease is not as this controller left it" : Message(cause));
  }
  return Unavailable(Problem());
}

Status LeasedDatabase::Renew(const std::string& holder) {
  Status status = Run([&] {
    QueueFence(confirmed_.commits, holder);
    CommitFenced();
    return OkStatus();
  });
  if (!status.ok()) RollBack();
  return status;
}

void LeasedDatabase::KeepLease() {
  std::unique_lock lock(mutex());
  if (connection_ != nullptr && BootTime() - renewed_at_.load() >= options_.renew_interval) {
    // A server that refuses the renewal is as good as none.
    if (const Status status = Renew(confirmed_.holder); !status.ok() && connection_ != nullptr) {
      connection_.reset();
      SetProblem(Message(status));
    }
  }
  if (connection_ != nullptr && BootTime() - standbys_read_at_ >= options_.renew_interval)
    ReadStandbys();
  const bool connected = connection_ != nullptr;
  lock.unlock();
  const Status end = connected ? OkStatus() : Reconnect();
  if (end.ok()) {
    keeper_.Post([this] { KeepLease(); }, options_.poll_interval);
    return;
  }
  on_end_(end);
}

Status LeasedDatabase::Reconnect() {
  if (std::exchange(reported_commits_, confirmed_.commits) != confirmed_.commits)
    on_outage_(confirmed_.commits);
  const auto fresh = PostgresDatabase::Connect(options_);
  ++sent_.turn;
  const Millis began = BootTime();
  const StatusOr<Leadership> found =
      fresh.ok() ? ClaimTurn(**fresh, sent_, options_.lock_timeout) : fresh.status();
  if (!found.ok()) {
    SetProblem(Message(found.status()));
    return OkStatus();
  }
  DROVER_RETURN_IF_ERROR(JudgeClaim(*found));
  const std::scoped_lock lock(mutex(), problem_mutex_);
  connection_ = (*fresh)->TakeConnection();
  confirmed_ = *found;
  renewed_at_ = began;
  down_since_.reset();
  LogInfo("store", "the database " + name() + " is available again");
  return OkStatus();
}

Status LeasedDatabase::JudgeClaim(const Leadership& found) const {
  if (found.term < confirmed_.term || found.commits < confirmed_.commits) {
    return DataLoss("the database has lost commits that it had confirmed");
  }
  if (found.term != sent_.term || found.holder != sent_.holder || found.turn != sent_.turn) {
    return Aborted("the controller " + found.name + " has taken over");
  }
  if (found.commits == confirmed_.commits) return OkStatus();
  return Aborted("a commit that was not answered has taken effect");
}

}  // namespace drover::store
