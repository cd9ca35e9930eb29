// Limits the requests at a guard's socket to the containers of one service.
#ifndef DROVER_AGENT_DOCKER_GUARD_SCOPE_H_
#define DROVER_AGENT_DOCKER_GUARD_SCOPE_H_

#include <string>

#include "agent/docker/engine.h"
#include "agent/docker/engine_http.h"

namespace drover::agent {

// Whether CheckScope reads the request's body.
bool ScopeNeedsBody(const HttpRequest& request);

// OK for a read, for a change to `stand_in` or a container with `rules.labels`, and for the
// requests on networks, volumes and images that the guard has rules for. NOT_FOUND if the container
// does not exist. FAILED_PRECONDITION describes any other request.
Status CheckScope(const HttpRequest& request, const GuardRules& rules, const std::string& stand_in,
                  Engine* engine);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_GUARD_SCOPE_H_
