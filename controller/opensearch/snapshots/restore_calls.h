// The calls of a restore (opensearch.md section 2); cluster_api.h says what each does.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_RESTORE_CALLS_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_RESTORE_CALLS_H_

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "controller/opensearch/cluster_api.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

Status BeginRestore(RestClient& client, const rollout::RestorePlan& plan, bool sample,
                    bool unmanaged = false);
// What GET /_cluster/allocation/explain says of a shard, in a sentence or two.
std::string ExplainShard(nlohmann::json explanation);
StatusOr<RestoreProgress> LookAtRestore(RestClient& client,
                                        const std::vector<std::string>& indices);
std::vector<std::string> KeptForAdmin(RestClient& client, const std::string& repository,
                                      const std::string& snapshot,
                                      const std::vector<std::string>& indices);
StatusOr<std::map<std::string, std::vector<std::string>>> MissingPipelines(
    RestClient& client, const std::vector<std::string>& indices);
StatusOr<uint64_t> CountDocuments(RestClient& client, const std::string& index);

Status ValidateRestore(RestClient& client, const rollout::RestorePlan& plan);
// Sends a restore request that the cluster checks and never carries out. `body` must select an
// index of the snapshot. OK if the cluster has found nothing else wrong with it.
Status SendTrialRestore(RestClient& client, const std::string& repository,
                        const std::string& snapshot, nlohmann::json body);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_RESTORE_CALLS_H_
