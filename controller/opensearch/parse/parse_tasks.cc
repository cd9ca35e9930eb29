#include "controller/opensearch/parse/parse_tasks.h"
#include <algorithm>
#include <map>
#include <string>
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {

void AddTasks(const nlohmann::json& answer, rollout::ClusterObservation& cluster) {
  if (!At(answer, {"node_failures"}).empty() || !At(answer, {"task_failures"}).empty()) {
    cluster.tasks_error = "a node did not list its tasks";
  }
  std::map<std::string, rollout::TaskView> tasks;
  for (const nlohmann::json& one : At(answer, {"tasks"})) {
    std::string id = Text(At(one, {"parent_task_id"}));
    if (id.empty()) id = Text(At(one, {"node"})) + ":" + Text(At(one, {"id"}));
    rollout::TaskView& task = tasks[id];
    const std::string action = Text(At(one, {"action"}));
    task.id = id;
    task.action = action.ends_with("reindex")          ? "reindex"
                  : action.ends_with("delete/byquery") ? "delete by query"
                                                       : "update by query";
    task.running =
        std::max(task.running, Millis(Integer(At(one, {"running_time_in_nanos"})) / 1'000'000));
    // A parent counts only the slices that have finished.
    task.total += Unsigned(At(one, {"status", "total"}));
    for (const char* count : {"created", "updated", "deleted", "noops", "version_conflicts"}) {
      task.done += Unsigned(At(one, {"status", count}));
    }
  }
  for (const auto& [id, task] : tasks) cluster.tasks.push_back(task);
}

}  // namespace drover::opensearch
