// What a rollout or one of its nodes is waiting for.
#ifndef DROVER_CONTROLLER_ROLLOUT_WAIT_H_
#define DROVER_CONTROLLER_ROLLOUT_WAIT_H_

#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace drover::rollout {

// The numbers are stored: add new values at the end.
enum class WaitKind {
  kOther,  // stored by an earlier release; the subject is its text
  kGate,
  kHosts,
  kOperator,
  kApproval,
  kCleanup,
  kServing,
  kCluster,
  kObservation,
  kRequest,
  kRefusedRequest,
  kSettings,
  kRestoredSettings,
  kLateRequest,
  kFlush,
  kGreen,
  kPrimaries,
  kShardCopies,
  kVote,
  kSnapshot,
  kNodeLeaves,
  kNodeJoins,
  kNodeRejoins,
  kNodeOrAgent,
  kAgentConnects,
  kAgentAnswers,
  kOperation,
  kEngine,
  kRegistry,
  kImages,
  kContainerStarts,
  kContainerHealthy,
  kRetry,
  kFenced,
  kWindow,
  kHook,
  kDrained,
  kUndrain,
  kNodeAnswers,
  kStaysHealthy,
  kCopy,
};

// The subject of kServing while a container serves, and only has to keep that up.
inline constexpr char kSteadyWait[] = "steady";

// What ends a wait. Two waits with the same condition are the same wait.
struct WaitCondition {
  WaitKind kind = WaitKind::kOther;
  std::string subject = {};  // a host, version, operation or ID, depending on the kind
  bool operator==(const WaitCondition&) const = default;
};

struct Wait {
  std::string reason;
  Time since{};
  std::optional<Time> until;
  WaitCondition ends_when;
  // The previous wait. A request that is retried alternates with the wait for its refusal to end.
  WaitCondition before = {};
  Time before_since{};
  // The reasons that events have reported already.
  std::vector<std::string> told = {};
  bool operator==(const Wait&) const = default;
};

inline bool WaitsFor(const std::optional<Wait>& wait, WaitKind kind) {
  return wait && wait->ends_when.kind == kind;
}

// Completes "this ends when …".
std::string EndsWhen(const Wait& wait);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_WAIT_H_
