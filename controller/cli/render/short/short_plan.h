// The plan without -v: what changes, what it costs, and the checks that did not pass.
#ifndef DROVER_CONTROLLER_CLI_RENDER_SHORT_SHORT_PLAN_H_
#define DROVER_CONTROLLER_CLI_RENDER_SHORT_SHORT_PLAN_H_

#include <string>
#include <vector>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

Lines RenderShortPlan(const v1::Plan& plan, const View& given);

// A label with its value, which is wrapped in its column. Nothing for an empty value.
void AppendPlanRow(Lines& out, const std::string& label, const std::string& value, Tone tone,
                   const View& view);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_SHORT_SHORT_PLAN_H_
