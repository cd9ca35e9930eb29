// The command that shows a container's log.
#ifndef DROVER_CONTROLLER_MODEL_LOG_COMMAND_H_
#define DROVER_CONTROLLER_MODEL_LOG_COMMAND_H_

#include <string>

#include "common/base/words.h"

namespace drover::rollout {

inline std::string LogCommand(const std::string& host, const std::string& project,
                              const std::string& service) {
  return "drover logs " + ShellWord(host + "/" + project + "/" + service) + " --tail 200";
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_LOG_COMMAND_H_
