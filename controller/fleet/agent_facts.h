// Facts that agents send as fields. An older agent lacks those, and this is the only place where
// the controller infers them from its words.
#ifndef DROVER_CONTROLLER_FLEET_AGENT_FACTS_H_
#define DROVER_CONTROLLER_FLEET_AGENT_FACTS_H_

#include <string>
#include "drover/agent/v1/host.pb.h"

namespace drover::fleet {

inline bool IsDeniedByPolicy(const agent::v1::Project& project) {
  if (project.has_denied_by_policy()) return project.denied_by_policy();
  return !project.denials().empty() &&
         project.denials(0).find("does not allow") != std::string::npos;
}

inline bool IsUnusedFile(const agent::v1::Difference& difference) {
  return difference.unused_file() || difference.now() == "not applied";
}

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_AGENT_FACTS_H_
