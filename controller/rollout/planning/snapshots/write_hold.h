// How a cluster that a rollback has emptied holds clients' writes back until the snapshot is
// restored (docs/adr/2027-01-04-an-emptied-cluster-holds-writes-back.md).
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_WRITE_HOLD_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_WRITE_HOLD_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "controller/model/version.h"

namespace drover::rollout {

inline constexpr std::string_view kThrottleSettings = "cluster_manager.throttling.thresholds.";
inline constexpr char kCreateIndexThrottle[] =
    "cluster_manager.throttling.thresholds.create-index.value";
inline constexpr char kAutoCreateIndex[] = "action.auto_create_index";

inline bool CanThrottle(const std::string& version) {
  return ParseVersion(version) >= Version{2, 5, 0};
}

// These are transient, because the restore replaces all persistent settings.
inline bool IsWriteHoldSetting(const std::string& name) {
  return name.starts_with(kThrottleSettings) || name == kAutoCreateIndex;
}

inline std::string WriteHoldValue(const std::string& name) {
  return name == kAutoCreateIndex ? "false" : "0";
}

// A throttled request waits, and then gets a 503, which shippers retry. They drop the 404 of older
// versions.
inline std::map<std::string, std::optional<std::string>> WriteHold(const std::string& version) {
  if (!CanThrottle(version)) return {{kAutoCreateIndex, WriteHoldValue(kAutoCreateIndex)}};
  std::map<std::string, std::optional<std::string>> settings;
  for (const char* task : {"auto-create", "create-index", "create-data-stream"}) {
    const std::string name = std::string(kThrottleSettings) + task + ".value";
    settings[name] = WriteHoldValue(name);
  }
  return settings;
}

// It has what clients wrote before the hold, until that is written to the restored indexes.
inline std::string SavedWritesIndex(const std::string& snapshot) {
  return "drover-saved-writes-" + snapshot;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_WRITE_HOLD_H_
