// What a host says about the hooks and actions of its policy.
#ifndef DROVER_CONTROLLER_MODEL_HOOK_VIEW_H_
#define DROVER_CONTROLLER_MODEL_HOOK_VIEW_H_

#include <string>

#include "common/base/time.h"

namespace drover::rollout {

struct HookView {
  Millis timeout{};
  bool has_undo = false, reboots = false;
  bool conditional = false;  // it has `if` or `if_exists`
  std::string problem = {};  // why the agent would refuse to run it
  bool operator==(const HookView&) const = default;
};

struct ActionNeed {
  bool needed = false;
  std::string reason = {};  // "/run/reboot-required exists"
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_HOOK_VIEW_H_
