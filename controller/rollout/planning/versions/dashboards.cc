#include "controller/rollout/planning/versions/dashboards.h"

#include <algorithm>
#include <optional>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/versions/applications.h"
#include "controller/rollout/planning/versions/releases.h"

namespace drover::rollout {
namespace {

// A node boots, Dashboards notices that, and its agent asks it again.
constexpr Millis kRedAfterNodeStart = std::chrono::minutes(3);

struct RunningDashboards {
  MemberSpec place;
  const ServiceView* service = nullptr;  // it has a container
  bool is_companion = false;
};

// Null if the service has no container, or its host has not reported it.
const ServiceView* ServiceWithContainer(const World& world, const auto& place) {
  const ProjectView* project = world.Project(place.host, place.project);
  if (const HostView* host = world.Host(place.host); project == nullptr && host != nullptr)
    project = host->Project(place.project);
  const ServiceView* service = project == nullptr ? nullptr : project->Service(place.service);
  return service != nullptr && service->container ? service : nullptr;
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

std::string UpCommandOf(const ServiceView& service, const std::string& options = "") {
  return ShellCommand(service.compose) + " up -d --no-deps " + options + ShellWord(service.name);
}

// The tags of other images need not be versions of Dashboards.
bool IsOfficialDashboards(const std::string& image) {
  return ParseImage(image).repository.ends_with("opensearch-dashboards");
}

// Its image, with the version that it runs as the tag. Empty if that may be the version of `nodes`.
std::string ImageOfOtherVersion(const RunningDashboards& dashboards, const Version& nodes) {
  const ContainerView& container = *dashboards.service->container;
  std::string image = container.image;
  // A tag such as 2 or latest does not say which version it is.
  if (const auto& run = container.dashboards;
      run && !run->version.empty() && !ParseVersionTag(image))
    image = WithTag(image, run->version);
  const bool is_known = dashboards.is_companion ? IsDashboards(image) : IsOfficialDashboards(image);
  return is_known && OtherVersionInTag(image, nodes) ? image : "";
}

void AddMismatch(const ClusterSpec& spec, const World& world, const RunningDashboards& dashboards,
                 std::vector<DashboardsMismatch>* found) {
  const auto& [service, view, is_companion] = dashboards;
  const Version nodes = *LowestVersion(world.cluster);
  const std::string image = ImageOfOtherVersion(dashboards, nodes);
  const std::optional<Version> runs = OtherVersionInTag(image, nodes);
  if (!runs) return;
  DashboardsMismatch& mismatch = found->emplace_back();
  mismatch.only_patch = runs->major == nodes.major && runs->minor == nodes.minor;
  mismatch.text = service.service + "@" + service.host + " runs Dashboards " +
                  ParseImage(image).tag + ", but the nodes run " + nodes.ToString();
  mismatch.command = printed::Upgrade(spec.name);
  const bool is_newer = *runs > nodes;
  const std::string target = is_newer ? ParseImage(image).tag : nodes.ToString();
  if (!spec.external_files && (is_newer || is_companion)) {
    mismatch.upgradable = !is_newer;
    mismatch.command += " --to " + target.substr(0, target.find('-'));
  } else {
    mismatch.text += "; first give both the tag " + target + " in the Compose files";
    mismatch.command += " --from-files";
  }
  if (const auto named = ParseVersionTag(view->image);
      named && IsSameMinor(named->version, nodes) && view->image != view->container->image &&
      !view->compose.empty()) {
    mismatch.text.erase(std::min(mismatch.text.find(';'), mismatch.text.size()));
    mismatch.text += "; its Compose file already names " + ParseImage(view->image).tag;
    mismatch.command = UpCommandOf(*view);
  }
}

// In a project with the nodes of another cluster, Dashboards may belong to those.
bool IsUnlistedDashboards(const ClusterSpec& spec, const World& world, const Application& service,
                          const std::vector<Application>& all) {
  const ServiceView* view = ServiceWithContainer(world, service);
  if (view == nullptr) return false;
  const ContainerView& container = *view->container;
  const bool is_official = IsOfficialDashboards(service.image);
  // One that keeps running without a port is another program with a similar name.
  if (!is_official &&
      (!container.dashboards || (container.dashboards->status_code == 0 &&
                                 container.state == "running" && container.restart_count == 0)))
    return false;
  const auto in_project = [&service](const auto& other) {
    return other.host == service.host && other.project == service.project;
  };
  const auto is_same = [&](const CompanionSpec& other) {
    return in_project(other) && other.service == service.service;
  };
  const auto is_node = [&](const Application& other) {
    const ServiceView* seen = ServiceWithContainer(world, other);
    return in_project(other) && (ParseImage(other.image).repository.ends_with("opensearch") ||
                                 (!is_official && seen != nullptr && seen->container->run));
  };
  return std::ranges::none_of(spec.companions, is_same) && std::ranges::none_of(all, is_node);
}

std::vector<RunningDashboards> DashboardsOf(const ClusterSpec& spec, const World& world) {
  std::vector<RunningDashboards> found;
  const auto add = [&](const auto& place, bool is_companion) {
    const ServiceView* service = ServiceWithContainer(world, place);
    if (service != nullptr &&
        (service->container->dashboards || IsDashboards(service->container->image)))
      found.push_back({{place.host, place.project, place.service, ""}, service, is_companion});
  };
  for (const CompanionSpec& companion : spec.companions) add(companion, true);
  const std::vector<Application> others = ApplicationsOf(spec, world);
  for (const Application& other : others) {
    if (IsUnlistedDashboards(spec, world, other, others)) add(other, false);
  }
  return found;
}

}  // namespace

std::vector<DashboardsFault> FindDashboardsFaults(const ClusterSpec& spec, const World& world) {
  if (spec.service || world.cluster.nodes.empty()) return {};
  // Dashboards waits for the nodes.
  Time last_start{};
  for (const MemberSpec& node : spec.members) {
    if (const ServiceView* service = ServiceWithContainer(world, node))
      last_start = std::max(last_start, service->container->started_at);
  }
  std::vector<DashboardsFault> faults;
  for (const RunningDashboards& one : DashboardsOf(spec, world)) {
    const ContainerView& container = *one.service->container;
    const health::DashboardsRun run = container.dashboards.value_or(health::DashboardsRun());
    const health::NodeHealth health = health::JudgeDashboards(
        {FactsOf(container, world.at), run, world.at - std::max(last_start, container.started_at),
         spec.rules.join_timeout});
    std::vector<DashboardsMismatch> mismatch;
    AddMismatch(spec, world, one, &mismatch);
    const bool is_starting = health.state == health::State::kStarting;
    const bool is_explained = (is_starting || health.cause == health::Cause::kNotReady) &&
                              !mismatch.empty() && !mismatch.front().only_patch;
    const bool may_recover = run.red && health.cause == health::Cause::kNotReady &&
                             world.at - last_start < kRedAfterNodeStart;
    if ((!health.HasFault() && !is_starting) || is_explained || may_recover) continue;
    const MemberSpec& place = one.place;
    DashboardsFault fault{Place(place), place.service + "@" + place.host + " " + health.what,
                          health.root_cause, "After a fix, run on " + place.host + ":",
                          UpCommandOf(*one.service, "--force-recreate ")};
    if (one.service->compose.empty()) {
      fault.remedy =
          "After a fix in its Compose file, recreate it with Compose. After another fix, run on " +
          place.host + ":";
      fault.command = "docker restart " + ShellWord(container.name);
    }
    if (is_starting) {
      fault.summary = place.service + "@" + place.host + " is not ready yet";
      fault.is_starting = true;
    }
    if (run.migrating || fault.cause.empty()) {
      fault.remedy = "To read its log:";
      fault.command = printed::Log(place.host, place.project, place.service);
    }
    faults.push_back(std::move(fault));
  }
  return faults;
}

std::vector<Application> IncompatibleDashboards(const ClusterSpec& spec, const World& world,
                                                const Version& nodes) {
  std::vector<Application> found;
  for (const RunningDashboards& one : DashboardsOf(spec, world)) {
    const std::string image = ImageOfOtherVersion(one, nodes);
    if (const auto runs = OtherVersionInTag(image, nodes); runs && !IsSameMinor(*runs, nodes))
      found.push_back({one.place.host, one.place.project, one.place.service, image});
  }
  return found;
}

std::vector<DashboardsMismatch> FindDashboardsMismatches(const ClusterSpec& spec,
                                                         const World& world) {
  const std::vector<NodeView>& nodes = world.cluster.nodes;
  if (spec.service || !LowestVersion(world.cluster) ||
      std::ranges::count(nodes, nodes.front().version, &NodeView::version) != std::ssize(nodes))
    return {};
  std::vector<DashboardsMismatch> found;
  for (const RunningDashboards& one : DashboardsOf(spec, world))
    AddMismatch(spec, world, one, &found);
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
