// The end of a rollout, without -v. Unless it has succeeded: whether search is up, why it
// stopped, and what to type next.
#ifndef DROVER_CONTROLLER_CLI_RENDER_SHORT_SHORT_ENDING_H_
#define DROVER_CONTROLLER_CLI_RENDER_SHORT_SHORT_ENDING_H_

#include <optional>
#include <string>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

// Whether the rollout has done what was asked.
bool HasReachedTarget(const v1::Rollout& rollout);

// When the last node had opened its shards; nothing if none has.
std::optional<Time> RecoveredAt(const v1::Rollout& rollout);

// `cluster` is not read after a success.
// `path` is the project's as the user typed it, if this is its newest rollout; otherwise empty.
// `move_downtime` is that of a data move by the same command.
Lines RenderShortEnding(const v1::Rollout& rollout, const v1::Cluster* cluster,
                        const std::string& path, const View& view,
                        std::optional<Millis> move_downtime = {});

// Each command with its purpose and its cost.
Lines RenderNextSteps(const google::protobuf::RepeatedPtrField<v1::Action>& actions,
                      const View& view);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_SHORT_SHORT_ENDING_H_
