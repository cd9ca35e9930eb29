// A controller on PostgreSQL until it leads, and the parts that it keeps afterwards.
#ifndef DROVER_CONTROLLER_LIFECYCLE_STANDBY_H_
#define DROVER_CONTROLLER_LIFECYCLE_STANDBY_H_

#include <signal.h>

#include <memory>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/config/config.h"
#include "controller/fleet/authority.h"
#include "controller/lifecycle/front.h"
#include "controller/lifecycle/peers.h"
#include "controller/lifecycle/ports.h"
#include "controller/lifecycle/restart.h"
#include "controller/store/postgres.h"

namespace drover::lifecycle {

store::PostgresOptions PostgresOptionsOf(const config::Database& database);

// With an empty `ca`, the data directory has it.
StatusOr<std::unique_ptr<fleet::Authority>> OpenAuthority(const config::Config& config,
                                                          const store::CertificateAuthority& ca,
                                                          Clock& clock);

class Standby {
 public:
  // All must outlive it. `restarter` ends the term.
  Standby(const config::Config& config, Clock& clock, const Restarter& restarter)
      : config_(config), clock_(clock), restarter_(restarter) {}

  // Like store::BeginTerm. CANCELLED if one of `stop_signals`, which must be blocked, arrives
  // first.
  StatusOr<store::Term> AwaitTerm(const sigset_t& stop_signals);

  // These exist once the term has begun. Ports that are taken must be destroyed before this object.
  std::unique_ptr<fleet::Authority> TakeAuthority() { return std::move(authority_); }
  std::unique_ptr<Ports> TakePorts() { return std::move(ports_); }
  Peers& peers() { return *peers_; }
  Front& front() { return *front_; }

 private:
  Status OnConnected(const store::CertificateAuthority& ca);
  // Until the database has answered, there is no certificate, and so only the Unix socket.
  Status OpenPorts();
  Status Announce(const std::string& reason);

  const config::Config& config_;
  Clock& clock_;
  const Restarter& restarter_;
  std::string reason_;
  Millis next_renewal_{0};
  std::unique_ptr<fleet::Authority> authority_;
  std::unique_ptr<Peers> peers_;
  std::unique_ptr<Front> front_;
  std::unique_ptr<Ports> ports_;
};

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_STANDBY_H_
