// The host policy of the local agent.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_POLICY_H_
#define DROVER_CONTROLLER_CLI_LOCAL_POLICY_H_

#include <optional>
#include <set>
#include <string>

#include "common/base/local_state.h"
#include "common/base/status.h"
#include "controller/cli/environment.h"

namespace drover::cli::local {

struct Grants {
  std::set<std::string> project_roots;
  std::set<std::string> images;  // repositories
  std::set<int> reach;

  // Adds the repository of an image reference, unless it is empty or malformed.
  void AddImage(const std::string& reference);
};

// The path of the policy that the host's owner wrote, which takes the place of the generated one.
// The policy that the package installs, without any project_roots, does not count.
std::optional<std::string> OwnersPolicy(const Environment& env);

// Adds what the generated policy `text` allows.
Status AddGrantsOf(const std::string& text, const std::string& file_name, Grants& grants);

std::string PolicyText(const Grants& grants);

// Adds to the generated policy. Nothing is ever removed: a rollback needs the earlier grants.
Status Grant(const LocalState& state, Grants grants);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_POLICY_H_
