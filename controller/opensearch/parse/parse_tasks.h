// Reads the answer to GET _tasks.
#ifndef DROVER_CONTROLLER_OPENSEARCH_PARSE_PARSE_TASKS_H_
#define DROVER_CONTROLLER_OPENSEARCH_PARSE_PARSE_TASKS_H_

#include <nlohmann/json_fwd.hpp>
#include "controller/model/observation.h"

namespace drover::opensearch {

// Without descriptions: they can hold scripts and the credentials of a remote cluster.
inline constexpr char kTasksPath[] =
    "/_tasks?actions=*reindex,*byquery&detailed=true&group_by=none&timeout=10s&filter_path=-tasks."
    "description,-tasks.headers,-tasks.resource_stats";

// A sliced task is one task, with the progress of all its slices.
void AddTasks(const nlohmann::json& answer, rollout::ClusterObservation& cluster);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_PARSE_PARSE_TASKS_H_
