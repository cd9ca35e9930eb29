#include "controller/rollout/planning/versions/dashboards.h"

#include <algorithm>
#include <optional>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/health/dependencies.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/versions/applications.h"
#include "controller/rollout/planning/versions/releases.h"

namespace drover::rollout {
namespace {

// A node boots, Dashboards notices that, and its agent asks it again.
constexpr Millis kRedAfterNodeStart = std::chrono::minutes(3);

struct FoundDashboards {
  MemberSpec place;
  const ServiceView* service = nullptr;
  bool is_companion = false;
  bool is_ours = true;  // otherwise it is not known which cluster it calls
};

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
  return UpCommand(service, "--no-deps " + options);
}

// The tags of other images need not be versions of Dashboards.
bool IsOfficialDashboards(const std::string& image) {
  return ParseImage(image).repository.ends_with("opensearch-dashboards");
}

// Its image, with its version as the tag. Empty if that version is unknown.
std::string VersionedImage(const FoundDashboards& dashboards) {
  const std::optional<ContainerView>& container = dashboards.service->container;
  const std::string& image = container ? container->image : dashboards.service->image;
  const bool has_true_tag =
      dashboards.is_companion ? IsDashboards(image) : IsOfficialDashboards(image);
  if (has_true_tag && ParseVersionTag(image)) return image;
  // A tag such as 2 or latest does not say which version it is.
  if (container && container->dashboards && !container->dashboards->version.empty() &&
      (has_true_tag || ParseImage(image).repository.ends_with("dashboards")))
    return WithTag(image, container->dashboards->version);
  return has_true_tag && ParseVersion(ParseImage(image).tag + ".0.0") ? image : "";
}

void AddMismatch(const ClusterSpec& spec, const World& world, const FoundDashboards& dashboards,
                 std::vector<DashboardsMismatch>* found) {
  const auto& [service, view, is_companion, is_ours] = dashboards;
  if (!is_ours || !view->container) return;
  const Version nodes = *LowestVersion(world.cluster);
  const std::string image = VersionedImage(dashboards);
  const std::optional<Version> runs = OtherVersionInTag(image, nodes);
  if (!runs) return;
  DashboardsMismatch& mismatch = found->emplace_back();
  mismatch.only_patch = runs->major == nodes.major && runs->minor == nodes.minor;
  mismatch.text = service.service + "@" + service.host + " runs Dashboards " +
                  ParseImage(image).tag + ", but the nodes run " + nodes.ToString();
  mismatch.command = printed::Upgrade(spec.name);
  const bool is_newer = *runs > nodes;
  const std::string target = is_newer ? ParseImage(image).tag : nodes.ToString();
  if (view->built && !UpCommandOf(*view).empty()) {
    mismatch.text += "; first " + HowToRebuild(nodes.ToString());
    mismatch.command = UpCommandOf(*view, "--build ");
  } else if (!spec.external_files && (is_newer || is_companion)) {
    mismatch.upgradable = !is_newer;
    mismatch.command += " --to " + target.substr(0, target.find('-'));
  } else {
    mismatch.text += "; first give both the tag " + target + " in the Compose files";
    mismatch.command += " --from-files";
  }
  if (const auto named = ParseVersionTag(view->image);
      named && IsSameMinor(named->version, nodes) && view->image != view->container->image &&
      !UpCommandOf(*view).empty()) {
    mismatch.text.erase(std::min(mismatch.text.find(';'), mismatch.text.size()));
    mismatch.text += "; its Compose file already names " + ParseImage(view->image).tag;
    mismatch.command = UpCommandOf(*view);
  }
}

// One that keeps running without a port is another program with a similar name.
bool RunsDashboards(const ServiceView& service, bool is_companion) {
  if (!service.container) return IsOfficialDashboards(service.image);
  const ContainerView& container = *service.container;
  if (!container.dashboards && !IsDashboards(container.image)) return false;
  return is_companion || service.built || IsOfficialDashboards(container.image) ||
         IsOfficialDashboards(service.image) ||
         (container.dashboards && (container.dashboards->status_code != 0 ||
                                   container.state != "running" || container.restart_count > 0));
}

// The companions, and those on the nodes' hosts that belong to the cluster, or may.
std::vector<FoundDashboards> DashboardsOf(const ClusterSpec& spec, const World& world) {
  std::vector<FoundDashboards> found;
  std::set<std::string> places;
  for (const MemberSpec& node : spec.members) places.insert(Place(node));
  const auto add = [&](const MemberSpec& place, bool is_companion) {
    const ServiceView* service = world.KnownService(place);
    if (service == nullptr || !RunsDashboards(*service, is_companion) ||
        !places.insert(Place(place)).second)
      return;
    const DashboardsOwner owner = is_companion
                                      ? DashboardsOwner::kThisCluster
                                      : OwnerOf(spec, world, place.host, place.project, *service);
    if (owner != DashboardsOwner::kOtherCluster)
      found.push_back({place, service, is_companion, owner == DashboardsOwner::kThisCluster});
  };
  for (const CompanionSpec& one : spec.companions)
    add({one.host, one.project, one.service, ""}, true);
  for (const Application& one : ApplicationsOf(spec, world))
    add({one.host, one.project, one.service, ""}, false);
  std::set<std::string> hosts;
  for (const MemberSpec& node : spec.members) {
    const HostView* host = world.Host(node.host);
    if (host == nullptr || !hosts.insert(node.host).second) continue;
    for (const ProjectView& project : host->projects) {
      for (const ServiceView& service : project.services)
        add({node.host, project.name, service.name, ""}, false);
    }
  }
  return found;
}

}  // namespace

std::vector<DashboardsFault> FindDashboardsFaults(const ClusterSpec& spec, const World& world) {
  if (spec.service || world.cluster.nodes.empty()) return {};
  // Dashboards waits for the nodes.
  Time last_start{};
  for (const MemberSpec& node : spec.members) {
    if (const ServiceView* service = world.KnownService(node);
        service != nullptr && service->container)
      last_start = std::max(last_start, service->container->started_at);
  }
  std::vector<DashboardsFault> faults;
  for (const FoundDashboards& one : DashboardsOf(spec, world)) {
    if (!one.service->container) continue;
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
    if (fault.command.empty()) {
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

DashboardsOwner OwnerOf(const ClusterSpec& spec, const World& world, const std::string& host,
                        const std::string& project, const ServiceView& service) {
  HostView unreported;
  unreported.name = host;
  const HostView& on = world.Host(host) == nullptr ? unreported : *world.Host(host);
  const ProjectView* in = world.KnownProject(host, project);
  return in == nullptr ? DashboardsOwner::kUnknown : OwnerOf(service, *in, on, spec.members);
}

// OpenSearch-Dashboards: src/core/server/opensearch/version_check.
bool WorksWith(const Version& dashboards, const Version& nodes) {
  return dashboards.major == nodes.major && dashboards.minor <= nodes.minor;
}

std::vector<IncompatibleDashboards> FindIncompatibleDashboards(const ClusterSpec& spec,
                                                               const World& world,
                                                               const Version& nodes) {
  std::vector<IncompatibleDashboards> found;
  for (const FoundDashboards& one : DashboardsOf(spec, world)) {
    const std::string image = VersionedImage(one);
    const auto runs = OtherVersionInTag(image, nodes);
    const ServiceView& service = *one.service;
    // A vendor's other products have their own rules.
    const bool is_unknown = image.empty() && !one.is_companion &&
                            ParseImage(service.image).repository.ends_with("dashboards");
    if (runs ? WorksWith(*runs, nodes) : !is_unknown) continue;
    const auto run = service.container ? service.container->dashboards : std::nullopt;
    const bool fails = run && run->status_code && !run->IsReady();
    const std::string up = UpCommandOf(service, "--build "), version = nodes.ToString();
    found.push_back(
        {{one.place.host, one.place.project, one.place.service, service.image},
         runs ? "Dashboards " + ParseImage(image).tag + ", which does not work with " + version
              : "an unknown version of Dashboards, which may not work with " + version,
         service.built
             ? HowToRebuild(version) + ", and rebuild it" + (up.empty() ? "" : ": " + up)
             : "give it the image of Dashboards " + version + ", and recreate it with Compose",
         one.is_companion,
         runs && service.container && (one.is_ours || fails),
         one.is_ours});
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
  for (const FoundDashboards& one : DashboardsOf(spec, world))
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
