// The stop gate: an ordered list of named rules that a batch passes before its nodes stop.
#ifndef DROVER_CONTROLLER_ROLLOUT_STOP_GATE_H_
#define DROVER_CONTROLLER_ROLLOUT_STOP_GATE_H_

#include <vector>

#include "controller/rollout/planning/gates.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

class Engine;

// One evaluation. A batch passes twice: before allocation is restricted, and after the flush.
struct StopGate {
  Engine& e;
  std::vector<int> batch;  // a rule may narrow it
  const World& world;
  MemberStep next;
  const char* rule = "";  // the one being evaluated

  bool IsFirstPass() const { return next == MemberStep::kFreeze; }
  // Whether `verdict` holds. If not, the rollout waits, and pauses once nothing changes any more.
  bool Require(const GateVerdict& verdict) const;
};

// A rule that does not pass has decided what happens instead: a wait, a pause or another batch.
struct GateRule {
  const char* name;
  bool (*passes)(StopGate& gate);
};

// Runs the rules for every kind of rollout, then those of its strategy.
void OnGate(StopGate gate);

// Rules that several strategies use.
bool ClusterAnswers(StopGate& gate);
bool AgentsAreConnected(StopGate& gate);
bool NodesNeedAStop(StopGate& gate);
bool NoTaskIsInterrupted(StopGate& gate);

// Only `group` is worked on now; the rest of the batch follows.
void WorkOnlyOn(Engine& e, const std::vector<int>& batch, const std::vector<int>& group);
// The other batches with work left: the later ones, then those that were postponed.
std::vector<int> BatchesLeft(const Engine& e);
std::vector<int> MembersLeft(const Engine& e, int batch);
void TakeUp(Engine& e, int batch);
// Whether the whole batch has been awaited long enough for a part of it to go first.
bool HasWaitedLong(const Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_STOP_GATE_H_
