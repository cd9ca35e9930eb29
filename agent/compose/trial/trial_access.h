// Finds out how a trial container answers its clients.
#ifndef DROVER_AGENT_COMPOSE_TRIAL_TRIAL_ACCESS_H_
#define DROVER_AGENT_COMPOSE_TRIAL_TRIAL_ACCESS_H_

#include <cstdint>
#include <string>

#include "agent/docker/engine.h"
#include "drover/agent/v1/trial.pb.h"

namespace drover::agent {

// Sends one request without credentials to `port`. Unspecified if that fails.
v1::HttpAccess ProbeHttpAccess(Engine* engine, const std::string& container, uint32_t port);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TRIAL_TRIAL_ACCESS_H_
