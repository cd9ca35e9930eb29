// One look at a cluster: what is asked, and the whole observation made of the answers.
#ifndef DROVER_CONTROLLER_OPENSEARCH_OBSERVE_H_
#define DROVER_CONTROLLER_OPENSEARCH_OBSERVE_H_

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <vector>

#include "common/base/status.h"
#include "controller/model/observation.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// One round trip: every question at once over connections that stay open. `gates` leaves out those
// of which no gate reads the answer.
StatusOr<rollout::ClusterObservation> ObserveCluster(RestClient& client, bool gates = false);

// GET / of every endpoint, and the node's name for each remembered by the client.
StatusOr<std::vector<rollout::EndpointView>> IdentifyEndpoints(RestClient& client);

// GET /_nodes, without disk and heap.
StatusOr<std::vector<rollout::NodeView>> ObserveNodes(RestClient& client);
StatusOr<std::vector<rollout::NodeView>> ObserveNodesWithPlugins(RestClient& client);

// See ClusterApi::Health and ObserveState. The shards of green indexes may be left out.
StatusOr<rollout::HealthView> ObserveHealth(RestClient& client);
StatusOr<rollout::ClusterObservation> ObserveClusterState(RestClient& client, bool shards);

// See ClusterApi::ObserveDisks, IsEmpty and WriteBlocks.
StatusOr<rollout::ClusterObservation> ObserveDisks(RestClient& client);
std::optional<bool> ObserveWhetherEmpty(RestClient& client);
StatusOr<std::string> ObserveWriteBlocks(RestClient& client);

// The JSON of an answer that is a success (below 400, or `also`); FailureStatus for others, and
// FAILED_PRECONDITION with the beginning of what came where it is not JSON.
StatusOr<nlohmann::json> SuccessJson(const RestRequest& request, const RestAnswer& answer,
                                     long also = 200);

// Sends the request; an answer that is not a success is an error.
StatusOr<nlohmann::json> AskJson(RestClient& client, const RestRequest& request);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_OBSERVE_H_
