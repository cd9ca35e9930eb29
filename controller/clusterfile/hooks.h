// `hooks: {around: [NAME…], verify: [NAME…]}` in a cluster file.
#ifndef DROVER_CONTROLLER_CLUSTERFILE_HOOKS_H_
#define DROVER_CONTROLLER_CLUSTERFILE_HOOKS_H_

#include "controller/clusterfile/yaml_reader.h"
#include "controller/model/cluster_spec.h"

namespace drover::clusterfile {

rollout::HooksSpec ReadHooks(const YAML::Node& node, Problems& problems);

}  // namespace drover::clusterfile

#endif  // DROVER_CONTROLLER_CLUSTERFILE_HOOKS_H_
