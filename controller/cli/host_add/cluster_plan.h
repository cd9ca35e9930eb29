// Decides what `drover host add` does with a discovered cluster. Pure.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_CLUSTER_PLAN_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_CLUSTER_PLAN_H_

#include <string>
#include <vector>

#include "controller/cli/local/cluster_file.h"

namespace drover::cli::host_add {

enum class ClusterChange { kNone, kRegister, kUpdate };

// `registered` is null for a new cluster. A registered file is replaced only if nobody has edited
// it, and if that loses nothing: discovery does not see a node that is down.
ClusterChange PlanCluster(const local::ClusterFile& found, const local::ClusterFile* registered);

// The services of `some` that `all` lacks, as HOST/PROJECT/SERVICE.
std::vector<std::string> ServicesNotIn(const std::vector<local::ServiceRef>& some,
                                       const std::vector<local::ServiceRef>& all);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_CLUSTER_PLAN_H_
