// The result of the last unattended run on a single host. It is in a file, because a run can fail
// before it reaches the controller.
#ifndef DROVER_CONTROLLER_CLI_UNATTENDED_LAST_RUN_H_
#define DROVER_CONTROLLER_CLI_UNATTENDED_LAST_RUN_H_

#include <optional>
#include <string>

#include "controller/cli/render/status.h"
#include "controller/cli/session.h"

namespace drover::cli {

// `failure` is empty after a success.
void RecordRun(Session& session, const std::string& failure);

// Those of that cluster, or of all if it is empty. A failed one is an item.
void AddLastRuns(Session& session, const std::string& cluster, StatusData& data);

// No value unless it has removed an item with that subject.
std::optional<v1::AttentionItem> DismissFailedRun(Session& session, const std::string& subject);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_UNATTENDED_LAST_RUN_H_
