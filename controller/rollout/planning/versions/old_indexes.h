// What to do about indexes that are too old for the next major version.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_OLD_INDEXES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_OLD_INDEXES_H_

#include <string>
#include <vector>

namespace drover::rollout {

// The data stream of a backing index; any other index is its own.
std::string DataStreamOrIndex(const std::string& index);

// The choices for a data stream's backing index, with their requests; empty for any other index.
std::string BackingIndexChoices(const std::string& index);

// The reindex command for those that it accepts, and the choices for the others.
std::string HowToReplace(const std::string& cluster, const std::vector<std::string>& indexes);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_OLD_INDEXES_H_
