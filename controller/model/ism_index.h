#ifndef DROVER_CONTROLLER_MODEL_ISM_INDEX_H_
#define DROVER_CONTROLLER_MODEL_ISM_INDEX_H_

namespace drover::rollout {

inline constexpr char kIsmPlugin[] = "opensearch-index-management";
// Index State Management stores its policies here, and one job for each index that it manages.
inline constexpr char kIsmIndex[] = ".opendistro-ism-config";
// Security Analytics stores the log types of users here, and rewrites its own at each start.
inline constexpr char kLogTypesIndex[] = ".opensearch-sap-log-types-config";

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_ISM_INDEX_H_
