// Two containers of one service: the one from before, and one that was to take its place.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_SETTLE_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_SETTLE_H_

#include <optional>
#include <string>

#include "agent/docker/engine.h"
#include "common/base/status.h"

namespace drover::agent {

inline bool Ran(const ContainerDetail& container) { return container.started_at != Time{}; }

// The name that a container from before has while another one takes its place.
std::string NameAside(const std::string& name);

// The name that a container had before an `up` that was cut off or refused gave it another: this
// agent's, or Compose's own with the beginning of an id in front.
std::string NameBefore(const std::string& name);

// The service's container, after what such an `up` left was put in order: of several with one
// number the newest that ever started stays, under its name; one that does not run and was to be
// replaced, or never started, is removed, without its volumes. Nothing where the service has none.
StatusOr<std::optional<ContainerDetail>> SettleContainers(Engine* engine,
                                                          const std::string& project,
                                                          const std::string& service);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_SETTLE_H_
