#include <optional>
#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "controller/model/local_host.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/versions/releases.h"

namespace drover::rollout {
namespace {

constexpr char kVersionPlace[] = "{version}";

std::string PairProblem(const std::string& where, const std::string& tag, const Version& to) {
  const std::optional<Version> version = ParseVersion(tag);
  if (!version) return where + " has the tag " + tag + ", which is not a version";
  if (WorksWith(*version, to)) return "";
  return where + " is at " + version->ToString() + ", which does not work with " + to.ToString();
}

Finding RunP14(const CheckInput& in) {
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!to) return Block("the target is not a valid version", "specify a version such as 2.19.1");
  std::vector<std::string> wrong;
  for (const CompanionSpec& companion : in.spec.companions) {
    if (!ParseImage(companion.image).repository.contains("dashboards")) continue;
    if (in.request.from_files) continue;  // judged below, by its files
    if (companion.image.find(kVersionPlace) != std::string::npos) continue;
    // A vendor's tag is that of all his images: they were made for each other.
    const std::string tag = ParseImage(companion.image).tag;
    if (!in.request.image.empty() && tag == ParseImage(in.request.image).tag) continue;
    const std::string where = companion.host + "/" + companion.project + "/" + companion.service;
    const std::string problem = PairProblem(where, tag, *to);
    if (!problem.empty()) wrong.push_back(problem);
  }
  if (!wrong.empty()) {
    return Block(Join(wrong), "write the image of the companion with {version} in its tag");
  }
  std::vector<Problem> left;
  for (const IncompatibleDashboards& one : FindIncompatibleDashboards(in.spec, in.world, *to)) {
    const auto& [host, project, service, image] = one.service;
    const std::string where = host + "/" + project + "/" + service;
    const bool follows_files = in.request.from_files && ParseVersionTag(image) &&
                               (one.is_companion || in.world.Project(host, project) != nullptr);
    if (follows_files ? WorksWith(ParseVersionTag(image)->version, *to)
                      : one.is_companion && !in.request.from_files)
      continue;
    left.push_back({where + (one.is_ours ? "" : " (if it calls this cluster)") + " has " + one.runs,
                    follows_files ? "change its image in the Compose files too"
                    : IsOnLocalHost(in.spec) || in.request.from_files
                        ? "after the upgrade, " + one.remedy
                        : "list it under companions in the cluster file, or after the upgrade, " +
                              one.remedy});
  }
  if (!left.empty()) return WarnOf(left);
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
