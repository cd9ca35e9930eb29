#include "agent/compose/inspection/dashboards_runs.h"

#include <sys/stat.h>
#include <algorithm>
#include <set>
#include "agent/compose/containers/dashboards_log.h"
#include "agent/compose/containers/dashboards_probe.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/inspection/node_runs.h"
#include "agent/compose/inspection/taken_ports.h"
#include "agent/docker/listening_ports.h"

namespace drover::agent {
namespace {

constexpr uint32_t kDefaultDashboardsPort = 5601;
// A report waits for it.
constexpr Millis kStatusTimeout{2000};
constexpr Millis kShortestStatusPoll{2000}, kLongestStatusPoll{20'000};
constexpr int kAgePerStatusPoll = 30;

bool HasEditedFile(const ContainerDetail& container) {
  return std::ranges::any_of(container.mounts, [&container](const ContainerMount& mount) {
    struct stat info {};
    return mount.type == "bind" && ::stat(mount.source.c_str(), &info) == 0 &&
           Time(std::chrono::seconds(info.st_mtime)) > container.started_at;
  });
}

}  // namespace

bool DashboardsRuns::IsRootless() {
  std::unique_lock lock(mutex_);
  if (rootless_.has_value()) return *rootless_;
  lock.unlock();
  const StatusOr<EngineInfo> info = engine_->Info();
  lock.lock();
  if (info.ok()) rootless_ = info->rootless;
  return rootless_.value_or(false);
}

health::DashboardsRun DashboardsRuns::Ask(const ContainerDetail& container) {
  const std::optional<int> exit_code = ReadLastExit(engine_, container).code;
  const bool runs = container.state == "running";
  if (!runs && !container.error.empty())
    return {.message = DescribeStartError(engine_, container), .last_exit_code = exit_code};
  // It was stopped on purpose, so its log explains nothing.
  if (!runs && (exit_code.value_or(0) == 0 || exit_code >= 128))
    return {.last_exit_code = exit_code};
  StatusOr<ProbeResult> answer = ProbeResult();
  if (runs) {
    const StatusOr<std::set<uint32_t>> ports = ListeningPorts(proc_, container);
    const std::string address = AddressOf(container);
    if (!ports.ok() || address.empty() || IsRootless()) {
      answer = Unavailable("the agent cannot reach it");
    } else if (!ports->empty()) {
      const uint32_t port =
          ports->contains(kDefaultDashboardsPort) ? kDefaultDashboardsPort : *ports->begin();
      answer = ProbeDashboards(address, static_cast<uint16_t>(port), "/api/status",
                               FindBasePaths(proc_, container), kStatusTimeout);
    }
  }
  health::DashboardsRun run;
  if (answer.ok()) run = DescribeDashboards(engine_, container, *answer);
  run.last_exit_code = exit_code;
  return run;
}

// The lock is not held while the container is asked.
health::DashboardsRun DashboardsRuns::Refresh(const ContainerDetail& container) {
  Entry entry{container.started_at, container.state, container.error, Ask(container)};
  entry.run.hosts = FindCalledHosts(proc_, container);
  const Time now = clock_->Now();
  const Millis age = std::chrono::duration_cast<Millis>(now - container.started_at);
  const bool is_settled = container.state != "running" || entry.run.IsReady();
  entry.due = now + (is_settled ? kLongestStatusPoll
                                : std::clamp(age / kAgePerStatusPoll, kShortestStatusPoll,
                                             kLongestStatusPoll));
  const std::lock_guard lock(mutex_);
  entries_[container.id] = entry;
  return entry.run;
}

health::DashboardsRun DashboardsRuns::Read(const ContainerDetail& container, bool fresh) {
  std::unique_lock lock(mutex_);
  const auto found = entries_.find(container.id);
  const Entry known = found == entries_.end() ? Entry() : found->second;
  lock.unlock();
  const bool is_known = known.started_at == container.started_at &&
                        known.state == container.state && known.error == container.error;
  health::DashboardsRun run =
      is_known && !(fresh && known.run.IsReady()) ? known.run : Refresh(container);
  run.files_edited = container.state == "running" && !run.IsReady() && HasEditedFile(container);
  return run;
}

bool DashboardsRuns::Poll() {
  std::unique_lock lock(mutex_);
  const std::map<std::string, Entry> entries = entries_;
  lock.unlock();
  bool has_changed = false;
  for (const auto& [id, entry] : entries) {
    // The clock may have been set back.
    const Time now = clock_->Now();
    if (now < entry.due && entry.due <= now + kLongestStatusPoll) continue;
    const StatusOr<ContainerDetail> container = engine_->InspectContainer(id);
    if (container.ok()) {
      has_changed = Refresh(*container) != entry.run || has_changed;
    } else {
      const std::lock_guard erasing(mutex_);
      entries_.erase(id);
    }
  }
  return has_changed;
}

}  // namespace drover::agent
