// The controller's verdict on a cluster and its nodes, in words.
#ifndef DROVER_CONTROLLER_CLI_RENDER_VERDICT_H_
#define DROVER_CONTROLLER_CLI_RENDER_VERDICT_H_

#include <string>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

// Whether it has a verdict other than "serving".
bool HasBadVerdict(const v1::Cluster& cluster);

// For the verdict on a node or a cluster.
Tone ToneOfVerdict(const std::string& verdict);

// The command that renews it. Empty in single-host mode, where the next command asks for a login.
Lines RenderLostAccess(const v1::Cluster& cluster, int indent, const View& view);

// Health and exposure, beginning with `subject`. `cluster` is as it was just observed, or null if
// that failed.
Lines RenderWhetherUp(const std::string& subject, const v1::Cluster* cluster, const View& view);

// The reason with the root cause, without the parts that `said` has. Adds the result to `said`.
std::string UnsaidFailure(const v1::MemberFailure& failure, std::string& said);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_VERDICT_H_
