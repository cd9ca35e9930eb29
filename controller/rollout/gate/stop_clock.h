// A wait that only the gate's second pass finds sends the batch back to the first pass, which may
// renew the backups. None of that is progress, so the time limit of the wait keeps running.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_STOP_CLOCK_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_STOP_CLOCK_H_

#include "controller/rollout/rollout.h"

namespace drover::rollout {

inline constexpr char kSecondPassMark[] = "second/";

// For each step on the way to the second pass, when it has finished.
inline void EndWaitBeforeSecondPass(Rollout& rollout) {
  if (!rollout.progress_mark.starts_with(kSecondPassMark)) rollout.progress_at.reset();
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_STOP_CLOCK_H_
