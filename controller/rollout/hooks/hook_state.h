// What a rollout remembers of its hooks.
#ifndef DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOK_STATE_H_
#define DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOK_STATE_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace drover::rollout {

// The numbers are stored.
enum class HookStage { kNone, kRunning, kApplied, kVerifying, kVerified };

// How far a node of the current batch has come with its hooks.
struct MemberHooks {
  HookStage stage = HookStage::kNone;
  int next = 0;  // index in `around` or `verify`
  // Of that hook: how often it failed, and how often its agent did not start it.
  int failures = 0, refusals = 0;
  OperationId operation = {};  // empty if none is outstanding
  Time not_before{};
  bool operator==(const MemberHooks&) const = default;
};

// Recorded before a hook's `run` is ordered, and kept until its `undo` has succeeded for a node
// that serves. It outlives the rollout, and passes to the cluster's next one.
struct PendingUndo {
  std::string hook = {}, key = {};
  std::string node = {}, node_id = {}, host = {}, project = {}, service = {};
  std::optional<Time> due_since = std::nullopt;  // unset while the rollout works on the node
  std::optional<bool> serving = std::nullopt;    // for the next try; unset: to be observed
  Time next_try{};
  bool left_out = false;    // `undo` has succeeded with DROVER_SERVING=no
  bool unverified = false;  // a `verify` hook has failed, so the node does not count as serving
  std::string error = {};   // of the last try
  std::vector<std::string> output = {};
  bool operator==(const PendingUndo&) const = default;
};

struct HookState {
  std::vector<MemberHooks> members = {};        // like Plan::members, or empty
  std::vector<PendingUndo> pending = {};        // in the order of their runs
  std::map<std::string, Millis> timeouts = {};  // by hook: the longest that a host has reported
  bool operator==(const HookState&) const = default;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_HOOKS_HOOK_STATE_H_
