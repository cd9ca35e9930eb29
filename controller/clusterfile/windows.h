// Maintenance windows in a cluster file: [{days: [sat], from: "22:00", to: "04:00", zone: UTC}].
#ifndef DROVER_CONTROLLER_CLUSTERFILE_WINDOWS_H_
#define DROVER_CONTROLLER_CLUSTERFILE_WINDOWS_H_

#include <vector>

#include "controller/clusterfile/yaml_reader.h"
#include "controller/model/cluster_spec.h"

namespace drover::clusterfile {

// A zone is taken as it is where the machine has no time zone database: a file that was applied
// stays readable there, and check P40 says what is missing.
std::vector<rollout::Window> ReadWindows(const YAML::Node& node, Problems& problems);

// Nothing where there are none.
void WriteWindows(const std::vector<rollout::Window>& windows, YAML::Emitter& out);

}  // namespace drover::clusterfile

#endif  // DROVER_CONTROLLER_CLUSTERFILE_WINDOWS_H_
