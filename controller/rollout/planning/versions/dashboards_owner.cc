#include "controller/rollout/planning/versions/dashboards_owner.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "controller/model/version.h"

namespace drover::rollout {
namespace {

// Not a job that has used the image, as one that makes certificates.
bool RunsNode(const ServiceView& service) {
  const std::optional<ContainerView>& container = service.container;
  return container && !(container->state == "exited" && container->exit_code == 0) &&
         (container->run || ParseImage(container->image).repository.ends_with("opensearch") ||
          ParseImage(service.image).repository.ends_with("opensearch"));
}

bool HasNetworkName(const ServiceView& service, const std::string& name) {
  const std::optional<ContainerView>& container = service.container;
  return service.name == name ||
         (container && (container->name == name || container->hostname == name ||
                        std::ranges::count(container->aliases, name) > 0 ||
                        std::ranges::count(container->addresses, name) > 0));
}

bool PublishesPort(const ServiceView& service, const std::string& port) {
  return service.container && std::ranges::any_of(service.container->ports, [&](const auto& one) {
           return std::to_string(one.host_port) == port;
         });
}

struct CalledService {
  const ProjectView* project = nullptr;
  const ServiceView* service = nullptr;
};

// By a name in its own project, then by one elsewhere on the host, then by a published port.
CalledService FindCalled(const std::string& address, const ProjectView& own, const HostView& host) {
  const std::string name = address.substr(0, address.rfind(':'));
  std::vector<const ProjectView*> projects = {&own};
  for (const ProjectView& other : host.projects) projects.push_back(&other);
  for (const ProjectView* project : projects) {
    for (const ServiceView& service : project->services) {
      if (HasNetworkName(service, name)) return {project, &service};
    }
  }
  for (const ServiceView& service : own.services) {
    if (PublishesPort(service, address.substr(address.rfind(':') + 1))) return {&own, &service};
  }
  return {};
}

}  // namespace

DashboardsOwner OwnerOf(const ServiceView& service, const ProjectView& project,
                        const HostView& host, const std::vector<MemberSpec>& nodes) {
  const auto is_member = [&](const ProjectView& in, const ServiceView& one) {
    return std::ranges::any_of(nodes, [&](const MemberSpec& node) {
      return node.host == host.name && node.project == in.name && node.service == one.name;
    });
  };
  bool calls_other = false;
  if (service.container && service.container->dashboards) {
    for (const std::string& address : service.container->dashboards->hosts) {
      const CalledService called = FindCalled(address, project, host);
      if (called.service == nullptr) continue;
      if (is_member(*called.project, *called.service)) return DashboardsOwner::kThisCluster;
      calls_other = calls_other || RunsNode(*called.service);
    }
  }
  const auto is_ours = [&](const ServiceView& one) { return is_member(project, one); };
  if (calls_other || std::ranges::none_of(project.services, is_ours))
    return DashboardsOwner::kOtherCluster;
  const auto is_other_node = [&](const ServiceView& one) { return RunsNode(one) && !is_ours(one); };
  return std::ranges::any_of(project.services, is_other_node) ? DashboardsOwner::kUnknown
                                                              : DashboardsOwner::kThisCluster;
}

}  // namespace drover::rollout
