// A node has failed in its new container. If that loses nothing, its backup and its previous
// container return, and the pause starts it. See docs/adr/2026-12-27-return-to-service.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_RETURNING_RETURN_TO_SERVICE_H_
#define DROVER_CONTROLLER_ROLLOUT_RETURNING_RETURN_TO_SERVICE_H_

#include <string>

#include "controller/rollout/engine.h"
#include "controller/rollout/flow.h"

namespace drover::rollout {

// Call it before the pause for a failed node.
Flow AdvanceReturn(Engine& e);
bool IsPartOfReturn(const MemberState& m, const Verb& verb);
void OnReturnOperationEnded(Engine& e, int i, const Verb& verb, const OperationEnd& end);
// The cluster, right before node `i` is stopped or restored.
void OnReturnObserved(Engine& e, int i, const World& world);
// After a restart of the controller, so that AdvanceReturn requests them again. An agent would
// answer with the earlier result, and the node may have served clients since.
void DropPendingComparisons(Engine& e);
// For the reason of the pause; empty if no return was tried.
std::string DescribeReturn(Engine& e);

bool MayBeHalfRestored(const MemberState& m);
// On a resume. It waits if a data directory may be half restored: the return is finished first.
Flow ResumeReturn(Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_RETURNING_RETURN_TO_SERVICE_H_
