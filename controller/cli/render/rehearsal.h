// What a rehearsal found.
#ifndef DROVER_CONTROLLER_CLI_RENDER_REHEARSAL_H_
#define DROVER_CONTROLLER_CLI_RENDER_REHEARSAL_H_

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

// One message of the stream.
Lines RenderRehearsalStep(const std::string& cluster, const v1::RehearseResponse& step,
                          const View& view);

// All messages, merged. `file` has the given searches, if there are any.
Lines RenderRehearsal(const v1::RehearseResponse& all, const std::string& file, const View& view);

// Whether a search or a write differs.
bool HasDifferences(const v1::RehearseResponse& all);

// The result in one clause.
std::string RehearsalInWords(const v1::RehearseResponse& all);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_REHEARSAL_H_
