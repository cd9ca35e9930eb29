// What a rollback of release 0.1.0 may have left in its emptied cluster: settings that hold writes
// back, and an index with the writes from before those.

#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_WRITE_HOLD_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_WRITE_HOLD_H_

#include <string>
#include <string_view>

namespace drover::rollout {

inline constexpr std::string_view kThrottleSettings = "cluster_manager.throttling.thresholds.";
inline constexpr char kAutoCreateIndex[] = "action.auto_create_index";

// These are transient, because the restore replaces all persistent settings.
inline bool IsWriteHoldSetting(const std::string& name) {
  return name.starts_with(kThrottleSettings) || name == kAutoCreateIndex;
}

inline std::string WriteHoldValue(const std::string& name) {
  return name == kAutoCreateIndex ? "false" : "0";
}

inline std::string SavedWritesIndex(const std::string& snapshot) {
  return "drover-saved-writes-" + snapshot;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_WRITE_HOLD_H_
