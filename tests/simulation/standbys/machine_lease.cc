// A controller's exchanges with the database, in the order of begin_term.cc, leased_database.cc and
// leader_watch.cc.
#include <algorithm>
#include <utility>

#include "tests/simulation/standbys/group.h"
#include "tests/simulation/standbys/machine.h"

namespace drover::simulation {
namespace {

constexpr Millis kLongestTakeover{12'000};

}  // namespace

template <auto Step>
void ControllerMachine::After(Millis delay) {
  world_.schedule.After(delay, [this, process = process_] {
    if (process != process_) return;
    if (!frozen_) return (this->*Step)();
    frozen_threads_.emplace_back([this, process] {
      if (process != process_) return;
      frozen_ ? After<Step>(Millis(0)) : (this->*Step)();
    });
  });
}

bool ControllerMachine::Reachable() const {
  return database_.up() && world_.schedule.now() >= cut_off_until_;
}

ControllerMachine::Fate ControllerMachine::DrawFate() {
  if (!database_.up() || server_run_ != database_.run()) return Fate::kLost;
  if (!Reachable()) return world_.random.Chance(30) ? Fate::kLate : Fate::kLost;
  if (!database_.flaky() || world_.random.Chance(75)) return Fate::kAnswered;
  return static_cast<Fate>(1 + world_.random.Below(3));
}

Millis ControllerMachine::AnswerDelay() {
  const bool slow = database_.flaky() && world_.random.Chance(50);
  return world_.random.Between(1, slow ? static_cast<int>(options_.answer_timeout.count()) : 30);
}

template <typename Statement>
auto ControllerMachine::Exchange(Fate fate, Millis lateness, const Statement& statement)
    -> std::optional<decltype(statement())> {
  if (fate == Fate::kAnswered) return statement();
  if (fate == Fate::kAnswerLost) static_cast<void>(statement());
  if (fate == Fate::kLate) {
    if (lateness == Millis(0)) lateness = world_.random.Between(1, 20'000);
    world_.schedule.After(lateness, [this, statement, run = server_run_] {
      if (run == database_.run()) static_cast<void>(statement());
    });
  }
  connected_ = false;
  // The connection is reset at once, or stays silent.
  if (world_.random.Chance(50)) blocked_until_ = world_.schedule.now() + options_.answer_timeout;
  return std::nullopt;
}

Status ControllerMachine::CheckReadable() {
  if (connected_ && Exchange(DrawFate(), {}, [] { return true; })) return OkStatus();
  return Unavailable("the database is unavailable");
}

Status ControllerMachine::Commit(const Write& write, const std::function<Write()>& detach) {
  if (connected_) group_.Count(LeaseFault::Trigger::kCommit, *this);
  return Transact(Purpose::kWrite, write, detach);
}

Status ControllerMachine::Transact(Purpose purpose, const Write& write,
                                   const std::function<Write()>& detach) {
  if (!connected_) return Unavailable("the database is unavailable");
  Fate fate = Fate::kLost;
  Millis lateness{0};
  if (write && next_commit_ && database_.up() && server_run_ == database_.run()) {
    if (next_commit_->kind == LeaseFault::Kind::kAnswerLost) fate = Fate::kAnswerLost;
    if (next_commit_->kind == LeaseFault::Kind::kCommitLate) fate = Fate::kLate;
    lateness = next_commit_->lasts;
    next_commit_.reset();
  } else {
    fate = DrawFate();
  }
  SimDatabase::Transaction transaction{leader_->confirmed(), leader_->Begin(purpose, Now()),
                                       known_version_, write};
  if (write && fate == Fate::kLate) transaction.write = group_.Hold(detach());
  const std::optional<Status> answer = Exchange(
      fate, lateness,
      [this, transaction = std::move(transaction)] { return database_.Commit(transaction); });
  if (answer && answer->ok()) {
    leader_->OnCommitted();
    if (write) known_version_ = database_.version();
    clock_lags_ = false;
    return OkStatus();
  }
  if (answer && answer->code() != StatusCode::kAborted) return *answer;
  connected_ = false;
  world_.tell(name_ + (answer ? " is refused by the fence" : " gets no answer from the database"));
  return Unavailable("the database is unavailable");
}

void ControllerMachine::Poll() {
  const Time now = world_.schedule.now();
  if (!connected_ && now >= blocked_until_ && Reachable()) {
    connected_ = true;
    connected_at_ = now;
    server_run_ = database_.run();
    standby_->OnConnected();
  }
  if (!CheckReadable().ok()) return After<&ControllerMachine::Poll>(options_.poll_interval);
  // A standby that was frozen starts to count again.
  if (Now() - read_at_ > 2 * options_.poll_interval || clock_lags_) connected_at_ = now;
  clock_lags_ = false;
  if (now - std::max(connected_at_, database_.committed_at()) > kLongestTakeover * (fit_ ? 1 : 2)) {
    world_.TermViolated(name_ + " does not take over from a silent leader");
  }
  found_ = database_.row();
  read_at_ = Now();
  store::StandbyRules::Decision decision = standby_->OnRead(found_, read_at_, fit_);
  saw_loss_ = saw_loss_ || decision.lost_commits > 0;
  if (const auto reserved = standby_->HandOver(found_, successor_)) {
    const auto reserve = [this, seen = found_, next = *reserved] {
      return database_.Take(seen, next);
    };
    if (Exchange(DrawFate(), {}, reserve) == true) ++world_.counts["handed over"];
    decision.take.reset();
  }
  if (!decision.take) return After<&ControllerMachine::Poll>(options_.poll_interval);
  wanted_ = *std::move(decision.take);
  if (found_.term == 0) return Take();
  After<&ControllerMachine::Take>(AnswerDelay());
}

void ControllerMachine::Take() {
  const std::optional<bool> taken = Exchange(DrawFate(), {}, [this, seen = found_, next = wanted_] {
    if (!database_.Take(seen, next)) return false;
    for (const auto& other : group_.machines()) {
      if (!other->leads() || other->clock_lags_ || !world_.setup.guard || !other->MayChange())
        continue;
      world_.TermViolated(name_ + " takes over while " + other->name_ + " may change clusters");
    }
    return true;
  });
  if (taken == false) ++world_.counts["lost election"];
  if (taken != true) return After<&ControllerMachine::Poll>(options_.poll_interval);
  if (found_.term == 0) return Lead();
  if (found_.name != name_) ++world_.counts["takeovers"];
  After<&ControllerMachine::Lead>(AnswerDelay());
}

void ControllerMachine::Lead() {
  term_ = wanted_.term;
  world_.tell(name_ + " leads in term " + std::to_string(term_));
  leader_.emplace(options_, wanted_, read_at_);
  known_version_ = database_.version();
  term_began_ = world_.schedule.now();
  noted_commits_ = 0;
  if (saw_loss_) ++world_.counts["losses reported"];
  After<&ControllerMachine::KeepLease>(options_.poll_interval);
  Watch();
  work_.BeginTerm();
}

void ControllerMachine::KeepLease() {
  if (connected_ && leader_->RenewalIsDue(Now())) {
    Transact(Purpose::kRenew, nullptr, nullptr).IgnoreError();
  }
  if (!connected_ && world_.schedule.now() >= blocked_until_) {
    noted_commits_ = leader_->confirmed().commits;
    const store::Leadership claim = leader_->Begin(Purpose::kRenew, Now());
    server_run_ = database_.run();
    const auto found = Exchange(Reachable() ? DrawFate() : Fate::kLost, {},
                                [this, claim] { return database_.Claim(claim); });
    if (found) {
      found_ = *found;
      return After<&ControllerMachine::Settle>(AnswerDelay());
    }
  }
  After<&ControllerMachine::KeepLease>(options_.poll_interval);
}

void ControllerMachine::Settle() {
  const Status end = leader_->OnClaimed(found_);
  if (!end.ok()) {
    if (found_.term == term_ && end.code() == StatusCode::kAborted) ++world_.counts["landed"];
    return Restart(Message(end));
  }
  world_.tell(name_ + " has its database again");
  ++world_.counts["reconnects"];
  connected_ = true;
  After<&ControllerMachine::KeepLease>(options_.poll_interval);
}

void ControllerMachine::Watch() {
  const Millis now = Now();
  watch_ = store::WatchLease(leader_->Remaining(now), world_.setup.controllers > 1, now);
  if (watch_.restart) return Restart("the lease could not be renewed");
  After<&ControllerMachine::Watch>(store::kWatchInterval);
}

}  // namespace drover::simulation
