// Whether a cluster belongs to single-host mode, which lacks the commands of a fleet.
#ifndef DROVER_CONTROLLER_MODEL_LOCAL_HOST_H_
#define DROVER_CONTROLLER_MODEL_LOCAL_HOST_H_

#include <algorithm>

#include "common/base/local_state.h"
#include "controller/model/cluster_spec.h"

namespace drover::rollout {

inline bool IsOnLocalHost(const ClusterSpec& spec) {
  return std::ranges::count(spec.members, kLocalHost, &MemberSpec::host) ==
         std::ssize(spec.members);
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_LOCAL_HOST_H_
