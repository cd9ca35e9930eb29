// Gives the restored cluster the templates, pipelines, scripts and repositories of the retained
// one.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLUSTER_OBJECTS_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLUSTER_OBJECTS_H_

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::jobs {

// The name of an index template and of a component template, which exist only during a copy.
inline constexpr char kOwnTemplate[] = "drover-temporary-template";
inline constexpr char kTimestamp[] = "_data_stream_timestamp";  // in the mapping of a backing index

// The cluster state's metadata, without that of indexes.
StatusOr<nlohmann::json> ReadClusterObjects(opensearch::RestClient& client);

enum class ObjectChanges : uint8_t { kAll, kOnlyAdd };

// Each that still differs afterwards gets an entry in `results`. Those of plugins stay.
Status MatchClusterObjects(opensearch::RestClient& live, const nlohmann::json& retained,
                           ObjectChanges changes, KeptIndexes* results);

// The index template of the two functions below, which an interrupted copy leaves.
Status DeleteOwnTemplate(opensearch::RestClient& live);

// Runs `create` while no template applies to these indexes.
Status WithoutTemplates(opensearch::RestClient& live, const std::vector<std::string>& indexes,
                        const std::function<Status()>& create);

// While `create` runs, each new index of that data stream gets the definition of `backing`.
Status WithTemplateOf(opensearch::RestClient& live, const IndexDefinition& backing,
                      const rollout::Version& version, const std::function<Status()>& create);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLUSTER_OBJECTS_H_
