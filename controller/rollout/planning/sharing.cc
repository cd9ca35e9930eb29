#include "controller/rollout/planning/sharing.h"

#include <algorithm>

#include "common/base/words.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

template <typename Spec>
const Spec* Find(const std::vector<Spec>& specs, const ServicePlace& place) {
  const auto it = std::find_if(specs.begin(), specs.end(), [&](const Spec& spec) {
    return spec.host == place.host && spec.project == place.project &&
           spec.service == place.service;
  });
  return it == specs.end() ? nullptr : &*it;
}

// What the rollout gives the service; empty: nothing.
std::string ImageFor(const ClusterSpec& spec, const PlanRequest& request, const World& world,
                     const ServicePlace& place) {
  if (const CompanionSpec* companion = Find(spec.companions, place)) {
    return request.MovesCompanions() ? WantedImage(request, *companion, nullptr) : "";
  }
  const ServiceView* service = world.Service(place.host, place.project, place.service);
  const bool member = Find(spec.members, place) != nullptr;
  return member && service != nullptr ? WantedImage(request, service->image) : "";
}

// A job that has run to its end with a member's image, as one that makes certificates: whether and
// with which version it runs again is its owner's affair.
bool HasDoneItsWork(const ServiceView& service, const std::string& image) {
  return service.container && service.container->state == "exited" &&
         service.container->exit_code == 0 &&
         ParseImage(service.image).repository == ParseImage(image).repository;
}

// Its file names the target already, as that of the member does: the edit was made by hand, or by
// an upgrade that ended half way.
bool IsLeftBehind(const PlanRequest& request, const ServiceView& member,
                  const ServiceView& service) {
  if (request.from_files) return ImageDiffers(service);
  return (request.adopt || FileIsAhead(request, member)) && service.container &&
         service.container->image != service.image &&
         ParseImage(service.image).tag == request.to_version;
}

void AddDashboards(const ServicePlace& place, const std::string& image, const World& world,
                   ClusterSpec* spec) {
  const ServiceView* service = world.Service(place.host, place.project, place.service);
  if (service == nullptr || !service->container || !IsDashboards(service->image)) return;
  if (Find(spec->companions, place) != nullptr || Find(spec->members, place) != nullptr) return;
  if (OwnerOf(*spec, world, place.host, place.project, *service) == DashboardsOwner::kOtherCluster)
    return;
  spec->companions.push_back({place.host, place.project, place.service, image});
}

}  // namespace

Sharers SharersOf(const ClusterSpec& spec, const PlanRequest& request, const World& world,
                  const ServicePlace& place, const std::string& wanted) {
  Sharers sharers;
  const ProjectView* project = world.Project(place.host, place.project);
  const ImageEdit* edit = project == nullptr ? nullptr : project->Edit(place.service, wanted);
  if (edit == nullptr) return sharers;
  for (const auto& [name, image] : edit->others) {
    const ServicePlace other{place.host, place.project, name};
    const ServiceView* service = project->Service(name);
    const bool runs = service != nullptr && service->container;
    const bool done = runs && HasDoneItsWork(*service, wanted);
    if (done || ImageFor(spec, request, world, other) == image) {
      sharers.along.push_back(name);
    } else if (runs ? service->container->image != image
                    : image != wanted && !IsDashboards(image)) {
      sharers.strangers[name] = image;
    }
  }
  return sharers;
}

std::string EditedLine(const ImageEdit& edit) {
  return edit.path + (edit.line == 0 ? "" : ":" + std::to_string(edit.line)) +
         (edit.variables.empty() ? "" : " (" + drover::Joined(edit.variables, ", ") + ")");
}

// A vendor's build is not meant: its tags are not the versions of OpenSearch.
bool IsDashboards(const std::string& image) {
  const std::string repository = ParseImage(image).repository;
  const std::string name = repository.substr(repository.rfind('/') + 1);
  return name.ends_with("dashboards");
}

ClusterSpec WithSharingDashboards(const ClusterSpec& spec, const PlanRequest& request,
                                  const World& world) {
  ClusterSpec whole = spec;
  if (spec.service || !request.MovesCompanions()) return whole;
  for (const MemberSpec& member : spec.members) {
    const ProjectView* project = world.Project(member.host, member.project);
    const ServiceView* service = project == nullptr ? nullptr : project->Service(member.service);
    if (service == nullptr) continue;
    const ImageEdit* edit = project->Edit(member.service, WantedImage(request, service->image));
    for (const auto& [name, image] :
         edit == nullptr ? std::map<std::string, std::string>() : edit->others) {
      AddDashboards({member.host, member.project, name}, image, world, &whole);
    }
    for (const ServiceView& other : project->services) {
      if (!IsLeftBehind(request, *service, other)) continue;
      AddDashboards({member.host, member.project, other.name}, other.image, world, &whole);
    }
  }
  return whole;
}

}  // namespace drover::rollout
