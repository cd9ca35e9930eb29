// What the users of GuardedCompose::DryRunUp share.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_DRY_RUN_UP_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_DRY_RUN_UP_H_

#include <set>
#include <string>

#include "agent/compose/containers/guarded_compose.h"

namespace drover::agent {

// The Engine, not Compose, resolves volumes_from.
void AddSharedVolumes(const ContainerDetail& container, ContainerPreview* next);

StatusOr<std::set<std::string>> ContainerIds(Engine* engine, const std::string& project,
                                             const std::string& service);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_DRY_RUN_UP_H_
