// Takes the steps of the controller's route until a command's goal is met.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_FOLLOW_ROUTE_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_FOLLOW_ROUTE_H_

#include <functional>
#include <string>

#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/session.h"

namespace drover::cli {

struct RoutedCommand {
  v1::FindRouteRequest request;
  std::string typed;  // without --yes and --continue
  // Makes the plan of this route, and runs it. Without a route, the command does what it can alone.
  // `is_first` is false after a preliminary step that did more than wait.
  std::function<Exit(const v1::FindRouteResponse* route, bool is_first)> plan;
};

inline constexpr char kDryRunEnding[] =
    "nothing was changed; to start it, run the same command without --dry-run";

// Of `args` it reads the cluster, the waivers, --yes, --continue, --detach and --dry-run.
Exit FollowRoute(Session& session, const PlanArgs& args, const RoutedCommand& command);

// The exit code of a command that has met its goal without a rollout that verifies the nodes.
Exit ExitByNodes(Session& session, const std::string& cluster);

// For a request that the controller must refuse if its consequences differ from those in `rollout`.
std::string ConfirmationOf(const v1::Rollout& rollout, v1::ActionKind kind);

// Whether the owner can be asked about a paused rollout, or has answered with --continue.
bool MayContinue(Session& session, const PlanArgs& args);

void AddContinue(ArgParser* sub, bool& may_continue);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_FOLLOW_ROUTE_H_
