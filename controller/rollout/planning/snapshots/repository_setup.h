// What a cluster lacks until every node can write its snapshots into one repository, and the lines
// that bring it in. Decided from what was seen; nothing is changed.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_REPOSITORY_SETUP_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_REPOSITORY_SETUP_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

struct SetupRequest {
  std::string type = {};   // "fs" or "s3"; empty: what fits
  std::string place = {};  // the folder on the hosts, or the bucket; empty: a proposal
};

// Lines to add to one file, as they have to stand there.
struct FileLines {
  std::string host, path;  // empty: the cluster file, where the caller is
  std::string below;       // "services: os-1: environment:"
  std::vector<std::string> lines;
  bool operator==(const FileLines&) const = default;
};

struct RepositorySetup {
  std::vector<std::string> findings;  // what is there and what is missing
  std::vector<FileLines> files;
  std::vector<std::string> next;  // commands and steps, in their order
  bool ready = false;             // nothing is missing
};

// `world` has the cluster, its hosts' projects and the repository that the cluster file names, as
// verified; `others` are those that are registered besides, verified too. INVALID_ARGUMENT for
// another type, or a place that is none.
StatusOr<RepositorySetup> PlanRepository(const SetupRequest& request, const ClusterSpec& spec,
                                         const World& world,
                                         const std::vector<RepositoryView>& others);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_REPOSITORY_SETUP_H_
