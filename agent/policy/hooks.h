// The `hooks` and `actions` of a host's policy: the only commands that a controller can have run.
#ifndef DROVER_AGENT_POLICY_HOOKS_H_
#define DROVER_AGENT_POLICY_HOOKS_H_

#include <sys/types.h>

#include <map>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

namespace YAML {  // NOLINT(readability-identifier-naming): yaml-cpp's
class Node;
}

namespace drover::agent {

// A hook or an action. A command is an argument vector that starts with an absolute path.
struct Hook {
  std::vector<std::string> run = {};  // empty if there is a `unit`
  std::vector<std::string> undo = {};
  std::string user = {};  // empty: the agent's
  Millis timeout{};
  // Only actions have these.
  std::string unit = {};
  std::vector<std::string> condition = {};  // `if`
  std::string if_exists = {};
  bool reboots = false;
};
using Hooks = std::map<std::string, Hook>;

// Reads the value of `section`, which is "hooks" or "actions", in the policy file at `path`.
StatusOr<Hooks> ParseHooks(const std::string& path, const std::string& section,
                           const YAML::Node& node);

bool IsHookName(const std::string& name);

// PERMISSION_DENIED unless `program` is an executable file that only root and `owner` can change
// or replace.
Status CheckProgram(const std::string& program, uid_t owner);

}  // namespace drover::agent

#endif  // DROVER_AGENT_POLICY_HOOKS_H_
