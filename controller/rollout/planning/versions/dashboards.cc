#include "controller/rollout/planning/versions/dashboards.h"

#include <algorithm>
#include <optional>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/versions/applications.h"
#include "controller/rollout/planning/versions/releases.h"

namespace drover::rollout {
namespace {

// Empty if the service has no container, or its host has not reported it.
std::string ContainerImageAt(const World& world, const auto& place) {
  const ProjectView* project = world.Project(place.host, place.project);
  if (const HostView* host = world.Host(place.host); project == nullptr && host != nullptr)
    project = host->Project(place.project);
  const ServiceView* service = project == nullptr ? nullptr : project->Service(place.service);
  return service == nullptr || !service->container ? "" : service->container->image;
}

// Nothing if the tag may stand for the version of the nodes, or is a vendor's.
std::optional<Version> OtherVersionInTag(const std::string& image, const Version& nodes) {
  if (const auto exact = ParseVersionTag(image)) {
    if (exact->version == nodes || !IsKnownMajor(exact->version)) return std::nullopt;
    return exact->version;
  }
  const std::optional<Version> major = ParseVersion(ParseImage(image).tag + ".0.0");
  return major && major->major != nodes.major ? major : std::nullopt;
}

// `service` is a companion or an application.
void AddMismatch(const ClusterSpec& spec, const World& world, const auto& service,
                 bool is_companion, std::vector<DashboardsMismatch>* found) {
  const Version nodes = *LowestVersion(world.cluster);
  const std::string image = ContainerImageAt(world, service);
  const std::optional<Version> runs = OtherVersionInTag(image, nodes);
  if (!runs || !IsDashboards(image)) return;
  DashboardsMismatch& mismatch = found->emplace_back();
  mismatch.only_patch = runs->major == nodes.major && runs->minor == nodes.minor;
  mismatch.text = service.service + "@" + service.host + " runs Dashboards " +
                  ParseImage(image).tag + ", but the nodes run " + nodes.ToString();
  mismatch.command = "drover upgrade " + spec.name;
  const bool is_newer = *runs > nodes;
  const std::string target = is_newer ? ParseImage(image).tag : nodes.ToString();
  if (!spec.external_files && (is_newer || is_companion)) {
    mismatch.upgradable = !is_newer;
    mismatch.command += " --to " + target.substr(0, target.find('-'));
  } else {
    mismatch.text += "; first give both the tag " + target + " in the Compose files";
    mismatch.command += " --from-files";
  }
}

// In a project with the nodes of another cluster, Dashboards may belong to those.
bool IsUnlistedDashboards(const ClusterSpec& spec, const Application& service,
                          const std::vector<Application>& all) {
  const auto in_project = [&service](const auto& other) {
    return other.host == service.host && other.project == service.project;
  };
  const auto is_same = [&](const CompanionSpec& other) {
    return in_project(other) && other.service == service.service;
  };
  const auto is_node = [&](const Application& other) {
    return in_project(other) && ParseImage(other.image).repository.ends_with("opensearch");
  };
  return ParseImage(service.image).repository.ends_with("opensearch-dashboards") &&
         std::ranges::none_of(spec.companions, is_same) && std::ranges::none_of(all, is_node);
}

}  // namespace

std::vector<DashboardsMismatch> FindDashboardsMismatches(const ClusterSpec& spec,
                                                         const World& world) {
  const std::vector<NodeView>& nodes = world.cluster.nodes;
  if (spec.service || !LowestVersion(world.cluster) ||
      std::ranges::count(nodes, nodes.front().version, &NodeView::version) != std::ssize(nodes))
    return {};
  std::vector<DashboardsMismatch> found;
  for (const CompanionSpec& companion : spec.companions)
    AddMismatch(spec, world, companion, true, &found);
  const std::vector<Application> others = ApplicationsOf(spec, world);
  for (const Application& other : others) {
    if (IsUnlistedDashboards(spec, other, others)) AddMismatch(spec, world, other, false, &found);
  }
  return found;
}

bool RunsNewerThan(const ServiceView& service, const std::string& version) {
  const auto tag = service.container ? ParseVersionTag(service.container->image) : std::nullopt;
  return tag && tag->version > ParseVersion(version);
}

PlanRequest ForCompanionsOnly(PlanRequest request) {
  request.companions_only = true;
  request.kind = Kind::kRestart;
  request.strategy = Strategy::kRolling;
  request.follow_path = false;
  request.image.clear();
  request.target_notes.push_back("the nodes already run " + request.to_version +
                                 ", and are not restarted");
  return request;
}

}  // namespace drover::rollout
