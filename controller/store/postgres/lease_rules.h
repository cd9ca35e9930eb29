// Every decision about the lease: when a standby takes over, for how long the leader may act, and
// what became of a commit without an answer. No clock, thread or socket, so the simulation runs
// this code too. All times are BootTime.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_LEASE_RULES_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_LEASE_RULES_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/store/postgres.h"

namespace drover::store {

// The row that says which controller leads.
struct Leadership {
  int64_t term = 0;
  // Rises with every transaction of the leader: heartbeat and fence in one. A number that was sent
  // is never sent again.
  int64_t turn = 0;
  int64_t commits = 0;  // counts the transactions that wrote data
  std::string holder;   // empty: released
  std::string name;
  bool operator==(const Leadership&) const = default;
};

// A controller that does not lead yet.
class StandbyRules {
 public:
  // `known_commits`: how many the database had confirmed to an earlier process of this controller.
  StandbyRules(const PostgresOptions& options, std::string holder, std::string name,
               int64_t known_commits);

  // After an outage, the leader gets a whole lease to come back.
  void OnConnected() { seen_.reset(); }

  struct Decision {
    // Replace the row with this one, provided that it is still as read.
    std::optional<Leadership> take;
    int64_t lost_commits = 0;  // that the database had confirmed; reported once
  };
  // `now` is after the answer arrived. A controller that is not `fit` waits for one more lease,
  // unless the lease is its own or reserved for it.
  Decision OnRead(const Leadership& row, Millis now, bool fit = true);

  // If an earlier process of this controller holds the lease: the row that reserves it for the
  // controller named `successor`. The others take it only when it has expired.
  std::optional<Leadership> HandOver(const Leadership& row, const std::string& successor) const;

 private:
  const Millis lease_;
  const std::string holder_;
  const std::string name_;
  int64_t known_commits_;
  std::optional<Leadership> seen_;
  Millis seen_since_{0};
};

// The leader, for one term. One transaction at a time; only Remaining is thread safe.
class LeaderRules {
 public:
  // `held` is the row as a transaction that began at `taken_at` left it.
  LeaderRules(const PostgresOptions& options, Leadership held, Millis taken_at);

  // The fence: a transaction commits only if the row is still this one.
  const Leadership& confirmed() const { return confirmed_; }
  bool RenewalIsDue(Millis now) const;
  // See Lease.
  Millis Remaining(Millis now) const;

  enum class Purpose : uint8_t { kWrite, kRenew, kRelease };
  // Returns the row that a transaction which begins `now` writes.
  const Leadership& Begin(Purpose purpose, Millis now);
  void OnCommitted();

  // After a reconnect, the leader claims the row with Begin(kRenew) and reports what it found.
  // Returns why the term is over, or OK.
  Status OnClaimed(const Leadership& found);

 private:
  const Millis renew_interval_;
  const Millis acting_limit_;
  Leadership confirmed_;
  Leadership sent_;
  Millis sent_at_{0};
  std::atomic<Millis> renewed_at_;
};

// What the leader's watch does, every kWatchInterval.
struct WatchDecision {
  Millis kill_at{0};  // the kernel kills the process then, unless a later decision moves it
  // Requests that change a cluster may start or continue until then. So a renewal counts only once
  // the timer is set for it.
  Millis change_until{0};
  bool restart = false;  // as a standby
};
inline constexpr Millis kWatchInterval{200};
WatchDecision WatchLease(Millis remaining, bool has_standbys, Millis now);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_LEASE_RULES_H_
