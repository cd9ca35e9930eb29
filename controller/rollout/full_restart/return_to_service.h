// The new version has failed while the whole cluster is down. If no shard was opened, no client can
// have written: the backups and the previous containers return, and the pause starts them. See
// docs/adr/2026-12-27-return-to-service.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_RETURN_TO_SERVICE_H_
#define DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_RETURN_TO_SERVICE_H_

#include <string>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Call it when a failed batch has come to rest. True while the return has something to do.
bool AdvanceReturn(Engine& e);
// False if the operation is no part of a return.
bool OnReturnOperationEnded(Engine& e, int i, const Verb& verb, const OperationEnd& end);
// After a restart of the controller, so that AdvanceReturn requests them again. An agent would
// answer with the earlier result, and the node may have served clients since.
void DropPendingComparisons(Engine& e);
// For the reason of the pause; empty if no return was tried.
std::string DescribeReturn(Engine& e);

// On a resume. True if a data directory may be half restored: then the return is finished first.
bool ResumesReturn(Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_FULL_RESTART_RETURN_TO_SERVICE_H_
