// What `drover-agent join` does on a host where single-host mode was used.
#ifndef DROVER_AGENT_LOCAL_TAKEOVER_H_
#define DROVER_AGENT_LOCAL_TAKEOVER_H_

#include <string>

#include "common/base/local_state.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::agent {

// Keeps single-host commands from starting while the lock is held. FAILED_PRECONDITION if, after
// `patience`, such a command still runs or a local rollout may be open.
StatusOr<FileLock> LockIdleLocalState(const LocalState& state, Millis patience);

// Moves the local agent's volume backups and records of retained data to the agent in
// `agent_directory`. Can be repeated. Returns a line for each one that could not be moved.
std::string TakeOverLeftovers(const LocalState& state, const std::string& agent_directory);

// For the operator: the policy and cluster files with which a fleet manages the same clusters.
std::string DescribeTakeover(const LocalState& state, const std::string& host_name);

}  // namespace drover::agent

#endif  // DROVER_AGENT_LOCAL_TAKEOVER_H_
