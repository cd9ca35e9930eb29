// Sends transfers to endpoints that are reached through the agents.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_TUNNEL_ROUTING_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_TUNNEL_ROUTING_H_

#include <cstddef>
#include <vector>

#include "controller/fleet/tunnels.h"
#include "controller/model/cluster_spec.h"
#include "controller/opensearch/http/connection_settings.h"
#include "controller/opensearch/http/curl_lane.h"

namespace drover::opensearch {

// Like CurlLane::Run, for transfers to agent endpoints of `spec`.
// libcurl connects to a Unix socket, so TLS runs from here to the node. A transfer whose tunnel did
// not open gets the reason, and counts as not sent. Use `lane` for no other spec.
void RunThroughAgents(fleet::Tunnels& tunnels, const rollout::ClusterSpec& spec, CurlLane& lane,
                      const ConnectionSettings& settings, size_t answer_limit,
                      std::vector<Transfer>& transfers);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_TUNNEL_ROUTING_H_
