// How each node's present start has gone, and how its last run ended.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_NODE_RUNS_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_NODE_RUNS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "agent/compose/inspection/dashboards_runs.h"
#include "agent/docker/engine.h"
#include "common/health/node_run.h"

namespace drover::agent {

// A generous guess, by the container's image, variables and mounts.
bool LooksLikeNode(const ContainerDetail& container);

// The free space for an unprivileged user; 0 if there is no free inode.
std::optional<uint64_t> UsableBytes(const std::string& directory);

struct LastExit {
  std::optional<int> code = std::nullopt;
  bool oom_killed = false;
  Time started_at{};  // of the run that ended; the epoch if it is not known
};
// Of a container that does not run, or that its restart policy has started again.
LastExit ReadLastExit(Engine* engine, const ContainerDetail& container);

// Caches the facts of each container's latest run. See docs/internals/containers.md. Thread safe.
class NodeRuns {
 public:
  struct Parts {
    Engine* engine = nullptr;
    Clock* clock = nullptr;
    std::string proc;
  };

  explicit NodeRuns(Parts parts)
      : parts_(std::move(parts)), dashboards_(parts_.engine, parts_.clock, parts_.proc) {}

  // With `fresh`, a node that is still starting is read again even if that is not due.
  health::NodeRun Read(const ContainerDetail& container, bool fresh);
  // Reads the starting nodes that are due, and returns whether a run has changed since the last
  // call. Call it every second.
  bool Poll();
  DashboardsRuns& dashboards() { return dashboards_; }

 private:
  struct Entry {
    // These four identify the run and its state.
    Time started_at{}, finished_at{};
    bool has_process = false;
    std::string error = {};

    health::NodeRun run = {};
    Time exited_run_start{};
    std::string exit_cause = {};
    bool exit_is_read = false;
    bool awaits_join = true;  // its log may yet say why it does not join
    Time read_at{};
    uint64_t used = 0;  // uses_ at its last use

    bool IsOf(const ContainerDetail& container) const;
    bool IsComplete() const;
    bool IsDue(Time now) const;
  };

  health::NodeRun Update(const ContainerDetail& container, bool fresh);
  Entry NewEntry(const ContainerDetail& container, const Entry& before) const;
  void Refresh(const ContainerDetail& container, bool fresh, Entry* entry);
  Status ReadStart(const ContainerDetail& container, SteadyTime deadline, Entry* entry) const;
  Status ReadExit(const ContainerDetail& container, SteadyTime deadline, Entry* entry) const;

  const Parts parts_;
  DashboardsRuns dashboards_;
  std::atomic<bool> changed_ = false;
  std::atomic<SteadyTime> logs_paused_until_ = SteadyTime();
  std::mutex mutex_;
  std::map<std::string, Entry> entries_;  // by container ID
  uint64_t uses_ = 0;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_NODE_RUNS_H_
