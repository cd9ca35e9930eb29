// The one place that decides whether a node works. See docs/reference/health.md.
#ifndef DROVER_COMMON_HEALTH_NODE_VERDICT_H_
#define DROVER_COMMON_HEALTH_NODE_VERDICT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "common/base/time.h"
#include "common/health/node_run.h"

namespace drover::health {

enum class State : uint8_t { kUnknown, kStarting, kServing, kImpaired, kFailed, kStopped };

// A crash impairs a node for this long.
inline constexpr Millis kRecentCrash = std::chrono::hours(24);
// How long a node that has joined may be silent.
inline constexpr Millis kLongestSilence = std::chrono::seconds(30);

struct ContainerFacts {
  std::string state = {};  // the Engine's word; empty if the service has no container
  int exit_code = 0;
  int restarts = 0;  // by its restart policy; the Engine resets this at any other start
  bool oom_killed = false;
  bool health_check_fails = false;
  Millis age{};      // of the present run
  NodeRun run = {};  // empty unless the container looks like a node to its agent
  std::string health_output = {};
  bool closed = false;  // to clients, by a rollback
};

// No value: that could not be read, or was not checked.
struct Facts {
  std::optional<ContainerFacts> container = std::nullopt;
  std::optional<bool> in_cluster = std::nullopt;
  bool port_closed = false;         // it does not listen where its clients connect
  std::string endpoint_error = {};  // of an endpoint at which it answered before
  std::string rejection = {};       // why it rejects requests
  // Services that do not start until its Docker health check passes.
  std::vector<std::string> waiting_services = {};
  // What it has lost since before its stop; each follows its name.
  std::vector<std::string> changes = {};
  bool had_joined = false;  // with this container
  bool must_run = false;    // it was just started, so that any exit is a failure
  // For how long it has been out of the cluster or silent, and how long that may last.
  Millis waited{}, limit = Millis::max();
};

struct NodeHealth {
  State state = State::kUnknown;
  Cause cause = Cause::kNone;
  std::string what = {};  // follows the node's name: "has exited with code 1"
  std::string root_cause = {};
  bool needs_start = false;  // its process has ended, keeps ending or hangs

  [[nodiscard]] bool Serves() const {
    return state == State::kServing || state == State::kImpaired;
  }
  [[nodiscard]] bool HasFault() const { return cause != Cause::kNone; }
  // `what` with the root cause.
  [[nodiscard]] std::string Text() const;
};

NodeHealth JudgeNode(const Facts& facts);

// How long Dashboards may be red, or wait for another one's migration.
inline constexpr Millis kDashboardsGrace = std::chrono::seconds(30);

struct DashboardsFacts {
  ContainerFacts container;
  DashboardsRun run;
  // For how long it has had a cluster that serves, and how long it may take to become ready.
  Millis waited{}, limit{};
};

NodeHealth JudgeDashboards(DashboardsFacts facts);

// A node that has left may instead have been stopped by its owner, or have a change that the owner
// can accept. No container frees a disk.
inline bool IsFaultOfContainer(Cause cause) {
  return cause != Cause::kNone && cause != Cause::kNotJoined && cause != Cause::kChanged &&
         cause != Cause::kDiskFull && cause != Cause::kHealthCheck;
}

// In OpenSearch's default range.
inline bool IsHttpPort(int port) { return port >= 9200 && port < 9300; }

std::string Name(State state);  // "serving"
std::string Name(Cause cause);  // "restart_loop"; empty for kNone

}  // namespace drover::health

#endif  // DROVER_COMMON_HEALTH_NODE_VERDICT_H_
