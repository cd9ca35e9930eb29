// Hooks: `around` before a node stops, `verify` once it has recovered, and the undo of `around`.
// All their actions are in kHookSlot, with at most one operation for each node.
#ifndef DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOKS_H_
#define DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOKS_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/engine.h"
#include "controller/rollout/flow.h"

namespace drover::rollout {

// hooks.cc: `run` and `verify`

// True if the event was the result of a hook's action. Notes what other events say about hooks.
bool OnHookEvent(Engine& e, const EventBody& event);
// True while the batch waits for its hooks, or if it has moved on because of them.
bool AwaitsHooks(Engine& e, const std::vector<int>& batch);
// For nodes that skip FREEZE. True while their hooks run; they then pass the gate again.
bool RunsHooksAtGate(Engine& e, const std::vector<int>& nodes);
// The last rule of every stop gate.
RuleVerdict HooksAllowStop(const StopGate& gate);
// The batch has recovered. True if it is not finished yet: AwaitsHooks finishes it.
bool BeginsVerification(Engine& e, const std::vector<int>& batch);

// hook_undo.cc

// In every phase, also after the end: orders each undo that is due, and sets the hooks' timer.
void AdvanceUndo(Engine& e);
// True while the rollout waits for an undo: in FINISHING for its success, otherwise for one try.
bool AwaitsUndo(Engine& e);
// Whether an undo of this rollout is due, can be ordered and has not ended once.
bool HasUntriedUndo(const Engine& e);
// What keeps the next node from stopping; empty if nothing does.
std::string BlockingUndo(const Engine& e);
void OnUndoEnded(Engine& e, const OperationOrder& order, const OperationEnd& end);
void OnServingSeen(Engine& e, const Outstanding& asked, const EventBody& seen);
// An event for a rollout that has ended with a pending undo.
void OnEventAfterEnd(Engine& e, const EventBody& event);
void WaiveUndo(Engine& e, const Asked& asked);

// hook_orders.cc: what both use

// The node as an undo names it.
PendingUndo UndoFor(const PlannedMember& member, const std::string& hook);
bool IsOrderFor(const OperationOrder& order, const PendingUndo& node);
// The node's index among the plan's members; -1 if it is none of them.
int MemberOf(const Engine& e, const PendingUndo& node);
// Null if no hook is ordered for the node.
const OperationOrder* HookOrderOf(const Rollout& rollout, const PendingUndo& node);
OperationId OrderHook(Engine& e, const PendingUndo& hook, HookPart part);
// "the undo of hook lb for os-2 on h2".
std::string DescribeHook(const PendingUndo& hook, HookPart part);
void WaitForHook(Engine& e, const PendingUndo& hook, HookPart part);
// For a stop without a gate. An undo that is under way may still say that the node serves.
Flow AwaitHookBeforeStop(Engine& e, int i);
void EndHookWait(Engine& e);
void SayHookEnded(Engine& e, const OperationOrder& order, const OperationEnd& end);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOKS_H_
