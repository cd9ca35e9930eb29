// One cluster under two names: nothing that either does would be known to the other.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SAME_MEMBERS_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SAME_MEMBERS_H_

#include <string>

#include "controller/model/cluster_spec.h"

namespace drover::rollout {

// HOST/PROJECT/SERVICE of a member that both files name; empty where there is none.
std::string MemberOfBoth(const ClusterSpec& a, const ClusterSpec& b);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SAME_MEMBERS_H_
