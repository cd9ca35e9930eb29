// Whether a cluster belongs to single-host mode, which lacks the commands of a fleet.
#ifndef DROVER_CONTROLLER_MODEL_LOCAL_HOST_H_
#define DROVER_CONTROLLER_MODEL_LOCAL_HOST_H_

#include <algorithm>

#include "common/base/local_state.h"
#include "common/base/printed_commands.h"
#include "controller/model/cluster_spec.h"

namespace drover::rollout {

inline bool IsOnLocalHost(const ClusterSpec& spec) {
  return std::ranges::count(spec.members, kLocalHost, &MemberSpec::host) ==
         std::ssize(spec.members);
}

// In single-host mode, the next command asks for the password, and reads the certificate's files.
inline std::string HowToRenewAccess(const ClusterSpec& spec) {
  return IsOnLocalHost(spec)
             ? "correct auth and tls in the cluster file, or the files that it names"
             : "to renew Drover's access: " + printed::UpdateCluster(spec.name);
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_LOCAL_HOST_H_
