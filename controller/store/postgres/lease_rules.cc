#include "controller/store/postgres/lease_rules.h"

#include <algorithm>
#include <utility>

namespace drover::store {
namespace {

// Requests are canceled within this time after the acting limit. With kKillDelay, it stays below
// the two seconds that a standby waits beyond that limit.
constexpr Millis kCancelTime{500};
constexpr Millis kKillDelay{1'000};

std::string ReservedFor(const std::string& name) { return "reserved for " + name; }

}  // namespace

StandbyRules::StandbyRules(const PostgresOptions& options, std::string holder, std::string name,
                           int64_t known_commits)
    : lease_(options.lease),
      holder_(std::move(holder)),
      name_(std::move(name)),
      known_commits_(known_commits) {}

StandbyRules::Decision StandbyRules::OnRead(const Leadership& row, Millis now, bool fit) {
  Decision decision;
  const int64_t lost = std::exchange(known_commits_, row.commits) - row.commits;
  // In term 0, the database has just been restored from a backup file.
  if (lost > 0 && row.term != 0) decision.lost_commits = lost;
  if (row != seen_) {
    seen_ = row;
    seen_since_ = now;
  }
  const Millis patience = (row.holder.empty() ? Millis(0) : lease_) + (fit ? Millis(0) : lease_);
  if (row.holder == holder_ || row.holder == ReservedFor(name_) || now - seen_since_ >= patience) {
    decision.take = Leadership{row.term + 1, row.turn + 1, row.commits, holder_, name_};
  }
  return decision;
}

std::optional<Leadership> StandbyRules::HandOver(const Leadership& row,
                                                 const std::string& successor) const {
  if (successor.empty() || row.holder != holder_) return std::nullopt;
  return Leadership{row.term, row.turn + 1, row.commits, ReservedFor(successor), successor};
}

LeaderRules::LeaderRules(const PostgresOptions& options, Leadership held, Millis taken_at)
    : renew_interval_(options.renew_interval),
      acting_limit_(options.acting_limit()),
      confirmed_(std::move(held)),
      sent_(confirmed_),
      renewed_at_(taken_at) {}

bool LeaderRules::RenewalIsDue(Millis now) const {
  return now - renewed_at_.load() >= renew_interval_;
}

Millis LeaderRules::Remaining(Millis now) const { return renewed_at_.load() + acting_limit_ - now; }

const Leadership& LeaderRules::Begin(Purpose purpose, Millis now) {
  ++sent_.turn;
  sent_.commits = confirmed_.commits + (purpose == Purpose::kWrite ? 1 : 0);
  sent_.holder = purpose == Purpose::kRelease ? std::string() : confirmed_.holder;
  sent_at_ = now;
  return sent_;
}

void LeaderRules::OnCommitted() {
  confirmed_ = sent_;
  renewed_at_ = sent_at_;
}

Status LeaderRules::OnClaimed(const Leadership& found) {
  if (found.term < confirmed_.term || found.commits < confirmed_.commits) {
    return DataLoss("the database has lost commits that it had confirmed");
  }
  if (found.term != sent_.term || found.holder != sent_.holder || found.turn != sent_.turn) {
    return Aborted("the controller " + found.name + " has taken over");
  }
  if (found.commits != confirmed_.commits) {
    return Aborted("a commit that was not answered has taken effect");
  }
  OnCommitted();
  return OkStatus();
}

WatchDecision WatchLease(Millis remaining, bool has_standbys, Millis now) {
  static const Millis acting_limit = PostgresOptions().acting_limit();
  const bool may_be_sending = remaining > -kCancelTime;
  return {.kill_at =
              now + kKillDelay + (may_be_sending ? std::max(remaining, Millis(0)) : acting_limit),
          .change_until = now + remaining,
          // Agents stay with the controller that they are connected to.
          .restart = !may_be_sending && has_standbys};
}

}  // namespace drover::store
