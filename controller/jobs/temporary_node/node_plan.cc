#include "controller/jobs/temporary_node/node_plan.h"

#include "common/base/words.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {

Watermark WatermarkOf(const ClusterObservation& cluster) {
  return cluster.disk_threshold_enabled ? ParseWatermark(HighWatermarkOf(cluster)) : Watermark();
}

std::string HomeOrDefault(const NodeView& node) {
  return HomeOf(node).empty() ? kDefaultHome : HomeOf(node);
}

void AddCommonSettings(const std::string& id, const NodeView& node, TemporaryNodePlan* plan) {
  const bool has_security = node.plugins && node.plugins->contains("opensearch-security");
  plan->settings.insert({{std::string("node.attr.") + kRehearsalAttribute, id},
                         {"http.port", "9200"},
                         // Every free byte may be used: nobody else's indexes are on it.
                         {"cluster.routing.allocation.disk.threshold_enabled", "false"},
                         {"plugins.security.disabled", has_security ? "true" : ""}});
  for (const std::string prefix : {"network.", "http.", "transport."}) {
    for (const char* name : {"host", "bind_host", "publish_host"})
      plan->settings[prefix + name] = "127.0.0.1";
  }
  // The official entrypoint ignores an empty variable, and fails if two give one setting.
  plan->environment.insert({{"DISABLE_SECURITY_PLUGIN", has_security ? "false" : "true"},
                            {"DISABLE_INSTALL_DEMO_CONFIG", "true"},
                            {"DISABLE_PERFORMANCE_ANALYZER_AGENT_CLI", "true"}});
  plan->environment.insert(plan->settings.begin(), plan->settings.end());
  const std::string home = HomeOrDefault(node);
  // Wazuh's images have had it in both places.
  plan->settings_files.push_back(home + "/config/opensearch.yml");
  plan->settings_files.push_back(home + "/opensearch.yml");
}

Status CheckHost(const std::string& host, const ProjectView& project) {
  if (!project.denials.empty())
    return PermissionDenied("host " + host + ": " + Joined(project.denials, "; "));
  if (!project.error.empty()) return FailedPrecondition("host " + host + ": " + project.error);
  return OkStatus();
}

}  // namespace drover::rollout
