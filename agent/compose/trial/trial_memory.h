// Fits a trial into the host's memory, beside the node that still runs.
#ifndef DROVER_AGENT_COMPOSE_TRIAL_TRIAL_MEMORY_H_
#define DROVER_AGENT_COMPOSE_TRIAL_TRIAL_MEMORY_H_

#include <cstdint>
#include <string>

#include "common/base/status.h"

namespace drover::agent {

struct TrialMemory {
  uint64_t heap_bytes = 0;        // as defined; 0: not in the Java options
  uint64_t lower_limit = 0;       // 0: the container's own limit applies
  std::string java_options = {};  // with a small heap; empty: the container's own apply
};

// The last -Xmx in bytes; 0 if there is none.
uint64_t HeapIn(const std::string& java_options);

// `limit` is 0 for a container without one. RESOURCE_EXHAUSTED if not even a small heap fits.
StatusOr<TrialMemory> FitTrial(const std::string& java_options, uint64_t limit, uint64_t available);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TRIAL_TRIAL_MEMORY_H_
