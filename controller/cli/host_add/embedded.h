// Files of the source tree that Embed.cmake compiles into the program.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_EMBEDDED_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_EMBEDDED_H_

namespace drover::cli::host_add {

extern const char kBecomeRootScript[];
extern const char kStepsScript[];
extern const char kAgentUnit[];
extern const char kPackagedPolicy[];

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_EMBEDDED_H_
