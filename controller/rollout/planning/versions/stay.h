// A cluster whose file keeps it at one minor version.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_STAY_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_STAY_H_

#include <string>

#include "controller/model/cluster_spec.h"

namespace drover::rollout {

// "2.19" and nothing else: no patch, no leading zero.
bool IsMinorVersion(const std::string& text);

// Why the cluster's file keeps it from `version`, a sentence with the line that says so; "" where
// it does not.
std::string KeptFrom(const ClusterSpec& spec, const std::string& version);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_STAY_H_
