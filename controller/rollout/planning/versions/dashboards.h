// Dashboards services that run another version than the nodes, or do not serve.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_DASHBOARDS_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_DASHBOARDS_H_

#include <string>
#include <vector>

#include "controller/rollout/planning/plan.h"
#include "controller/rollout/planning/versions/applications.h"
#include "controller/rollout/planning/versions/dashboards_owner.h"

namespace drover::rollout {

struct DashboardsMismatch {
  std::string text;  // what differs, and what to do before `command`
  std::string command;
  bool upgradable = false;  // by an upgrade to the nodes' version
  // Dashboards works with such nodes, and some patch releases have no Dashboards image.
  bool only_patch = false;
};

// Of the companions and the cluster's other Dashboards, by the tags of their containers in `world`
// or else in the hosts' last reports. Empty unless all nodes run one version.
std::vector<DashboardsMismatch> FindDashboardsMismatches(const ClusterSpec& spec,
                                                         const World& world);

// As in dashboards_owner.h, for a service of that host and project.
DashboardsOwner OwnerOf(const ClusterSpec& spec, const World& world, const std::string& host,
                        const std::string& project, const ServiceView& service);

bool WorksWith(const Version& dashboards, const Version& nodes);

// Drover reads neither the Dockerfile nor the arguments.
inline std::string HowToRebuild(const std::string& version) {
  return "have the Dockerfile, or its build arguments and their variables in .env, name " + version;
}

struct IncompatibleDashboards {
  Application service;  // with the image in its Compose file
  std::string runs;     // "Dashboards 2.17.1, which does not work with 3.0.0"
  std::string remedy;
  bool is_companion = false;
  bool is_broken = false;  // for certain, if it stays as it is
  bool is_ours = false;    // otherwise it is not known which cluster it calls
};

// Of the same services, those that would not work, or might not, with nodes of that version.
std::vector<IncompatibleDashboards> FindIncompatibleDashboards(const ClusterSpec& spec,
                                                               const World& world,
                                                               const Version& nodes);

struct DashboardsFault {
  std::string place;  // HOST/PROJECT/SERVICE
  std::string summary, cause;
  std::string remedy, command;  // the first leads to the second
  bool is_starting = false;     // it may yet become ready
  std::string Text() const { return cause.empty() ? summary : summary + ": " + cause; }
};

// Of the same services, at `world.at`, for a cluster that answers.
std::vector<DashboardsFault> FindDashboardsFaults(const ClusterSpec& spec, const World& world);

// Whether the service's container has a tag of a later version than `version`.
bool RunsNewerThan(const ServiceView& service, const std::string& version);

// Turns a request for the version that the nodes run into one that upgrades only the companions.
PlanRequest ForCompanionsOnly(PlanRequest request);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_DASHBOARDS_H_
