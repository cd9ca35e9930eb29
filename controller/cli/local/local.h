// Single-host mode: runs a command against a controller and an agent that it starts itself.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_LOCAL_H_
#define DROVER_CONTROLLER_CLI_LOCAL_LOCAL_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/args/arg_parser.h"
#include "controller/cli/local/needs.h"
#include "controller/cli/session.h"

namespace drover::cli::local {

// To be called once `app` has its commands.
void AddOptions(ArgParser& app, GlobalOptions& options, const NeedsByCommand& needs);

// Runs `run` in single-host mode if the parsed command line has --local or a path in place of a
// cluster name, or if IsSingleHost. Returns nothing if it is for a fleet.
std::optional<Exit> RunIfLocal(Environment& env, const GlobalOptions& options, const ArgParser& app,
                               const NeedsByCommand& needs,
                               const std::vector<std::string>& arguments,
                               const std::function<Exit(Session&)>& run);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_LOCAL_H_
