// Why an unattended upgrade does not exit with 0.
#ifndef DROVER_CONTROLLER_CLI_UNATTENDED_FAILURE_H_
#define DROVER_CONTROLLER_CLI_UNATTENDED_FAILURE_H_

#include <string>
#include <vector>

#include "controller/cli/exit_code.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/session.h"

namespace drover::cli {

struct RunFailure {
  Exit exit = Exit::kError;
  std::string why;  // names its cluster or campaign
};

using RunFailures = std::vector<RunFailure>;

// `text` with the names that the other screens use for these nodes.
template <typename Members>
std::string WithServices(const Session& session, const Members& nodes, const std::string& text) {
  View view;
  view.in_fleet = session.local() == nullptr;
  return WithServiceNames(view, nodes).rewrite(text);
}

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_UNATTENDED_FAILURE_H_
