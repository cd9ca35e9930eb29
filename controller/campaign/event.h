// What happened, as a campaign is told it, and what it asks the driver to do.
//
// An action is performed after the state that it belongs to is durable. None has a row of its own:
// after a restart, Step() works them out of the state and orders them again.
#ifndef DROVER_CONTROLLER_CAMPAIGN_EVENT_H_
#define DROVER_CONTROLLER_CAMPAIGN_EVENT_H_

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "controller/campaign/campaign.h"
#include "controller/rollout/event.h"

namespace drover::campaign {

enum class Request { kStart, kPause, kResume, kApprove, kAbort, kSkip };

struct Asked {
  Request request = Request::kStart;
  std::string by;
  std::string reason = {};
  std::string skip = {};  // of kResume and kSkip: a cluster to leave as it is
  // Of kResume: whatever failed, did not answer or was blocked is tried once more.
  bool retry = false;
  // Of kPause and kAbort: clusters that have stopped a member pause too, at their next batch.
  bool now = false;
  // kApprove: only this cluster, or only the start of this wave.
  std::string cluster = {};
  std::optional<int> wave = {};
  std::string approved_by = {};  // kApprove: an approver or ticket to record
};

// What a plan says, made right before its cluster begins.
struct PlanView {
  enum class Verdict { kReady, kThere, kBlocked, kUnreachable, kBusy };
  Verdict verdict = Verdict::kReady;
  std::string id = {};
  std::string reason = {};
  std::string from = {};
  int hosts = 0;  // of its largest batch
  bool needs_downtime = false;
  bool calms_down = false;  // of kBlocked: only shards that still move block it
  bool followed = false;    // others may replicate from it, and its version changes
  // Of kReady: it may not begin before; `reason` says so.
  std::optional<Time> opens_at = {};
  Wait wait = Wait::kOtherWork;  // kBusy
  rollout::ReleaseLookup lookup = {};
};
struct Planned {
  size_t cluster = 0;
  int attempt = 0;
  PlanView plan;
};

// A rollout as it is committed.
struct RolloutView {
  enum class State {
    kNone,  // there is none of that id: its start did not happen
    kRuns,
    kPaused,  // a person or the campaign asked for it
    kBroken,  // it paused by a failure
    kSucceeded,
    kFailed,
    kAborted,
    kRefused,  // nothing was touched
    kUnreachable,
    kStale,  // refused, and a new plan may start
    kBusy    // refused for now; see `wait`
  };
  State state = State::kRuns;
  // Grows with each commit of it: reads that overtake each other do no harm.
  uint64_t sequence = 0;
  bool touched = false;  // it has stopped a member
  bool ending = false;   // of kRuns: it is cleaning up to fail or abort
  bool settles = false;  // of kRuns: it puts back what it changed, then pauses
  std::string reason = {};
  std::string target = {};       // the version at its end
  bool at_last_version = true;   // no further hop follows
  bool held = false;             // by the campaign
  bool operator_pause = false;   // it has, or will have, to be resumed by an operator
  bool anonymous_pause = false;  // an earlier release paused it, for an operator or the campaign
  Pause pause = Pause::kHeld;    // kPaused
  std::string denied_by = {};
  Wait wait = Wait::kOtherWork;  // kBusy
};
struct RolloutSeen {
  std::string id;
  RolloutView rollout;
  bool answers = false;  // AskRollout
};
// Somebody says that a rollout has changed. Nothing is believed: it is read.
struct RolloutNoticed {
  std::string id;
};
// What was ordered of a rollout was not done, or nobody knows: the controller's disk was full, say.
struct Unanswered {
  std::string id;
  bool answers = false;  // AskRollout
};

// A look at a cluster during a soak. `wrong` is empty where all is well.
struct ClusterSeen {
  size_t cluster = 0;
  int sample = 0;
  std::string wrong;
};
// What the address of Campaign::check said of a wave; `wrong` is empty where it may go on.
struct Checked {
  int sample = 0;
  std::string wrong;
};
struct Tick {};
// The first event after a start of the controller.
struct Recovered {};

using EventBody = std::variant<Asked, Planned, RolloutSeen, RolloutNoticed, Unanswered, ClusterSeen,
                               Checked, Tick, Recovered>;
struct Event {
  Time at{};
  EventBody body;
};

// An action with `partners` is not performed while one of them has an open rollout or a job.
struct PlanCluster {  // → Planned
  size_t cluster = 0;
  int attempt = 0;
  rollout::PlanRequest request;
  std::vector<std::string> partners = {};
};
// Starting twice is one start: a plan's id is its rollout's.
struct StartRollout {  // → RolloutSeen or Unanswered
  std::string id;
  std::string cluster = {};
  std::vector<std::string> partners = {};
};
struct ReadRollout {  // → RolloutSeen or Unanswered
  std::string id;
};
struct AskRollout {  // → RolloutSeen or Unanswered
  std::string id;
  rollout::Asked asked;
  std::vector<std::string> partners = {};
};
struct LookAtCluster {  // → ClusterSeen
  size_t cluster = 0;
  std::string name;
  std::string plan;  // of its last hop
  Millis soaked{};   // since it came to the target
  int sample = 0;
};
struct AskCheck {  // → Checked
  int sample = 0;
  std::string url;
};
struct SetTimer {  // → Tick
  Time at{};
};
using Action = std::variant<PlanCluster, StartRollout, ReadRollout, AskRollout, LookAtCluster,
                            AskCheck, SetTimer>;

}  // namespace drover::campaign

#endif  // DROVER_CONTROLLER_CAMPAIGN_EVENT_H_
