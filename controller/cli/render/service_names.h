// A node without node.name is called after its container's ID, which means nothing to its owner.
#ifndef DROVER_CONTROLLER_CLI_RENDER_SERVICE_NAMES_H_
#define DROVER_CONTROLLER_CLI_RENDER_SERVICE_NAMES_H_

#include <map>
#include <string>
#include <utility>

#include "controller/cli/render/line.h"

namespace drover::cli {

// A view that also replaces each key of `services` by its value, except in commands and requests.
View WithServiceNames(View view, const std::map<std::string, std::string>& services);

// A view that leaves out tier numbers, and names a node instead of its address through an agent.
View WithoutInternalNames(View view);

// A view whose commands name a cluster instead of its rollout. `rollouts` has IDs, by cluster.
View WithClusterNames(View view, const std::map<std::string, std::string>& rollouts);

// `members` are those of a plan, a rollout or a cluster.
template <typename Members>
View WithServiceNames(View view, const Members& members) {
  std::map<std::string, std::string> services;
  for (const auto& one : members) {
    if (one.member().has_display_name())
      services[one.member().name()] = one.member().display_name();
  }
  return WithServiceNames(std::move(view), services);
}

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_SERVICE_NAMES_H_
