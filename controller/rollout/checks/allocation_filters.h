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

// A rollout excludes nodes by their IDs, behind a mark that matches no node.
inline constexpr char kExcludedNodes[] = "cluster.routing.allocation.exclude._id";
inline constexpr char kExclusionMark[] = "drover-rollout,";
inline bool IsRolloutExclusion(const std::string& name, const std::string& value) {
  return name == kExcludedNodes && value.starts_with(kExclusionMark);
}

// Whether the filters among `settings` let the node have copies.
bool FiltersAllow(const std::map<std::string, std::string>& settings, const std::string& prefix,
                  const NodeView& node);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_ALLOCATION_FILTERS_H_
