// A node without node.name is called after its container's ID, which means nothing to its owner.
#ifndef DROVER_CONTROLLER_MODEL_DISPLAY_NAME_H_
#define DROVER_CONTROLLER_MODEL_DISPLAY_NAME_H_

#include <algorithm>
#include <string>
#include "controller/model/cluster_spec.h"

namespace drover::rollout {

// The node's own name if it has one; otherwise its service, and its host if that is ambiguous.
inline std::string DisplayName(const ClusterSpec& spec, const std::string& name,
                               const std::string& host, const std::string& service) {
  const bool is_container_id =
      name.size() == 12 && name.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (!name.empty() && !is_container_id) return name;
  const bool is_unique = std::ranges::count(spec.members, service, &MemberSpec::service) == 1;
  return is_unique ? service : host + "/" + service;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_DISPLAY_NAME_H_
