// The entry point of `drover-agent restic`, which only `drover` calls.
#ifndef DROVER_AGENT_RESTIC_SERVE_H_
#define DROVER_AGENT_RESTIC_SERVE_H_

#include <string>

namespace drover::agent::restic {

// Reads a JSON request from standard input. Prints JSON lines with one key each: any number of
// `say`, `warning` and `progress`, then `result` or `error`. Returns the exit code.
int ServeRequest(const std::string& agent_files);

}  // namespace drover::agent::restic

#endif  // DROVER_AGENT_RESTIC_SERVE_H_
