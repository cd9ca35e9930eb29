// A Compose file that names an older version than its node runs, as after `git reset`, or a newer
// one.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_FILE_DOWNGRADE_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_FILE_DOWNGRADE_H_

#include <string>
#include <vector>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

bool FileNamesOlderVersion(const ServiceView& service);

// The nodes for which that holds, by their hosts' last reports unless `world` has the project.
std::vector<MemberSpec> FindFileDowngrades(const ClusterSpec& spec, const World& world);

// A node whose Compose file names a newer version than its container has.
struct FileAhead {
  MemberSpec node;
  std::string image;    // of the container
  std::string version;  // in the file
};
std::vector<FileAhead> FindFilesAhead(const ClusterSpec& spec, const World& world);

// It has the file and line if the agent was asked for an edit of the service.
std::string DescribeFileDowngrade(const ProjectView& project, const ServiceView& service);
std::string FileDowngradeRemedy(const ServiceView& service);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_FILE_DOWNGRADE_H_
