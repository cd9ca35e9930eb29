// The plain data of a node's health.
#ifndef DROVER_COMMON_HEALTH_NODE_RUN_H_
#define DROVER_COMMON_HEALTH_NODE_RUN_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace drover::health {

// Why a node is failed or impaired. The numbers are stored.
enum class Cause : uint8_t {
  kNone,
  kExited,
  kHangs,
  kRestartLoop,
  kCrashed,
  kOutOfMemory,
  kNotJoined,
  kUnreachable,
  kDiskFull,
  kChanged,
  kRejectsRequests,
  kHealthCheck,
  kNotReady  // of Dashboards
};

// See drover.agent.v1.NodeRun.
struct NodeRun {
  bool started = false, fatal_error = false;
  std::optional<std::set<int>> listening_ports = std::nullopt;
  std::optional<int> last_exit_code = std::nullopt;
  bool last_oom_killed = false;
  bool started_before = false;
  std::string root_cause = {};
  bool disk_full = false;
  std::string join_fault = {};
  bool operator==(const NodeRun&) const = default;
};

// See drover.agent.v1.DashboardsRun.
struct DashboardsRun {
  std::optional<int> status_code = std::nullopt;
  bool red = false;
  std::string message = {};
  bool migrating = false;
  std::string awaited_index = {};
  std::optional<int> last_exit_code = std::nullopt;
  bool files_edited = false;
  std::string version = {};
  std::vector<std::string> hosts = {};

  [[nodiscard]] bool IsReady() const { return status_code > 0 && status_code < 500 && !red; }
  bool operator==(const DashboardsRun&) const = default;
};

}  // namespace drover::health

#endif  // DROVER_COMMON_HEALTH_NODE_RUN_H_
