// Progress without -v: a line for each finished step, and one for the step that runs.
#ifndef DROVER_CONTROLLER_CLI_RENDER_SHORT_STEP_LOG_H_
#define DROVER_CONTROLLER_CLI_RENDER_SHORT_STEP_LOG_H_

#include <map>
#include <string>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

class StepLog {
 public:
  // The lines for this event; most events have none. Pass the events in order.
  Lines Describe(const v1::Event& event, const v1::Rollout& rollout, const View& view);

 private:
  Time phase_since_{};
  std::map<std::string, Time> step_since_;  // by node
};

// Empty if the rollout has ended or is paused.
Lines RenderRunningStep(const v1::Rollout& rollout, const View& view);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_SHORT_STEP_LOG_H_
