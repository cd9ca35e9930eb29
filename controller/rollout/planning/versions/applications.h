// Products that use or contain OpenSearch, and the versions that their manuals allow
// (P50 in docs/checks/README.md has the table for a person).
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_APPLICATIONS_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_APPLICATIONS_H_

#include <string>
#include <vector>

#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// A service in a node's project, other than the nodes.
struct Application {
  std::string host, project, service;
  std::string image;  // of its container, or in the files if it has none
};

// From the projects in `world`, or else from the hosts' last reports.
std::vector<Application> ApplicationsOf(const ClusterSpec& spec, const World& world);

struct ApplicationLimit {
  std::string text;  // "Graylog 6.3 does not support 3.x"; empty: no known limit is crossed
  std::string source = {};
  std::string doubt =
      {};  // instead of `text`: a limit of only some releases that a floating tag may be
};
// A limit that the cluster has passed already does not count.
ApplicationLimit LimitOf(const Application& application, const Version& from, const Version& to);

// Whether its vendor requires the tag of `node_image` for it, as for Wazuh's manager and dashboard.
bool SharesTagWith(const Application& application, const std::string& node_image);
// Those of them that have another tag.
std::vector<Problem> MustFollow(const std::vector<Application>& applications,
                                const std::string& node_image);

// Whether a node would go from Wazuh 4 to 5.
bool NeedsNewInstallation(const std::string& from_image, const std::string& to_image);

// Why Drover cannot upgrade a node with this image, and what to do; empty if it can.
std::string WhyUnsupported(const std::string& node_image);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_APPLICATIONS_H_
