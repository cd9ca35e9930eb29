// Pending undo of hooks, for the modules around the engine.
#ifndef DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOK_UNDO_H_
#define DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOK_UNDO_H_

#include <map>
#include <string>

#include "common/base/status.h"
#include "controller/rollout/event.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// A rollout that has ended still takes events while this holds.
inline bool HasPendingUndo(const Rollout& rollout) { return !rollout.hooks.pending.empty(); }

// "the undo of hook lb for os-2 on h2 waits for the host's agent".
std::string DescribePendingUndo(const Rollout& rollout, const PendingUndo& undo);

// Nodes that stay drained because a `verify` hook has failed → their hosts.
std::map<std::string, std::string> NodesLeftDrained(const Rollout& rollout);

Status CanWaiveUndo(const Rollout& rollout, const Asked& asked);

// Only the newest rollout of a cluster undoes hooks, or an earlier one could put a node back into
// service that is about to stop. Once `next` is committed, `ended` gets Request::kHandOver.
void InheritUndo(const Rollout& ended, Rollout* next);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOK_UNDO_H_
