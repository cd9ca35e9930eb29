// The zones that a cluster spreads its copies over.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_ZONES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_ZONES_H_

#include <string>
#include <vector>

#include "controller/model/observation.h"

namespace drover::rollout {

// cluster.routing.allocation.awareness.attributes, of the cluster or else of its nodes' files; the
// first one makes the zones.
std::vector<std::string> AwarenessAttributes(const ClusterObservation& cluster);

// Names the values of an attribute whose copies are not made anew elsewhere while a value is away.
std::string ForcedValuesSetting(const std::string& attribute);
bool IsForced(const ClusterObservation& cluster, const std::string& attribute);

// The node's value of an attribute; empty where it has none.
std::string AttributeOf(const NodeView& node, const std::string& attribute);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_ZONES_H_
