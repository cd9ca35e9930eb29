// The store on PostgreSQL, which several controllers can share. One of them holds the lease; the
// time for which it does is its term. See docs/adr/2026-12-25-controllers-share-postgresql.md.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_H_

#include <functional>
#include <memory>
#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/store/store.h"

namespace drover::store {

struct PostgresOptions {
  std::string url;
  std::string password_file = {};  // read for each connection; empty: none
  std::string fleet_key_file = {};
  // All controllers must agree on these times, so only tests change them.
  Millis lease{10'000};  // how long a silent leader keeps it
  Millis renew_interval{2'000};
  Millis poll_interval{500};
  Millis answer_timeout{5'000};
  Millis lock_timeout{2'000};

  // The leader's own limit is shorter, so that clocks may differ in speed.
  Millis acting_limit() const { return lease * 4 / 5; }
};

struct CertificateAuthority {
  std::string key;  // PEM, like the certificate
  std::string certificate;
};

// Creates an empty fleet in one transaction, and the fleet key if its file is missing.
// FAILED_PRECONDITION if the database has any table.
Status CreatePostgresFleet(const PostgresOptions& options, const CertificateAuthority& ca);

// The clock of leases. It cannot be set, and runs while the machine is suspended.
Millis BootTime();

// Thread safe, and never waits for the database.
class Lease {
 public:
  // Since when and why the database is unavailable; empty if it is available.
  virtual std::string Problem() = 0;
  // For how long no other controller can lead; zero or less if one may already.
  virtual Millis Remaining() = 0;

 protected:
  ~Lease() = default;
};

struct Candidate {
  // Locked from the start of BeginTerm to the end of the store. Empty for a command that only needs
  // the lease.
  std::string data_directory;
  std::string name;  // shown by the other controllers
  // Called while another controller leads or the database is down. Waits for `pause`, or returns
  // false to give up.
  std::function<bool(const std::string& reason, Millis pause)> wait;
  // Called at most once, on another thread, when the term is over. The store then stays
  // unavailable, and whatever the process remembers of its contents may be wrong.
  std::function<void(const Status& cause)> on_end;
  // Called once, when the database and the fleet key have proved right. An error ends BeginTerm.
  std::function<Status(const CertificateAuthority&)> on_connected = nullptr;
  // While this returns false, the others get a lease's time to take over first.
  std::function<bool()> is_fit = nullptr;
  // If an earlier process on this data directory holds the lease, it goes to the candidate of this
  // name.
  std::string successor = {};
};

struct Term {
  // Destroying it releases the lease. While the database is down, its calls fail at once with
  // UNAVAILABLE. If a commit that failed this way took effect after all, the term ends before any
  // other call succeeds.
  std::unique_ptr<Store> store;
  Lease* lease = nullptr;  // lives as long as the store
  CertificateAuthority ca;
};

// Waits for the lease, then brings the schema up to date. A wrong URL, password or fleet key, a
// database without a fleet and a newer schema are errors that change nothing. So is an unreachable
// database, unless the data directory has been used with this URL. CANCELLED if `wait` gave up.
StatusOr<Term> BeginTerm(const PostgresOptions& options, const Candidate& candidate);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_H_
