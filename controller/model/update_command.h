// The command that updates the password, the admin certificate and the nodes of a cluster.
#ifndef DROVER_CONTROLLER_MODEL_UPDATE_COMMAND_H_
#define DROVER_CONTROLLER_MODEL_UPDATE_COMMAND_H_

#include <algorithm>
#include <string>
#include "common/base/local_state.h"
#include "controller/model/cluster_spec.h"

namespace drover::rollout {

// Single-host mode has no such command.
inline bool IsOnLocalHost(const ClusterSpec& spec) {
  return std::ranges::count(spec.members, kLocalHost, &MemberSpec::host) ==
         std::ssize(spec.members);
}

inline std::string UpdateClusterCommand(const std::string& cluster) {
  return "drover host add --cluster " + cluster;
}

// For a host whose agent is not connected.
inline std::string HowToRetire(const std::string& cluster, const std::string& host) {
  return "run drover host revoke " + host + ", and then remove its nodes with " +
         UpdateClusterCommand(cluster);
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_UPDATE_COMMAND_H_
