// Asks each Dashboards container for its status now and then.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_DASHBOARDS_RUNS_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_DASHBOARDS_RUNS_H_

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include "agent/docker/engine.h"
#include "common/base/time.h"
#include "common/health/node_run.h"

namespace drover::agent {

// Thread safe.
class DashboardsRuns {
 public:
  DashboardsRuns(Engine* engine, Clock* clock, std::string proc)
      : engine_(engine), clock_(clock), proc_(std::move(proc)) {}

  // Asks only a container that is new, or that has started or stopped since the last request.
  // With `fresh`, also one that was ready.
  health::DashboardsRun Read(const ContainerDetail& container, bool fresh);
  // Asks those that are due, and returns whether an answer has changed. Call it every second.
  bool Poll();

 private:
  struct Entry {
    Time started_at{};
    std::string state = {}, error = {};
    health::DashboardsRun run = {};
    Time due{};
  };

  bool IsRootless();
  health::DashboardsRun Ask(const ContainerDetail& container);
  health::DashboardsRun Refresh(const ContainerDetail& container);

  Engine* const engine_;
  Clock* const clock_;
  const std::string proc_;
  std::mutex mutex_;
  std::optional<bool> rootless_;
  std::map<std::string, Entry> entries_;  // by container ID
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_DASHBOARDS_RUNS_H_
