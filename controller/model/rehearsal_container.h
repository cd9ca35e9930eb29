// The name that an agent gives the container of a rehearsal.
#ifndef DROVER_CONTROLLER_MODEL_REHEARSAL_CONTAINER_H_
#define DROVER_CONTROLLER_MODEL_REHEARSAL_CONTAINER_H_

#include <string>

namespace drover::rollout {

inline std::string RehearsalContainer(const std::string& id) { return "drover-rehearsal-" + id; }

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_REHEARSAL_CONTAINER_H_
