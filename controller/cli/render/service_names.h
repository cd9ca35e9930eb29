// A node without node.name is called after its container's ID, which means nothing to its owner.
#ifndef DROVER_CONTROLLER_CLI_RENDER_SERVICE_NAMES_H_
#define DROVER_CONTROLLER_CLI_RENDER_SERVICE_NAMES_H_

#include <map>
#include <string>
#include <utility>

#include "controller/cli/render/line.h"

namespace drover::cli {

// A view that also replaces each container ID among the keys of `services` by its value.
View WithServiceNames(View view, const std::map<std::string, std::string>& services);

// `members` are those of a plan or a rollout.
template <typename Members>
View WithServiceNames(View view, const Members& members) {
  std::map<std::string, std::string> services;
  for (const auto& one : members) services[one.member().name()] = one.member().service();
  return WithServiceNames(std::move(view), services);
}

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_SERVICE_NAMES_H_
