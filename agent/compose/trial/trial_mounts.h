// Replaces the mounts of a trial container, so that it cannot change anything on the host.
#ifndef DROVER_AGENT_COMPOSE_TRIAL_TRIAL_MOUNTS_H_
#define DROVER_AGENT_COMPOSE_TRIAL_TRIAL_MOUNTS_H_

#include <optional>
#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "agent/volumes/manifest.h"

namespace drover::agent {

struct TrialData {
  std::vector<std::string> paths = {};  // in the container
  std::string metadata = {};            // the subdirectory that is copied; empty: none
  std::optional<ManifestEntry> owner = std::nullopt;  // of the paths, instead of the real one
};

// Read-only mounts stay. Writable ones are copied into `scratch`; large ones in part or, if the
// node reads them at its start, they are read-only. Sockets and devices are left out. `omitted`
// gets a phrase for each mount that lacks something.
StatusOr<std::vector<ContainerMount>> MakeTrialMounts(Engine* engine,
                                                      const std::vector<ContainerMount>& mounts,
                                                      const TrialData& data,
                                                      const std::string& scratch,
                                                      std::vector<std::string>* omitted);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TRIAL_TRIAL_MOUNTS_H_
