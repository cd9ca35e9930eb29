// What `drover host add` prints. Pure.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_REPORT_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_REPORT_H_

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "controller/cli/host_add/clusters.h"
#include "controller/cli/host_add/controller_service.h"
#include "controller/cli/host_add/host.h"
#include "controller/cli/local/hints.h"
#include "controller/cli/render/line.h"

namespace drover::cli::host_add {

// Hosts with the same plan share a paragraph. Each failed host gets one line.
Lines RenderHostPlans(const std::deque<Host>& hosts, const std::optional<ControllerStart>& start,
                      const View& view);

Line RenderHostResult(const Host& host);

Lines RenderClusterResult(const ClusterResult& cluster, const local::Hints& hints,
                          const View& view);

std::string ReportJson(const std::deque<Host>& hosts, const std::vector<ClusterResult>& clusters);

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_REPORT_H_
