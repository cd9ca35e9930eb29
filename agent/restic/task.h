// `drover-agent restic`: the part of `drover backup` and `drover restore` that handles files. See
// docs/adr/2026-12-29-backups-elsewhere-by-restic.md for the layout of a snapshot.
#ifndef DROVER_AGENT_RESTIC_TASK_H_
#define DROVER_AGENT_RESTIC_TASK_H_

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

#include "agent/docker/engine.h"
#include "agent/restic/repository.h"

namespace drover::agent::restic {

namespace fs = std::filesystem;

// In this module, errors of std::filesystem and of JSON are exceptions, which ServeRequest catches.
struct Task {
  nlohmann::json request;
  Repository repository;
  Engine* engine = nullptr;
  std::string agent_files;  // the directory with the agent's backups and retained data
  std::string policy;       // the path of the owner's host policy; empty if there is none
  std::string scratch;      // an empty directory for this task alone
};

// Prints one line of the answer.
void Emit(const std::string& kind, const nlohmann::json& value);

// Copies a file or a symbolic link with its owner and mode, or creates such a directory.
Status CopyOwned(const fs::path& from, const fs::path& to);

// Whether the mount is of the host itself, such as its time zone or a socket.
bool IsSystemMount(const ContainerMount& mount);
// The volumes and directories of a service other than a node, which no backup has: "volume
// shop_redis of redis".
std::vector<std::string> OmittedMounts(const std::string& service,
                                       const std::vector<ContainerMount>& mounts);

// Fails if this host's cluster may be a copy of the one whose backups are `all`: a restore takes
// the newest from either. `cluster` has the project and the UUID.
Status CheckIsOriginal(const Task& task, const std::vector<Snapshot>& all, const Snapshot& cluster);

StatusOr<nlohmann::json> Upload(const Task& task);
// Only describes it, unless the request has that description as `confirmed`.
StatusOr<nlohmann::json> Restore(const Task& task);

}  // namespace drover::agent::restic

#endif  // DROVER_AGENT_RESTIC_TASK_H_
