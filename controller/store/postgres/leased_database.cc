#include "controller/store/postgres/leased_database.h"

#include <utility>

#include "common/base/log.h"

namespace drover::store {

LeasedDatabase::LeasedDatabase(const PostgresOptions& options,
                               std::unique_ptr<PostgresConnection> connection, Leadership held,
                               Millis taken_at, std::function<void(const Status&)> on_end,
                               std::function<void(int64_t)> on_outage)
    : PostgresDatabase(options, std::move(connection)),
      options_(options),
      on_end_(std::move(on_end)),
      on_outage_(std::move(on_outage)),
      rules_(options, std::move(held), taken_at) {
  keeper_.Post([this] { KeepLease(); }, options_.poll_interval);
}

LeasedDatabase::~LeasedDatabase() {
  keeper_.Stop();
  if (connection_ != nullptr) Renew(LeaderRules::Purpose::kRelease).IgnoreError();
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

Millis LeasedDatabase::Remaining() { return rules_.Remaining(BootTime()); }

void LeasedDatabase::QueueFence(LeaderRules::Purpose purpose) {
  if (connection_ == nullptr) throw DatabaseError(Unavailable(Problem()));
  PostgresDatabase::Begin();
  Queue(FenceCommand(rules_.confirmed(), rules_.Begin(purpose, BootTime())));
}

void LeasedDatabase::CommitFenced() {
  PostgresDatabase::Commit();
  rules_.OnCommitted();
}

void LeasedDatabase::Begin() { QueueFence(LeaderRules::Purpose::kWrite); }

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

Status LeasedDatabase::Renew(LeaderRules::Purpose purpose) {
  Status status = Run([&] {
    QueueFence(purpose);
    CommitFenced();
    return OkStatus();
  });
  if (!status.ok()) RollBack();
  return status;
}

void LeasedDatabase::KeepLease() {
  std::unique_lock lock(mutex());
  if (connection_ != nullptr && rules_.RenewalIsDue(BootTime())) {
    // A server that refuses the renewal is as good as none.
    if (const Status status = Renew(LeaderRules::Purpose::kRenew);
        !status.ok() && connection_ != nullptr) {
      connection_.reset();
      SetProblem(Message(status));
    }
  }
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
  const int64_t commits = rules_.confirmed().commits;
  if (std::exchange(reported_commits_, commits) != commits) on_outage_(commits);
  const auto fresh = PostgresDatabase::Connect(options_);
  const Leadership& claim = rules_.Begin(LeaderRules::Purpose::kRenew, BootTime());
  const StatusOr<Leadership> found =
      fresh.ok() ? ClaimTurn(**fresh, claim, options_.lock_timeout) : fresh.status();
  if (!found.ok()) {
    SetProblem(Message(found.status()));
    return OkStatus();
  }
  DROVER_RETURN_IF_ERROR(rules_.OnClaimed(*found));
  const std::scoped_lock lock(mutex(), problem_mutex_);
  connection_ = (*fresh)->TakeConnection();
  down_since_.reset();
  LogInfo("store", "the database " + name() + " is available again");
  return OkStatus();
}

}  // namespace drover::store
