#include "controller/rollout/gate/running_tasks.h"
#include <algorithm>
#include <string>
#include <vector>
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {

GateVerdict TasksAllowStop(const Engine& e, const ClusterObservation& cluster) {
  GateVerdict verdict;
  if (e.plan().request.Waives("P42")) return verdict;
  std::vector<std::string> tasks;
  tasks.reserve(cluster.tasks.size());
  for (const TaskView& task : cluster.tasks) tasks.push_back(task.ToString());
  if (!tasks.empty()) verdict.reasons.push_back("that would interrupt " + Join(tasks));
  // A node that hangs may be the reason for a rollback.
  if (!cluster.tasks_error.empty() && !e.plan().undo) {
    verdict.reasons.push_back("the running tasks are unknown: " + cluster.tasks_error);
  }
  verdict.holds = verdict.reasons.empty();
  return verdict;
}

void RecordInterruptedTasks(Engine& e, const ClusterObservation& cluster) {
  constexpr size_t kMostTasks = 100;
  auto& recorded = e.r().interrupted_tasks;
  for (const TaskView& task : cluster.tasks) {
    if (recorded.size() >= kMostTasks || !recorded.emplace(task.id, task.ToString()).second) {
      continue;
    }
    e.Say("task.interrupted", "a node stops during " + task.ToString(), kOwnSlot,
          {{"task", task.id}});
  }
}

}  // namespace drover::rollout
