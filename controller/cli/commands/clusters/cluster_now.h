// The present health of one cluster, for commands that only mention it. Failed calls are not
// errors.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_CLUSTER_NOW_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_CLUSTER_NOW_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/cli/session.h"

namespace drover::cli {

std::optional<v1::Cluster> FetchClusterNow(Session& session, const std::string& name);

// The items about its unhealthy nodes. `cluster` comes from FetchClusterNow, which refreshes them.
std::vector<v1::AttentionItem> FetchUnhealthyNodes(Session& session, const v1::Cluster& cluster);

// Prints those items to stderr.
void WarnOfUnhealthyNodes(Session& session, const std::string& name);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_CLUSTER_NOW_H_
