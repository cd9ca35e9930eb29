// The temporary node that `drover rehearse --keep` has left on a host.
#ifndef DROVER_CONTROLLER_MODEL_KEPT_REHEARSAL_H_
#define DROVER_CONTROLLER_MODEL_KEPT_REHEARSAL_H_

#include <string>

#include "common/base/time.h"

namespace drover::rollout {

struct KeptRehearsal {
  std::string id, project, service;
  Time created_at{};
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_KEPT_REHEARSAL_H_
