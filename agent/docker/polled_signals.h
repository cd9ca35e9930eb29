// The signals of a stop on Podman, which sends no events for them.
#ifndef DROVER_AGENT_DOCKER_POLLED_SIGNALS_H_
#define DROVER_AGENT_DOCKER_POLLED_SIGNALS_H_

#include "agent/docker/engine.h"

namespace drover::agent {

// Engine::WatchSignals, derived from the container's state. `engine` outlives the stream.
std::unique_ptr<EventStream> PollStopSignals(Engine* engine, const std::string& id);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_POLLED_SIGNALS_H_
