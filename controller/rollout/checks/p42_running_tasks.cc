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
  // Before a stop they are awaited too, unless the owner has waived the check.
  const bool awaits_short = in.stop != nullptr && !in.request.Waives("P42");
  const std::string interrupts = "stopping a node would interrupt ";
  const std::string remedy =
      "wait until they finish (GET _tasks?actions=*reindex,*byquery&detailed); with a waiver the "
      "rollout interrupts them and names them in its outcome";
  std::vector<std::string> tasks;
  std::vector<Problem> problems;
  for (const TaskView& task : cluster.tasks) {
    tasks.push_back(task.ToString());
    if (task.running > kShortTask || awaits_short)
      problems.push_back({interrupts + task.ToString(), remedy, "task " + task.id});
  }
  if (problems.empty()) {
    return Warn(interrupts + Join(tasks),
                "nothing to do: the rollout waits for such tasks before each stop");
  }
  Finding finding = Block(interrupts + Join(tasks), remedy);
  finding.problems = std::move(problems);
  return finding;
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
