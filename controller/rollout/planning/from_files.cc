#include "controller/rollout/planning/from_files.h"

#include <algorithm>
#include <map>
#include <optional>

#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/services.h"
#include "controller/rollout/planning/sharing.h"

namespace drover::rollout {
namespace {

std::string RunningVersion(const ClusterObservation& cluster) {
  if (const auto lowest = LowestVersion(cluster)) return lowest->ToString();
  return cluster.nodes.empty() ? "" : cluster.nodes.front().version;  // the tag of a service
}

// Of several, P23 names the hosts that lag behind.
std::string NewestInFiles(const ClusterSpec& spec, const std::vector<Match>& matches) {
  std::string newest;
  for (const Match& match : matches) {
    if (match.service == nullptr) continue;
    const std::string version = VersionInTag(spec, match, match.service->image);
    if (newest.empty() || ParseVersion(newest) < ParseVersion(version)) newest = version;
  }
  return newest;
}

// A node that was not compared is not known to match, and P31 reports it.
bool MatchesItsFiles(const Match& match, const PlanRequest& request) {
  if (match.service == nullptr || match.node == nullptr || !match.service->container) return false;
  const ServiceView& service = *match.service;
  if (!service.image_variable.empty()) return false;
  const bool compared = service.comparison && service.comparison->gaps.empty();
  if (service.comparison && !service.comparison->edited_files.empty()) return false;
  return (compared || request.Waives("P31")) && !ImageDiffers(service) &&
         std::ranges::none_of(service.differences, NeedsNewContainer);
}

std::string DriftOf(const ServiceView& service) {
  if (TagHasMoved(service)) return service.image + " is a different image than the one that runs";
  const ImageReference named = ParseImage(service.image);
  const ImageReference runs = ParseImage(service.container->image);
  const bool by_tag = named.repository == runs.repository && named.tag != runs.tag &&
                      !named.tag.empty() && !runs.tag.empty();
  return "files name " + (by_tag ? named.tag : service.image) + ", " +
         (by_tag ? runs.tag : service.container->image) + " runs";
}

}  // namespace

bool NeedsNewContainer(const Difference& difference) {
  return difference.kind != DifferenceKind::kFile && !difference.unused_file;
}

bool TargetsImages(const PlanRequest& request) {
  return !request.adopt &&
         (request.from_files || (request.kind == Kind::kRestart && !request.image.empty()));
}

PlanRequest ResolveTarget(PlanRequest request, const ClusterSpec& spec, const World& world) {
  if (!TargetsImages(request)) return request;
  const std::vector<Match> matches = MatchMembers(spec, world);
  const std::string running = RunningVersion(world.cluster);
  const auto unseen = [](const Match& match) { return match.service == nullptr; };
  if (running.empty() || std::ranges::all_of(matches, unseen)) return request;
  if (request.to_version.empty() && request.kind == Kind::kUpgrade) {
    request.to_version = NewestInFiles(spec, matches);
  }
  if (request.to_version.empty() || request.kind == Kind::kRestart) request.to_version = running;
  const auto at_target = [&](const NodeView& node) { return node.version == request.to_version; };
  if (request.kind == Kind::kUpgrade && std::ranges::all_of(world.cluster.nodes, at_target)) {
    request.kind = Kind::kRestart;
    // A full-cluster restart would have had more downtime.
    request.accept_downtime = request.accept_downtime || request.strategy == Strategy::kFull;
    request.strategy = Strategy::kRolling;
  }
  return request;
}

bool SelectChanged(const ClusterSpec& spec, const World& world, PlanRequest* request) {
  if (!request->from_files || request->adopt) return true;
  // Nothing was observed, so P1 or P23 blocks.
  if (request->to_version.empty()) {
    request->kind = Kind::kRestart;
    request->strategy = Strategy::kRolling;
  }
  if (request->kind != Kind::kRestart) return true;
  bool images = false;
  std::vector<std::string> changed;
  for (const Match& match : MatchMembers(spec, world)) {
    if (!MatchesItsFiles(match, *request)) changed.push_back(match.Name());
    images = images || (match.service != nullptr && ImageDiffers(*match.service));
  }
  for (const CompanionSpec& one : WithSharingDashboards(spec, *request, world).companions) {
    const ServiceView* service = world.Service(one.host, one.project, one.service);
    images = images || service == nullptr || ImageDiffers(*service);
  }
  if (!images) request->to_version.clear();
  if (request->members.empty()) request->members = changed;
  return images || !changed.empty();
}

std::string VersionInTag(const ClusterSpec& spec, const Match& match, const std::string& image) {
  if (spec.service) return VersionIn(*spec.service, image);
  std::string tag = ParseImage(image).tag;
  if (!ParseVersion(tag)) return "";
  if (match.node == nullptr || !match.service->container) return tag;
  // A vendor's tag is the version of its own product.
  const ImageReference runs = ParseImage(match.service->container->image);
  const bool of_vendor = runs.repository == ParseImage(image).repository &&
                         ParseVersion(runs.tag) && runs.tag != match.node->version;
  return of_vendor ? "" : tag;
}

bool TagHasMoved(const ServiceView& service) {
  if (!service.container || service.container->image != service.image) return false;
  if (!service.image_id.empty()) return service.image_id != service.container->image_id;
  // A missing tag counts too: Compose would pull or build it.
  return std::ranges::count(service.differences, DifferenceKind::kImage, &Difference::kind) > 0;
}

bool ImageDiffers(const ServiceView& service) {
  return service.container && !service.image.empty() &&
         (service.container->image != service.image || TagHasMoved(service));
}

void PlanLocalImage(const ServiceView& service, PlannedMember* member) {
  member->to_image_id = service.image_id;
  // The size is unknown if the Engine no longer has the image; P47 reports that.
  member->retains_image =
      !service.image_id.empty() && TagHasMoved(service) && service.container->image_bytes > 0;
}

std::vector<std::string> DescribeDrift(const ClusterSpec& spec,
                                       const std::vector<HostView>& hosts) {
  std::map<std::string, std::vector<std::string>> places;  // by what differs
  const auto add = [&](const auto& one) {
    const auto host = std::ranges::find(hosts, one.host, &HostView::name);
    if (host == hosts.end() || !host->connected) return;
    const ProjectView* project = host->Project(one.project);
    const ServiceView* service = project == nullptr ? nullptr : project->Service(one.service);
    if (service == nullptr || !ImageDiffers(*service)) return;
    places[DriftOf(*service)].push_back(one.service + "@" + one.host);
  };
  std::ranges::for_each(spec.members, add);
  std::ranges::for_each(spec.companions, add);
  std::vector<std::string> lines;
  lines.reserve(places.size());
  for (const auto& [drift, names] : places) lines.push_back(drift + " (" + Join(names, 3) + ")");
  return lines;
}

}  // namespace drover::rollout
