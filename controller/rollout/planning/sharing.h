// One variable, anchor or base file can be the version of several services: an edit of it gives all
// of them another image, and each runs it once its container is made anew.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SHARING_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SHARING_H_

#include <map>
#include <string>
#include <vector>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Where a service is.
struct ServicePlace {
  std::string host, project, service;
  std::string Text() const { return host + "/" + project + "/" + service; }
};

// Who else gets another image by the edit that gives a service the one that it is to get.
struct Sharers {
  // Services that are to get that image as well, or have done their work with it.
  std::vector<std::string> along;
  // Services that are to keep their image → what they would get.
  std::map<std::string, std::string> strangers;
};
// A spare node or Dashboards without a container is in neither. Empty where the host was not asked,
// or cannot say.
Sharers SharersOf(const ClusterSpec& spec, const PlanRequest& request, const World& world,
                  const ServicePlace& place, const std::string& wanted);

// "/srv/shop/.env:1 (RELEASE)"
std::string EditedLine(const ImageEdit& edit);

bool IsDashboards(const std::string& image);

// `spec` with Dashboards that run and share their version with a member as companions, although the
// cluster file does not name them.
ClusterSpec WithSharingDashboards(const ClusterSpec& spec, const PlanRequest& request,
                                  const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SHARING_H_
