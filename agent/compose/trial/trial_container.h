// Creates the isolated container of a trial start or a rehearsal.
#ifndef DROVER_AGENT_COMPOSE_TRIAL_TRIAL_CONTAINER_H_
#define DROVER_AGENT_COMPOSE_TRIAL_TRIAL_CONTAINER_H_

#include <string>
#include <vector>

#include "agent/compose/trial/trial_memory.h"
#include "agent/compose/trial/trial_mounts.h"
#include "agent/docker/create_request.h"

namespace drover::agent {

// Empty if it is not set.
std::string FieldOf(const ContainerFields& fields, const std::vector<std::string>& path);

struct DefinedMemory {
  std::string java_options;
  uint64_t limit = 0;  // 0: none
};
DefinedMemory MemoryOf(const ContainerPreview& definition, const std::string& variable);

struct TrialContainer {
  std::string name, service;
  std::string scratch;  // a directory for the copies of its mounts
  TrialData data;
  std::string java_options_variable;
  TrialMemory memory;
  Isolation isolation;  // its mounts are added to those of the definition
};

// Returns its ID. `omitted` is as for MakeTrialMounts.
StatusOr<std::string> CreateTrialContainer(Engine* engine, const ContainerPreview& definition,
                                           TrialContainer trial, std::vector<std::string>* omitted);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TRIAL_TRIAL_CONTAINER_H_
