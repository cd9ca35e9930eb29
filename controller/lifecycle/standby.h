// A controller on PostgreSQL until it leads. It does not listen for agents, and answers every call
// on its Unix socket with the reason why it does not lead.
#ifndef DROVER_CONTROLLER_LIFECYCLE_STANDBY_H_
#define DROVER_CONTROLLER_LIFECYCLE_STANDBY_H_

#include <signal.h>

#include "common/base/status.h"
#include "controller/config/config.h"
#include "controller/lifecycle/restart.h"
#include "controller/store/postgres.h"

namespace drover::lifecycle {

store::PostgresOptions PostgresOptionsOf(const config::Database& database);

// Like store::BeginTerm. CANCELLED if one of `stop_signals`, which must be blocked, arrives first.
// `restarter` ends the term, and must outlive it.
StatusOr<store::Term> StandBy(const config::Config& config, const sigset_t& stop_signals,
                              const Restarter& restarter);

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_STANDBY_H_
