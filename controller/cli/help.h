// What the help shows first, and under which headings it lists options.
#ifndef DROVER_CONTROLLER_CLI_HELP_H_
#define DROVER_CONTROLLER_CLI_HELP_H_

#include <string>

#include "common/args/arg_parser.h"

namespace drover::cli {

inline constexpr char kDescription[] =
    "Upgrade and restart OpenSearch clusters that run on Docker Compose";

// The end of `drover help all`, and so of the man page.
std::string ReferenceSections();

// What --help prints for `command`, such as "drover upgrade"; empty if it prints the whole help.
std::string ShortHelp(const std::string& command);

// A section for the whole help of `command`, with the global options that its short help has.
std::string GlobalOptionsSection(const std::string& command);

// Call it once all commands have their options.
void GroupOptions(ArgParser& app);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_HELP_H_
