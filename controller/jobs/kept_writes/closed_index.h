// Makes the definition of an index in a closed cluster equal to that of the retained one.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_INDEX_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_INDEX_H_

#include <map>
#include <string>
#include <vector>

#include "controller/jobs/kept_writes/index_definition.h"

namespace drover::jobs {

// Each function may be repeated, and says in `omissions` what the cluster has rejected.

// Without what would refuse or change the copied documents, such as its blocks and final pipeline.
IndexDefinition WithoutObstacles(IndexDefinition index);

// Opens the index, and lifts its blocks.
Status Unblock(opensearch::RestClient& live, const std::string& index);
// Before its documents: the settings of WithoutObstacles, and the mappings.
Status PrepareIndex(opensearch::RestClient& live, const IndexDefinition& retained,
                    std::vector<std::string>* omissions);
// All settings, and whether it is closed.
Status MatchSettings(opensearch::RestClient& live, const IndexDefinition& wanted,
                     std::vector<std::string>* omissions);
// "alias orders", "setting index.blocks.write", …
std::vector<std::string> Differences(const IndexDefinition& wanted, const IndexDefinition& present);

// Gives the alias the indexes and options of `wanted`, in one request.
Status MatchAlias(opensearch::RestClient& live, const std::string& alias,
                  const std::map<std::string, nlohmann::json>& wanted);

// For an index that clients use, so it neither closes nor blocks it. Without `may_replace`, it only
// adds. Returns the names of the owner's settings and of the mapping parameters that it has not
// set.
StatusOr<std::vector<std::string>> MergeSettings(opensearch::RestClient& live,
                                                 const IndexDefinition& wanted, bool may_replace);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_INDEX_H_
