#include "controller/rollout/planning/zones.h"

#include <map>

#include "common/base/words.h"

namespace drover::rollout {
namespace {

constexpr char kAwarenessSetting[] = "cluster.routing.allocation.awareness.attributes";

// Of the cluster, or else of its nodes' files; empty where nobody sets it.
std::string SettingOf(const ClusterObservation& cluster, const std::string& name) {
  std::vector<const std::map<std::string, std::string>*> places = {&cluster.transient_settings,
                                                                   &cluster.persistent_settings};
  for (const NodeView& node : cluster.nodes) places.push_back(&node.settings);
  for (const auto* settings : places) {
    const auto it = settings->find(name);
    if (it != settings->end() && !it->second.empty()) return it->second;
  }
  return "";
}

}  // namespace

std::vector<std::string> AwarenessAttributes(const ClusterObservation& cluster) {
  return SplitList(SettingOf(cluster, kAwarenessSetting));
}

std::string ForcedValuesSetting(const std::string& attribute) {
  return "cluster.routing.allocation.awareness.force." + attribute + ".values";
}

bool IsForced(const ClusterObservation& cluster, const std::string& attribute) {
  return !SettingOf(cluster, ForcedValuesSetting(attribute)).empty();
}

std::string AttributeOf(const NodeView& node, const std::string& attribute) {
  const auto it = node.attributes.find(attribute);
  return it == node.attributes.end() ? "" : it->second;
}

}  // namespace drover::rollout
