// What an ending says about the downtime of its rollout.
#ifndef DROVER_CONTROLLER_CLI_RENDER_DOWNTIME_H_
#define DROVER_CONTROLLER_CLI_RENDER_DOWNTIME_H_

#include <string>

#include "controller/cli/render/format.h"

namespace drover::cli {

std::string InWholeSeconds(Millis span);

// A sentence each. Empty if there was no downtime, or if it is not over.
std::string DowntimeTimes(const v1::Rollout& rollout, Time now);
std::string MissedWrites(const v1::Rollout& rollout);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_DOWNTIME_H_
