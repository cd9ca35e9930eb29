// Where a node that was found in a container answers over HTTP. Pure.
#ifndef DROVER_CONTROLLER_JOBS_DISCOVERY_NODE_ENDPOINTS_H_
#define DROVER_CONTROLLER_JOBS_DISCOVERY_NODE_ENDPOINTS_H_

#include <string>
#include <vector>

#include "controller/jobs/discovery/found_nodes.h"
#include "controller/model/agent_endpoint.h"
#include "controller/model/observation.h"

namespace drover::jobs {

// "HOST:PORT" of the container's own published HTTP port at its host's addresses, the best first;
// nothing where it publishes none. `host_address` is where the agent connects from, where known. No
// other address is ever tried: what a configuration names may be somebody else's.
std::vector<std::string> PublishedAt(const NodeContainer& node, const std::string& host_address);

// Endpoints through the node's agent for the container ports that may serve HTTP, the likeliest
// first, without a scheme.
std::vector<rollout::AgentEndpoint> ThroughAgent(const NodeContainer& node);

// The one of those that its Compose file suggests.
int GuessPort(const NodeContainer& node);

// What the node's environment suggests: "http" or "https".
std::string GuessScheme(const NodeContainer& node);

// An address for a person to correct, where none was found to answer.
std::string GuessEndpoint(const NodeContainer& node, const std::string& host_address);

enum class Access {
  kSilent,       // nobody, somebody else, or a cluster that has not formed
  kCertificate,  // TLS, with a certificate or an authority that is not trusted
  kUser,         // it asks for a user
  kOpen,
};
// What an answer to GET / says, for `node`.
Access AccessOf(const NodeContainer& node, const rollout::EndpointView& answer);

// The host port of the node's HTTP port if Docker chooses it at each start; else 0.
int EphemeralHttpPort(const NodeContainer& node);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_DISCOVERY_NODE_ENDPOINTS_H_
