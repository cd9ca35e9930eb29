// Looks into parsed Compose files.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_YAML_LOOKUP_H_
#define DROVER_AGENT_COMPOSE_PROJECT_YAML_LOOKUP_H_

#include <yaml-cpp/yaml.h>

#include <string>
#include <vector>

namespace drover::agent {

// The value of `key` in a map without merge keys; undefined where it is not there.
YAML::Node Direct(const YAML::Node& map, const std::string& key);

// The same, looking through `<<`.
YAML::Node Merged(const YAML::Node& map, const std::string& key);

// A string, or each string of a list, or `field` of each map of a list.
std::vector<YAML::Node> Scalars(const YAML::Node& node, const std::string& field);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_YAML_LOOKUP_H_
