// The stop gate: an ordered list of named rules that a batch passes before its nodes stop. A rule
// only returns a verdict; ApplyVerdict carries it out.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_STOP_GATE_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_STOP_GATE_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "controller/rollout/planning/gates.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

class Engine;

// One evaluation. A batch passes twice: before allocation is restricted, and after the flush.
struct StopGate {
  const Engine& e;
  std::vector<int> batch;
  const World& world;
  bool first_pass = true;
};

namespace verdict {

struct Pass {
  std::vector<int> only = {};  // if not empty, the rest of the batch follows later
};
// For the cluster to change. The rollout pauses once the reasons stay the same for too long.
struct Wait {
  std::vector<std::string> reasons;
  bool for_recovery = true;  // if not, shards that recover are no progress
};
// The cluster could not be observed.
struct WaitForAnswer {};
// For another rollout, which has its own timeout.
struct WaitForRollout {
  std::string reason;
  WaitKind kind = WaitKind::kGate;
  Millis retry{};
};
// For a time, or for a node that has its own timeout.
struct WaitUntil {
  std::string reason;
  WaitKind kind = WaitKind::kGate;
  Millis retry{};
  Time until{};
};
// The observation no longer fits the batch, which starts over.
struct Retry {};
struct Reorder {
  std::vector<int> first = {}, later = {};  // nodes of the current batch
  std::optional<int> batch = {};            // or another batch to go first
  // Of the event that announces it; without a text there is none.
  std::string text = {};
  std::map<std::string, std::string> fields = {};
};
// Other work takes the place of this stop.
struct DoFirst {
  std::function<void(Engine&)> work;
};
struct Pause {
  std::string reason;
  PauseCause cause = PauseCause::kFailure;
};
struct End {
  Phase phase = Phase::kFailed;
  std::string reason;
  std::optional<CheckResult> blocking_check = {};
};

}  // namespace verdict

using RuleVerdict = std::variant<verdict::Pass, verdict::Wait, verdict::WaitForAnswer,
                                 verdict::WaitForRollout, verdict::WaitUntil, verdict::Retry,
                                 verdict::Reorder, verdict::DoFirst, verdict::Pause, verdict::End>;

// Pass, or wait for its reasons.
RuleVerdict Require(const GateVerdict& condition);

struct GateRule {
  const char* name;
  RuleVerdict (*decide)(const StopGate& gate);  // null: the rule only records
  // Stores what the observation shows, after the decision and before its effect.
  void (*record)(Engine& e, const StopGate& gate) = nullptr;
};

// True if the batch passes. `rule` is the name that a wait shows.
bool ApplyVerdict(Engine& e, StopGate* gate, const char* rule, const RuleVerdict& decision);

// Runs the rules for every kind of rollout and those of its strategy, until one does not pass.
void OnGate(Engine& e, const World& world, bool first_pass);

// Rules that several strategies use.
RuleVerdict ClusterAnswers(const StopGate& gate);
RuleVerdict AgentsAreConnected(const StopGate& gate);
RuleVerdict NodesNeedAStop(const StopGate& gate);

// The other batches with work left: the later ones, then those that were postponed.
std::vector<int> BatchesLeft(const Engine& e);
std::vector<int> MembersLeft(const Engine& e, int batch);
// Only `group` is worked on now; the rest of the batch follows.
void WorkOnlyOn(Engine& e, const std::vector<int>& batch, const std::vector<int>& group);
// Whether the whole batch has been awaited long enough for a part of it to go first.
bool HasWaitedLong(const Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_STOP_GATE_H_
