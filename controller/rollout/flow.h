// The result of an engine function that may act. A function that only asks takes a const Engine.
#ifndef DROVER_CONTROLLER_ROLLOUT_FLOW_H_
#define DROVER_CONTROLLER_ROLLOUT_FLOW_H_

#include <cstdint>

namespace drover::rollout {

enum class [[nodiscard]] Flow : uint8_t{
    kProceed,  // the caller goes on
    kWait,     // the caller returns; another event will come
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_FLOW_H_
