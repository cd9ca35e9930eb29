// The command that shows a container's log.
#ifndef DROVER_CONTROLLER_MODEL_LOG_COMMAND_H_
#define DROVER_CONTROLLER_MODEL_LOG_COMMAND_H_

#include <string>

#include "common/base/words.h"

namespace drover::rollout {

inline std::string LogCommand(const std::string& host, const std::string& project,
                              const std::string& service, int lines = 200) {
  return "drover logs " + ShellWord(host + "/" + project + "/" + service) + " --tail " +
         std::to_string(lines);
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_LOG_COMMAND_H_
