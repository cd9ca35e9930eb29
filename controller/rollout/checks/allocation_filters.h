// Which nodes the allocation filters of a cluster and of an index leave (OpenSearch,
// DiscoveryNodeFilters and FilterAllocationDecider).
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_ALLOCATION_FILTERS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_ALLOCATION_FILTERS_H_

#include <map>
#include <string>

#include "controller/model/observation.h"

namespace drover::rollout {

// Whether `name` is a filter below `prefix` ("index.routing.allocation."). Those of the tiers are
// not: OpenSearch does not look at them.
bool IsFilter(const std::string& prefix, const std::string& name);

// Whether the filters among `settings` let the node have copies.
bool FiltersAllow(const std::map<std::string, std::string>& settings, const std::string& prefix,
                  const NodeView& node);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_ALLOCATION_FILTERS_H_
