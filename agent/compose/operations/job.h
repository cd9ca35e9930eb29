// What all operations share.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_JOB_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_JOB_H_

#include <functional>
#include <string>

#include "agent/compose/project/project_catalog.h"
#include "agent/compose/verbs.h"

namespace drover::agent {

// The project of a request that passed validation.
struct Prepared {
  ProjectPlace place;
  ProjectFiles files;
  HostScan scan;
};

// A running operation.
struct Job {
  const v1::StartOperation& order;
  const HostVerbs::Progress& progress;
  const StopRequest& stop;
  SteadyTime deadline;
};

// These set only the state.
v1::OperationEnd Succeeded();
v1::OperationEnd Interrupted();

// Ends a command at the job's deadline, or when the job is canceled.
RunOptions OptionsOf(const Job& job);

// The configuration of the service; empty if Compose does not resolve it.
ResolvedService ConfigOf(ProjectCatalog* catalog, const Job& job, const Prepared& prepared,
                         const std::string& service);

// Reports a command's output lines as progress.
std::function<void(OutputStream, const std::string&)> TellingLines(
    const HostVerbs::Progress& progress);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_JOB_H_
