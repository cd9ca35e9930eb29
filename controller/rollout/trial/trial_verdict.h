// What the result of a trial start means.
#ifndef DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_VERDICT_H_
#define DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_VERDICT_H_

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "controller/rollout/rollout.h"

namespace drover::rollout {

// The lines of a log that say why a node did not start, in one line; empty if the log is.
std::string RootCause(const std::vector<std::string>& log);

// kPass, kBlock, or kNotChecked if the trial was inconclusive.
StartCheck JudgeTrial(const OperationEnd& end);

// What to do if `cause` shows a jvm.options of another major version; otherwise empty.
std::string AdviceOnJvmOptions(const std::string& cause);

bool ContainsAny(const std::string& text, std::initializer_list<std::string_view> parts);
bool IsOutOfMemory(const TrialRun& run);
// "its memory limit is 256 MiB and its heap is 512 MiB; …"
std::string HeapAndLimit(const TrialRun& run);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_TRIAL_TRIAL_VERDICT_H_
