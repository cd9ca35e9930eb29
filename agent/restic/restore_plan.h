// Where the contents of a snapshot belong on this host.
#ifndef DROVER_AGENT_RESTIC_RESTORE_PLAN_H_
#define DROVER_AGENT_RESTIC_RESTORE_PLAN_H_

#include <map>
#include <string>
#include <vector>

#include "agent/compose/project/compose.h"
#include "agent/compose/project/compose_config.h"
#include "agent/restic/task.h"

namespace drover::agent::restic {

struct RestoredNode {
  std::string service, data_path;
  uint64_t bytes = 0;
  std::string image, image_id;
  std::vector<std::string> digests;
  ContainerMount mount;  // that holds `data_path`
};

struct RestoredFile {
  fs::path from;
  bool replaces = false;
};
using RestoredFiles = std::map<fs::path, RestoredFile>;  // by target

struct RestorePlan {
  bool keeps_files = false;
  ProjectPlace place;
  ResolvedConfig config;
  std::vector<RestoredNode> nodes;
  RestoredFiles files;                          // only those that are missing or differ
  std::map<std::string, fs::path> new_volumes;  // with configuration → where that is now
};

// The scratch directory has the snapshot without its data, and `about` is its drover.json. Compose
// resolves a copy of the files there, so nothing else is written.
Status PlanRestore(const Task& task, const nlohmann::json& about, Compose& compose,
                   RestorePlan& plan);

// Adds `from` and everything below it, except what `to` already has.
void AddFiles(const fs::path& from, const fs::path& to, bool keeps_files, RestoredFiles& files);

// NOT_FOUND if the service has none.
StatusOr<ContainerDetail> ContainerOfService(Engine& engine, const std::string& project,
                                             const std::string& service);

// The output of a command, or its error.
StatusOr<std::string> OutputOf(const StatusOr<CommandResult>& result, const std::string& what);

}  // namespace drover::agent::restic

#endif  // DROVER_AGENT_RESTIC_RESTORE_PLAN_H_
