// Which cluster a Dashboards belongs to: the one that it calls.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_DASHBOARDS_OWNER_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_DASHBOARDS_OWNER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "controller/model/cluster_spec.h"
#include "controller/model/operation.h"

namespace drover::rollout {

enum class DashboardsOwner : uint8_t { kThisCluster, kOtherCluster, kUnknown };

// `service` is in `project`, on `host`. If its addresses do not tell, it belongs to the only
// cluster of its project.
DashboardsOwner OwnerOf(const ServiceView& service, const ProjectView& project,
                        const HostView& host, const std::vector<MemberSpec>& nodes);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_DASHBOARDS_OWNER_H_
