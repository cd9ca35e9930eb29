// A plan as an operator reads it before saying yes (design cli.md, "A plan, as printed").
#ifndef DROVER_CONTROLLER_CLI_RENDER_PLAN_H_
#define DROVER_CONTROLLER_CLI_RENDER_PLAN_H_

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

Lines RenderPlan(const v1::Plan& plan, const View& view);

size_t HostCount(const v1::Plan& plan);

// "to copy: about 20 MB of 2 GB, in about 2 s (…)"
std::string CostText(const v1::SnapshotCost& cost);

// The way, where it has several hops or one of them needs something.
void AppendHops(Lines& out, const v1::Plan& plan, const View& view, int indent = 0, int column = 7);

// True where StartRollout would refuse the plan because of a check.
bool IsBlocked(const v1::Plan& plan);

// The containers match their Compose files, so there is nothing to start.
bool ChangesNothing(const v1::Plan& plan);

// Of a plan with a min_healthy_time.
std::string WatchInWords(const v1::Plan& plan);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_PLAN_H_
