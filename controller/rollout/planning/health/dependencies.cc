#include "controller/rollout/planning/health/dependencies.h"

#include <algorithm>
#include "common/base/quoting.h"
#include "common/base/words.h"

namespace drover::rollout {
namespace {

// Compose stops a dependency last, but `docker stop` and a shutdown stop all at once.
constexpr Millis kSameStop = std::chrono::minutes(2);

std::vector<const ServiceView*> DependenciesOf(const ServiceView& node,
                                               const ProjectView& project) {
  std::vector<const ServiceView*> found;
  for (const auto& [name, condition] : node.depends_on) {
    const ServiceView* service = project.Service(name);
    const bool is_node =
        service != nullptr && (service->node != nullptr || service->image == node.image ||
                               (service->container && service->container->run));
    if (service != nullptr && !is_node && condition != "service_completed_successfully")
      found.push_back(service);
  }
  return found;
}

bool IsNoJob(const ContainerView& container) {
  const bool was_signaled = container.exit_code > 128;
  return was_signaled || container.restart_policy == "always" ||
         container.restart_policy == "unless-stopped";
}

}  // namespace

std::vector<const ServiceView*> StoppedDependencies(const ServiceView& node,
                                                    const ProjectView& project) {
  std::vector<const ServiceView*> stopped = DependenciesOf(node, project);
  std::erase_if(stopped, [&node](const ServiceView* service) {
    const std::optional<ContainerView>& container = service->container;
    if (!node.container || !container || container->state != "exited") return true;
    return container->finished_at <
           node.container->finished_at - (IsNoJob(*container) ? kSameStop : Millis(0));
  });
  return stopped;
}

std::vector<const ServiceView*> LostDependencies(const ServiceView& node,
                                                 const ProjectView& project) {
  static constexpr Millis kLongestJob = std::chrono::minutes(2);
  if (!node.container || node.container->state != "running") return {};
  std::vector<const ServiceView*> lost = DependenciesOf(node, project);
  std::erase_if(lost, [](const ServiceView* service) {
    const std::optional<ContainerView>& container = service->container;
    return !container || container->state != "exited" ||
           (!IsNoJob(*container) && container->finished_at - container->started_at < kLongestJob);
  });
  return lost;
}

std::string UpCommand(const ServiceView& service, const std::string& options) {
  if (service.compose.empty() || !service.unset_variables.empty()) return "";
  return ShellCommand(service.compose) + " up -d " + options + ShellWord(service.name);
}

std::string StartCommand(const ServiceView& service) {
  std::string up = UpCommand(service, "--no-deps ");
  // The image of Dashboards follows that of the nodes.
  if (!service.container || (service.container->dashboards && !up.empty())) return up;
  return (service.container->state == "paused" ? "docker unpause " : "docker start ") +
         ShellWord(service.container->name);
}

std::string StartAsUsual(const ServiceView& service) {
  return "start " + service.name + " in your usual way" +
         (service.unset_variables.empty()
              ? ""
              : ", because no file sets " + ListInWords(service.unset_variables));
}

std::string DescribeDependencies(const ServiceView& node, const ProjectView& project) {
  const std::vector<const ServiceView*> started = StoppedDependencies(node, project);
  std::vector<std::string> notes;
  for (const ServiceView* service : DependenciesOf(node, project)) {
    if (std::ranges::count(started, service) > 0) {
      notes.push_back("start " + service->name + ", which it depends on");
    } else if (!service->compose.empty() &&
               (!service->container || service->container->state != "running")) {
      const std::string start = StartCommand(*service);
      notes.push_back("leave " + service->name + " stopped (if the node needs it, first " +
                      (start.empty() ? StartAsUsual(*service) : "run " + start) + ")");
    }
  }
  return Joined(notes, "; ");
}

}  // namespace drover::rollout
