// Words for the drain of a host.
#ifndef DROVER_CONTROLLER_CLI_RENDER_DRAIN_H_
#define DROVER_CONTROLLER_CLI_RENDER_DRAIN_H_

#include <string>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

// "drained", "draining", "running reboot".
Line DrainBadge(const v1::Drain& drain);

// One sentence: who holds the host, why, until when, and what ends that.
std::string DescribeDrain(const v1::Drain& drain, const View& view);

// "restart", or "drain of h2" and "reboot of h2".
std::string KindOf(const v1::Rollout& rollout);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_DRAIN_H_
