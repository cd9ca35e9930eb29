#include "agent/compose/project/yaml_lookup.h"

namespace drover::agent {
namespace {

constexpr int kMaxMerges = 8;

YAML::Node MergedAt(const YAML::Node& map, const std::string& key, int depth) {
  YAML::Node direct = Direct(map, key);
  if (direct.IsDefined() || depth > kMaxMerges) return direct;
  const YAML::Node bases = Direct(map, "<<");
  if (!bases.IsDefined()) return direct;
  if (bases.IsMap()) return MergedAt(bases, key, depth + 1);
  if (bases.IsSequence()) {
    for (const YAML::Node& base : bases) {
      YAML::Node found = MergedAt(base, key, depth + 1);
      if (found.IsDefined()) return found;
    }
  }
  return direct;
}

}  // namespace

YAML::Node Direct(const YAML::Node& map, const std::string& key) {
  if (!map.IsMap()) return YAML::Node(YAML::NodeType::Undefined);
  for (const auto& entry : map) {
    if (entry.first.IsScalar() && entry.first.Scalar() == key) return entry.second;
  }
  return YAML::Node(YAML::NodeType::Undefined);
}

YAML::Node Merged(const YAML::Node& map, const std::string& key) { return MergedAt(map, key, 0); }

std::vector<YAML::Node> Scalars(const YAML::Node& node, const std::string& field) {
  std::vector<YAML::Node> result;
  if (!node.IsDefined() || node.IsNull()) return result;
  if (node.IsScalar()) return {node};
  if (node.IsMap()) return Scalars(Direct(node, field), field);
  if (node.IsSequence()) {
    for (const YAML::Node& entry : node) {
      for (const YAML::Node& scalar : Scalars(entry, field)) result.push_back(scalar);
    }
  }
  return result;
}

}  // namespace drover::agent
