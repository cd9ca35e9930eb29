// The examples in --help.
#ifndef DROVER_CONTROLLER_CLI_EXAMPLES_H_
#define DROVER_CONTROLLER_CLI_EXAMPLES_H_

#include <string>

namespace drover::cli {

// The help footer of a command such as "drover host ls". A group of commands gets the first example
// of its subcommands. Empty for an unknown command.
std::string ExampleFooter(const std::string& command);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_EXAMPLES_H_
