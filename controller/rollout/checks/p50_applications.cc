#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/config_mounts.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/versions/applications.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

// What the application runs after the rollout.
std::string ImageAfter(const CheckInput& in, const Application& application) {
  for (const CompanionSpec& companion : in.spec.companions) {
    if (in.request.MovesCompanions() && companion.host == application.host &&
        companion.project == application.project && companion.service == application.service) {
      return WantedImage(in.request, companion,
                         in.world.Service(companion.host, companion.project, companion.service));
    }
  }
  return application.image;
}

std::vector<Problem> FollowersOf(const CheckInput& in,
                                 const std::vector<Application>& applications) {
  const auto node =
      std::ranges::find_if(in.matches, [](const Match& m) { return m.service != nullptr; });
  if (node == in.matches.end()) return {};
  return MustFollow(applications, WantedImage(in.request, node->service->image));
}

Finding RunP50(const CheckInput& in) {
  const std::string& last = in.request.final_version;
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(last.empty() ? in.request.to_version : last);
  if (!from || !to) return NotChecked("the nodes' version cannot be read (GET _nodes)", "");
  std::vector<Application> applications = ApplicationsOf(in.spec, in.world);
  std::vector<Problem> limits, warnings;
  std::vector<std::string> unchecked;
  for (Application& application : applications) {
    application.image = ImageAfter(in, application);
    const ApplicationLimit limit = LimitOf(application, *from, *to);
    if (!limit.doubt.empty()) {
      warnings.push_back({application.service + ": " + limit.doubt + " (" + limit.source +
                              "), and " + application.image + " does not say which release it is",
                          "check which release it runs, and give its image that exact tag"});
    }
    if (!limit.text.empty()) {
      limits.push_back({application.service + ": " + limit.text + " (" + limit.source + ")",
                        "use --to latest for the newest supported release; if the product's "
                        "manual now allows " +
                            to->ToString() + ", waive P50"});
    } else if (!IsDashboards(application.image) &&
               std::ranges::count(unchecked, application.service) == 0) {
      unchecked.push_back(application.service);
    }
  }
  for (const Match& match : in.matches) {
    if (match.service != nullptr &&
        NeedsNewInstallation(PresentImage(in.request, *match.service),
                             WantedImage(in.request, match.service->image))) {
      limits.push_back({"Wazuh 4 cannot be upgraded to 5 (wazuh/wazuh-indexer#1545)",
                        "stay on 4.x, or set up Wazuh 5 as a new installation"});
      break;
    }
    if (Problem mounts = IgnoredConfigMounts(in, match); !mounts.empty())
      limits.push_back(std::move(mounts));
  }
  // An upgrade that has begun must be able to finish.
  if (!limits.empty()) return in.request.adopt ? WarnOf(limits) : BlockOf(limits);
  for (Problem& follower : FollowersOf(in, applications)) warnings.push_back(std::move(follower));
  if (to->major <= from->major)
    return warnings.empty() ? Pass("no known limit of an application is crossed")
                            : WarnOf(warnings);
  constexpr size_t kMostServices = 20;
  const std::string unknown =
      "support for " + std::to_string(to->major) + ".x is unknown for " +
      (unchecked.empty()
           ? "the cluster's clients"
           : Join(unchecked, kMostServices) + ", and for clients outside the nodes' projects");
  const std::string remedy = "look it up in the manuals of those that use OpenSearch";
  if (warnings.empty()) return NotChecked(unknown, remedy);
  warnings.push_back({unknown, remedy});
  return WarnOf(warnings);
}

}  // namespace

Check P50() {
  return {
      .id = "P50",
      .title = "Application support",
      .asks = "the images of the other services in the nodes' projects, against a table of limits",
      .needs_target = true,
      // A vendor's new image may contain the running version.
      .of_pull = true,
      .relies_on = {.containers = true},
      .repeat = Repeat::kOnce,
      .run = &RunP50};
}

}  // namespace drover::rollout
