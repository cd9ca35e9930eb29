// The list of what needs attention, as text.
#ifndef DROVER_CONTROLLER_CLI_RENDER_ATTENTION_H_
#define DROVER_CONTROLLER_CLI_RENDER_ATTENTION_H_

#include <string>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"
#include "drover/control/v1/attention.pb.h"

namespace drover::cli {

// On a terminal, only the first items have details and a long list is cut.
Lines RenderAttention(const v1::GetAttentionResponse& list, const View& view);
// The same after a line for each cluster that is not well; the items do not repeat those lines.
// `waits` come before the items. A list without items is then not called good.
Lines RenderHealthAndAttention(const v1::ListClustersResponse& clusters,
                               v1::GetAttentionResponse list, const View& view,
                               const Lines& waits = {});

// The PROBLEM column of a cluster.
std::string ClusterProblems(const v1::Cluster& cluster);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_ATTENTION_H_
