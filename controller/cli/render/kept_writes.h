#ifndef DROVER_CONTROLLER_CLI_RENDER_KEPT_WRITES_H_
#define DROVER_CONTROLLER_CLI_RENDER_KEPT_WRITES_H_

#include <string>

#include "controller/cli/render/line.h"
#include "drover/control/v1/index.pb.h"

namespace drover::cli {

// The ending of `rollback --keep-writes`. `again` is that command.
Lines RenderKeptWrites(const control::v1::KeepWritesResponse& ending, const std::string& again,
                       const View& view);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_KEPT_WRITES_H_
