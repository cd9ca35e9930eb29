// The steps of a rollout that drains a host. Each function does nothing, or returns false, for any
// other rollout.
#ifndef DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAINING_H_
#define DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAINING_H_

#include <string>
#include <vector>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Whether a node that stops now waits at HELD.
bool StopsToHold(const Engine& e);

// The gate's first rule: the rollout ends if another one of the drain has.
RuleVerdict DrainGoesOn(const StopGate& gate);
void ForgetDrainGate(Engine& e, const StopGate& gate);
// Once its own rules pass, it tells the other clusters on the host, and waits for their gates.
RuleVerdict OtherGatesAreOpen(const StopGate& gate);
void RecordDrainGate(Engine& e, const StopGate& gate);

// In ROLLING: true if the drain has decided what the batch does now.
bool AdvanceDrain(Engine& e, const std::vector<int>& batch);
// An observation while the batch is at HELD.
void OnHeldObserved(Engine& e, const World& world);
// True if the result was the drain's to handle.
bool OnDrainOperationEnded(Engine& e, int i, const Verb& verb, const OperationEnd& end);

void Undrain(Engine& e, const std::string& by);
// Lets held nodes start once their host is back.
void ReleaseDrain(Engine& e);

// Records whether the maintenance has left the host unfit for later rollouts.
void CheckReturnedHost(Engine& e, const World& world);
// Ends any rollout whose nodes are all done. A drain fails if that check has found a problem.
void EndWithNodesDone(Engine& e);

// host_action.cc, for the drain's first rollout.
// Every node on the host is down. Returns why the action cannot run; empty if it was ordered.
std::string OrderAction(Engine& e, const HostView& host);
// `host` may be null.
void WatchAction(Engine& e, const HostView* host);
void OnActionEnded(Engine& e, const OperationEnd& end);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_DRAIN_DRAINING_H_
