// Cluster files proposed from what runs on the hosts and what the clusters say. Pure.
#ifndef DROVER_CONTROLLER_JOBS_DISCOVERY_DISCOVER_H_
#define DROVER_CONTROLLER_JOBS_DISCOVERY_DISCOVER_H_

#include <string>
#include <vector>

#include "controller/jobs/discovery/cluster_survey.h"
#include "controller/jobs/discovery/found_nodes.h"
#include "controller/model/cluster_spec.h"

namespace drover::jobs {

struct Proposal {
  rollout::ClusterSpec spec;
  std::vector<std::string> notes;  // what could not be found out and has to be filled in
  std::string access_error = {};   // why the cluster did not list its nodes; empty if it did
  rollout::AccessFault access_fault = rollout::AccessFault::kOther;
  std::vector<std::string> absent_nodes = {};  // that run in none of the members
  std::vector<std::string> absent_addresses = {};
};

struct Proposals {
  std::vector<Proposal> clusters;     // by name, each its own
  std::vector<std::string> left_out;  // with the cause, a sentence each
};

// Variables that discovery reads; none of them holds a secret.
std::vector<std::string> DiscoveryEnvironment();

// If a cluster is named `focus`, left_out has only what can concern it.
Proposals Propose(const FleetSearch& search, const FoundNodes& found, const Survey& survey,
                  const std::string& focus = "");

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_DISCOVERY_DISCOVER_H_
