// Starts other programs, from an argument vector and with an explicit environment.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_PROCESS_H_
#define DROVER_CONTROLLER_CLI_LOCAL_PROCESS_H_

#include <sys/types.h>

#include <map>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace drover::cli::local {

using Arguments = std::vector<std::string>;  // the first is the program's path
using ProcessVariables = std::map<std::string, std::string>;

struct ProcessOutput {
  bool ok = false;
  std::string text;  // stdout and stderr
};

// Waits for the program.
StatusOr<ProcessOutput> RunProcess(const Arguments& arguments, const ProcessVariables& variables);

// Starts the program with `input` as its stdin, and `output` as its stdout and stderr.
StatusOr<pid_t> StartPiped(const Arguments& arguments, const ProcessVariables& variables, int input,
                           int output, bool keeps_terminal);

inline constexpr int kInheritedLock = 3;

// Starts the program in its own session, in /, with its output appended to `log`. It inherits the
// descriptor `lock` as kInheritedLock, so that the lock is held exactly as long as it runs.
StatusOr<pid_t> StartDaemon(const Arguments& arguments, const ProcessVariables& variables,
                            const std::string& log, int lock);

// The last lines of a log.
std::string LogTail(const std::string& log);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_PROCESS_H_
