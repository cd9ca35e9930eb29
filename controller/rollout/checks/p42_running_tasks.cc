#include <string>
#include <vector>
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

Finding RunP42(const CheckInput& in) {
  // Applications send short updates by query all the time.
  constexpr Millis kShortTask{2'000};
  const ClusterObservation& cluster = in.world.cluster;
  if (!cluster.tasks_error.empty()) {
    return NotChecked(
        cluster.tasks_error,
        "check that every node answers and that the user has cluster:monitor/tasks/lists");
  }
  if (cluster.tasks.empty())
    return Pass("no reindex, update by query or delete by query is running");
  std::vector<std::string> tasks;
  bool any_long = false;
  for (const TaskView& task : cluster.tasks) {
    tasks.push_back(task.ToString());
    any_long = any_long || task.running > kShortTask;
  }
  const std::string evidence = "stopping a node would interrupt " + Join(tasks);
  if (!any_long)
    return Warn(evidence, "nothing to do: the rollout waits for such tasks before each stop");
  return Block(evidence,
               "wait until they finish (GET _tasks?actions=*reindex,*byquery&detailed); with a "
               "waiver the rollout interrupts them and names them in its outcome");
}

}  // namespace

Check P42() {
  return {.id = "P42",
          .title = "Long-running tasks",
          .asks = "GET _tasks: reindex, update by query and delete by query on all nodes",
          .protects_data = true,
          .repeat = Repeat::kEachStop,
          .run = &RunP42};
}

}  // namespace drover::rollout
