// What the help shows first, and under which headings it lists options.
#ifndef DROVER_CONTROLLER_CLI_HELP_H_
#define DROVER_CONTROLLER_CLI_HELP_H_

#include "common/args/arg_parser.h"

namespace drover::cli {

inline constexpr char kDescription[] =
    "Upgrade and restart OpenSearch clusters that run on Docker Compose\n\n"
    "In a project's directory (in a fleet, name the cluster in place of the dot):\n"
    "  sudo drover upgrade . --to 2.19.6\n"
    "  sudo drover rollback .\n"
    "  sudo drover repair .\n"
    "  sudo drover restart .\n"
    "  sudo drover status .\n";

// Call it once all commands have their options.
void GroupOptions(ArgParser& app);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_HELP_H_
