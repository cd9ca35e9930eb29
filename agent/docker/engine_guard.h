// A second socket of the Engine for commands that must not do everything there.
#ifndef DROVER_AGENT_DOCKER_ENGINE_GUARD_H_
#define DROVER_AGENT_DOCKER_ENGINE_GUARD_H_

#include <memory>
#include <string>

#include "agent/docker/engine.h"
#include "common/base/status.h"

namespace drover::agent {

// What a request at the guarded socket is about.
struct GuardedCall {
  enum class Kind {
    kOther,
    kRemoveContainer,
    kStartContainer,
    kUseContainer,  // any other request that names one container
    kListContainers,
    kPullImage,
    kRemoveVolume,
    kRemoveNetwork,
    kDisconnect
  };
  Kind kind = Kind::kOther;
  std::string container;  // as the request names it: an id or a name
};

// "/containers/json" for "/v1.41/containers/json?all=1".
std::string ApiPath(const std::string& target);

// Reads "DELETE" and "/v1.41/containers/ID?v=1".
GuardedCall ReadGuardedCall(const std::string& method, const std::string& target);

// Listens at rules.socket_path and passes on to the Engine at `engine_socket` what `rules` allow;
// `engine` speaks to the same one and outlives the result. UNAVAILABLE where it cannot listen.
StatusOr<std::unique_ptr<EngineGuard>> OpenEngineGuard(const std::string& engine_socket,
                                                       Engine* engine, const GuardRules& rules);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_ENGINE_GUARD_H_
