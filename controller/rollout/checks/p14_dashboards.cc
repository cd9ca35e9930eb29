#include <optional>
#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/versions/dashboards.h"

namespace drover::rollout {
namespace {

constexpr char kVersionPlace[] = "{version}";

bool NamesDashboards(const std::string& image) {
  return ParseImage(image).repository.find("dashboards") != std::string::npos;
}

std::string PairProblem(const std::string& where, const std::string& tag, const Version& to) {
  const std::optional<Version> version = ParseVersion(tag);
  if (!version) return where + " has the tag " + tag + ", which is not a version";
  if (WorksWith(*version, to)) return "";
  return where + " is at " + version->ToString() + ", which does not work with " + to.ToString();
}

bool IsCompanion(const ClusterSpec& spec, const std::string& host, const std::string& project,
                 const std::string& service) {
  for (const CompanionSpec& companion : spec.companions) {
    if (companion.host == host && companion.project == project && companion.service == service) {
      return true;
    }
  }
  return false;
}

Finding RunP14(const CheckInput& in) {
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!to) return Block("the target is not a valid version", "specify a version such as 2.19.1");
  std::vector<std::string> wrong, unnamed;
  for (const CompanionSpec& companion : in.spec.companions) {
    if (!NamesDashboards(companion.image)) continue;
    if (in.request.from_files) continue;  // judged below, by its files
    if (companion.image.find(kVersionPlace) != std::string::npos) continue;
    // A vendor's tag is that of all his images: they were made for each other.
    const std::string tag = ParseImage(companion.image).tag;
    if (!in.request.image.empty() && tag == ParseImage(in.request.image).tag) continue;
    const std::string where = companion.host + "/" + companion.project + "/" + companion.service;
    const std::string problem = PairProblem(where, tag, *to);
    if (!problem.empty()) wrong.push_back(problem);
  }
  for (const auto& [place, project] : in.world.projects) {
    for (const ServiceView& service : project.services) {
      if (!NamesDashboards(service.image)) continue;
      if (!in.request.from_files && IsCompanion(in.spec, place.first, place.second, service.name))
        continue;
      const std::string where = place.first + "/" + place.second + "/" + service.name;
      const DashboardsOwner owner = OwnerOf(in.spec, in.world, place.first, place.second, service);
      if (owner == DashboardsOwner::kOtherCluster ||
          PairProblem(where, ParseImage(service.image).tag, *to).empty())
        continue;
      unnamed.push_back(owner == DashboardsOwner::kUnknown ? where + " (if it calls this cluster)"
                                                           : where);
    }
  }
  for (const auto& [one, is_affected] : FindIncompatibleDashboards(in.spec, in.world, *to)) {
    if (in.world.Project(one.host, one.project) == nullptr &&
        !IsCompanion(in.spec, one.host, one.project, one.service))
      unnamed.push_back(one.host + "/" + one.project + "/" + one.service);
  }
  if (!wrong.empty()) {
    return Block(Join(wrong), "write the image of the companion with {version} in its tag");
  }
  if (!unnamed.empty()) {
    return Warn(
        "these Dashboards services are incompatible with " + to->ToString() + ": " + Join(unnamed),
        in.request.from_files
            ? "change its image in the Compose files too"
            : "list it under companions in the cluster file, or upgrade it after the last node");
  }
  std::vector<Problem> faults;
  for (const DashboardsFault& fault : FindDashboardsFaults(in.spec, in.world)) {
    if (fault.is_starting) continue;
    faults.push_back({fault.Text(), "fix that first, unless the upgrade is the fix. To see how: " +
                                        printed::Repair(in.spec.name) + " --dry-run"});
  }
  if (!faults.empty()) return WarnOf(faults);
  return Pass("no Dashboards service is incompatible with " + to->ToString() +
              " after the upgrade");
}

}  // namespace

Check P14() {
  return {
      .id = "P14",
      .title = "Dashboards compatibility",
      .asks =
          "companions in the cluster file; the images of the other services in the nodes' projects",
      .needs_target = true,
      .relies_on = {.containers = true},
      .repeat = Repeat::kOnce,
      .run = &RunP14};
}

}  // namespace drover::rollout
