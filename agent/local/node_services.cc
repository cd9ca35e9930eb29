#include "agent/local/node_services.h"

#include <algorithm>

#include "agent/compose/editing/traced_image.h"
#include "agent/compose/project/service_settings.h"
#include "agent/local/directory_report.h"

namespace drover::agent {

std::optional<std::string> ClusterOfService(const ProjectFiles& files, const std::string& service) {
  WrittenSettings settings = SettingsOfService(files, service);
  ContainerSummary container;
  container.image = ResolveImage(files, service).value_or("");
  const bool has_node_settings = std::ranges::any_of(settings, [](const auto& setting) {
    return setting.first.starts_with("discovery.") || setting.first == "OPENSEARCH_JAVA_OPTS";
  });
  // Setup jobs use the image for its tools.
  const bool runs_default = !settings.contains("entrypoint") && !settings.contains("command");
  const bool is_node = has_node_settings || (HasOpenSearchImage(container) && runs_default);
  if (!is_node || HasElasticsearchImage(container)) return std::nullopt;
  return settings["discovery.type"].value == "single-node"
             ? "node " + service
             : "cluster " + settings["cluster.name"].value;
}

std::optional<DownNode> WhyDown(const ContainerDetail& container, bool is_starting) {
  if (container.state == "restarting" || (is_starting && container.restart_count > 1)) {
    return DownNode{"keeps exiting (restarts: " + std::to_string(container.restart_count) + ")",
                    true};
  }
  if (container.state == "running" || container.state == "paused") return std::nullopt;
  if (container.oom_killed) return DownNode{"was killed for lack of memory", true};
  const int code = container.exit_code;
  if (code == 0 || code == 137 || code == 143) return DownNode{"is stopped"};
  return DownNode{"has exited with code " + std::to_string(code), true};
}

}  // namespace drover::agent
