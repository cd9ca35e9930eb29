// What the result of a trial start means.
#ifndef DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_VERDICT_H_
#define DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_VERDICT_H_

#include <string>
#include <vector>

#include "common/health/node_verdict.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

struct TrialContext {
  bool is_running = true;  // in a repair, there is no running definition to compare with
  std::vector<std::string> plugins = {};  // that the node has to keep
};

// Of a trial that has exited or hangs.
health::NodeHealth HealthOf(const TrialRun& run);

// kPass, kBlock, or kNotChecked if the trial was inconclusive.
StartCheck JudgeTrial(const OperationEnd& end, const TrialContext& context = {});

// What to do if `cause` shows a jvm.options of another major version; otherwise empty.
std::string AdviceOnJvmOptions(const std::string& cause);

bool IsOutOfMemory(const TrialRun& run);
// "its memory limit is 256 MiB and its heap is 512 MiB; …"
std::string HeapAndLimit(const TrialRun& run);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_VERDICT_H_
