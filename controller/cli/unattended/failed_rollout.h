// What an unattended upgrade does about a rollout that has not succeeded.
#ifndef DROVER_CONTROLLER_CLI_UNATTENDED_FAILED_ROLLOUT_H_
#define DROVER_CONTROLLER_CLI_UNATTENDED_FAILED_ROLLOUT_H_

#include <optional>
#include <string>

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/session.h"
#include "controller/cli/unattended/failure.h"

namespace drover::cli {

std::optional<v1::Rollout> FetchRolloutNow(Session& session, const std::string& id);

// The first check that blocks, with its remedy; empty if none does.
std::string DescribeFirstBlock(const google::protobuf::RepeatedPtrField<v1::CheckResult>& checks);

// Waits for its end. `sequence` is that of its last event.
bool AbortPausedRollout(Session& session, const std::string& id, uint64_t sequence,
                        const std::string& reason);

// If an unattended upgrade is paused by a failure, aborts it if it has stopped no node, or rolls it
// back if that loses nothing. No value if the rollout has succeeded or cannot be read.
std::optional<RunFailure> HandleFailedRollout(Session& session, const PlanArgs& args,
                                              const std::string& id);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_UNATTENDED_FAILED_ROLLOUT_H_
