// The restart that a message advises, with the consent that it needs.
#ifndef DROVER_CONTROLLER_MODEL_RESTART_COMMAND_H_
#define DROVER_CONTROLLER_MODEL_RESTART_COMMAND_H_

#include <string>

#include "common/base/printed_commands.h"
#include "controller/model/local_host.h"

namespace drover::rollout {

// In single-host mode, the question confirms the downtime.
inline std::string RestartCommand(const ClusterSpec& spec, const std::string& image = "") {
  const bool needs_consent = spec.members.size() == 1 && !IsOnLocalHost(spec);
  return printed::Restart(spec.name, image) + (needs_consent ? " --accept-downtime" : "");
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_RESTART_COMMAND_H_
