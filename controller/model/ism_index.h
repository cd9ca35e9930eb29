#ifndef DROVER_CONTROLLER_MODEL_ISM_INDEX_H_
#define DROVER_CONTROLLER_MODEL_ISM_INDEX_H_

namespace drover::rollout {

// Index State Management stores its policies here, and one job for each index that it manages.
inline constexpr char kIsmIndex[] = ".opendistro-ism-config";

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_ISM_INDEX_H_
