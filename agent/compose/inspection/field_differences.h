// Compares every configuration field of two containers, except those in one short table.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_FIELD_DIFFERENCES_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_FIELD_DIFFERENCES_H_

#include <vector>
#include "agent/docker/engine.h"
#include "drover/agent/v1/host.pb.h"

namespace drover::agent {

// The result holds no value that could be a secret.
std::vector<v1::Difference> FieldDifferences(const ContainerDetail& running,
                                             const ContainerPreview& next);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_FIELD_DIFFERENCES_H_
