// Which unassigned replicas no node could ever take, in the cluster's own words.
#ifndef DROVER_CONTROLLER_OPENSEARCH_NO_HOME_H_
#define DROVER_CONTROLLER_OPENSEARCH_NO_HOME_H_

#include <nlohmann/json_fwd.hpp>

#include "controller/model/observation.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// Fills ShardView::no_home and home_after_upgrade. Asks only while the cluster is not green and no
// shard moves: one question after the other, and not many, as the elected cluster manager works out
// each answer over all shards. Copies in the same situation share an answer; what none was asked
// for stays empty, and so does all where the user may not ask. One primary of each of the first red
// indexes gets the reason why it is unassigned, even if that may pass. Each copy that was asked
// about gets ShardView::explanation; so do a few whose retries are exhausted, even while shards
// move.
void AddNoHome(RestClient& client, rollout::ClusterObservation& cluster);

// Reads an answer of _cluster/allocation/explain into `copy`, which is unassigned. It has no home
// where every node of `cluster` that holds shards refuses it for what it is, and not for an outage,
// a full disk, a limit on recoveries or attempts that failed.
void ReadExplanation(const nlohmann::json& answer, const rollout::ClusterObservation& cluster,
                     rollout::ShardView& copy);

// See ClusterApi::ExplainAllocation. It prefers a primary.
StatusOr<rollout::AllocationExplanation> ExplainFirstUnassigned(RestClient& client);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_NO_HOME_H_
