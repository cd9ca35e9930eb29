// The argument HOST/PROJECT/SERVICE.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_FLEET_PLACE_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_FLEET_PLACE_H_

#include <optional>
#include <string>
#include <vector>

#include "common/base/words.h"

namespace drover::cli {

struct Place {
  std::string host, project, service;
};

inline std::optional<Place> ParsePlace(const std::string& text) {
  const std::vector<std::string> parts = Split(text, '/');
  if (parts.size() != 3 || Joined(parts, "/") != text) return std::nullopt;
  return Place{parts[0], parts[1], parts[2]};
}

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_FLEET_PLACE_H_
