// What the answer and the log of Dashboards say about its present start.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_DASHBOARDS_LOG_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_DASHBOARDS_LOG_H_

#include <string>
#include <vector>
#include "agent/compose/containers/dashboards_probe.h"
#include "agent/docker/engine.h"
#include "common/health/node_run.h"
#include "drover/agent/v1/host.pb.h"

namespace drover::agent {

// Sets `message`, `migrating` and `awaited_index`. The lines may be JSON or plain text.
void ParseDashboardsLog(const std::vector<std::string>& log, health::DashboardsRun* run);

// `answer` has the status code 0 if there was none. Reads the log only if that leaves a question.
health::DashboardsRun DescribeDashboards(Engine* engine, const ContainerDetail& container,
                                         const ProbeResult& answer);

void FillDashboardsRun(const health::DashboardsRun& run, v1::DashboardsRun* to);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_DASHBOARDS_LOG_H_
