#include "agent/local/node_services.h"

#include <algorithm>

#include "agent/compose/editing/traced_image.h"
#include "agent/compose/project/service_settings.h"
#include "agent/local/directory_report.h"
#include "common/health/node_verdict.h"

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

std::optional<DownNode> WhyDown(const ContainerDetail& container, const health::NodeRun& run,
                                Time now) {
  const health::ContainerFacts facts{
      .state = container.state,
      .exit_code = container.exit_code,
      .restarts = container.restart_count,
      .oom_killed = container.oom_killed,
      .health_check_fails = container.health == "unhealthy",
      .age = std::chrono::duration_cast<Millis>(now - container.started_at),
      .run = run};
  const health::NodeHealth verdict = health::JudgeNode({.container = facts});
  if (!verdict.needs_start) return std::nullopt;
  return DownNode{verdict.Text(), verdict.state == health::State::kFailed};
}

}  // namespace drover::agent
