// The plan in single-host mode: what changes, what it costs, and the checks that did not pass.
#ifndef DROVER_CONTROLLER_CLI_RENDER_SHORT_PLAN_H_
#define DROVER_CONTROLLER_CLI_RENDER_SHORT_PLAN_H_

#include <string>
#include <vector>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

// P5 warns if the only cluster manager restarts.
bool HasDowntime(const v1::Plan& plan);

// `neighbors` are the running services of the nodes' projects, other than the nodes.
Lines RenderShortPlan(const v1::Plan& plan, const std::vector<std::string>& neighbors,
                      const View& view);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_SHORT_PLAN_H_
