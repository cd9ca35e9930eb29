// The keys that only a file of `kind: service` has.
#ifndef DROVER_CONTROLLER_CLUSTERFILE_SERVICE_KEYS_H_
#define DROVER_CONTROLLER_CLUSTERFILE_SERVICE_KEYS_H_

#include <vector>

#include "controller/clusterfile/yaml_reader.h"
#include "controller/model/cluster_spec.h"

namespace drover::clusterfile {

// Whether the file says `kind: service`. Without a kind it is of a cluster.
bool IsService(const YAML::Node& root);

// `kind`: a problem where it is neither service nor cluster.
void CheckKind(const YAML::Node& node, Problems& problems);

// image, health and data, read into `service`. Both must outlive the fields.
std::vector<Field> ServiceFields(rollout::ServiceSpec& service, Problems& problems);

}  // namespace drover::clusterfile

#endif  // DROVER_CONTROLLER_CLUSTERFILE_SERVICE_KEYS_H_
