// Whether the files that analyzers name would load again. A node reads them only when it opens an
// index, so a faulty one has no effect until the next restart.
#ifndef DROVER_CONTROLLER_OPENSEARCH_ANALYSIS_FILES_H_
#define DROVER_CONTROLLER_OPENSEARCH_ANALYSIS_FILES_H_

#include <vector>

#include "controller/model/observation.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// Has each node that holds a shard of an open index build that index's file-based analysis
// components, with POST /_analyze. A definition that indexes share is sent to a node once. Changes
// nothing. Fails if the definitions cannot be read.
StatusOr<std::vector<rollout::AnalysisFileView>> TestAnalysisFiles(
    RestClient& client, const rollout::ClusterObservation& seen);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_ANALYSIS_FILES_H_
