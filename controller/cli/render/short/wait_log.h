// Progress without a terminal, where the running step is printed again at intervals.
#ifndef DROVER_CONTROLLER_CLI_RENDER_SHORT_WAIT_LOG_H_
#define DROVER_CONTROLLER_CLI_RENDER_SHORT_WAIT_LOG_H_

#include <set>
#include <string>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

class WaitLog {
 public:
  // Call it with everything that is printed about the rollout.
  void Remember(const Lines& printed);
  // The rollout with a few words in place of each reason that was printed and has not changed.
  v1::Rollout Shorten(v1::Rollout rollout, const View& view);

 private:
  std::string printed_;              // the last lines, without white space
  std::set<std::string> shortened_;  // the reasons that the last Shorten has replaced
};

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_SHORT_WAIT_LOG_H_
