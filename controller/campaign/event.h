// What happened, as a campaign is told it, and what it asks the driver to do.
//
// An action is performed after the state that it belongs to is durable. None has a row of its own:
// after a restart, Step() works them out of the state and orders them again.
#ifndef DROVER_CONTROLLER_CAMPAIGN_EVENT_H_
#define DROVER_CONTROLLER_CAMPAIGN_EVENT_H_

#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "controller/campaign/campaign.h"
#include "controller/rollout/event.h"

namespace drover::campaign {

enum class Request { kStart, kPause, kResume, kApprove, kAbort };

struct Asked {
  Request request = Request::kStart;
  std::string by;
  std::string reason = {};
  std::string skip = {};  // of kResume: a cluster to leave as it is
  // Of kResume: whatever failed, did not answer or was blocked is tried once more.
  bool retry = false;
  // Of kPause and kAbort: clusters that have stopped a member pause too, at their next batch.
  bool now = false;
};

// What a plan says, made right before its cluster begins.
struct PlanView {
  enum class Verdict { kReady, kThere, kBlocked, kUnreachable, kBusy };
  Verdict verdict = Verdict::kReady;
  std::string id = {};
  std::string reason = {};
  std::string from = {};
  int hosts = 0;                     // of its largest batch
  std::set<std::string> needs = {};  // what has to be approved for it
  bool calms_down = false;           // of kBlocked: only shards that still move block it
  bool followed = false;             // others replicate from it, and its version changes
  // Of kReady: it may not begin before; `reason` says so.
  std::optional<Time> opens_at = {};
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
    kBusy    // refused: another rollout of the cluster runs
  };
  State state = State::kRuns;
  // Grows with each commit of it: reads that overtake each other do no harm.
  uint64_t sequence = 0;
  bool touched = false;  // it has stopped a member
  bool pausing = false;  // of kRuns: it was asked to pause
  bool settles = false;  // of kRuns: it puts back what it changed, then pauses
  std::string reason = {};
  std::string target = {};       // the version at its end
  bool at_last_version = true;   // no further hop follows
  bool awaits_approval = false;  // only a request to the rollout itself continues it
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
};

// A look at a cluster during a soak. `wrong` is empty where all is well.
struct ClusterSeen {
  size_t cluster = 0;
  std::string wrong;
};
// What the address of Campaign::check said of a wave; `wrong` is empty where it may go on.
struct Checked {
  int wave = 0;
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

struct PlanCluster {  // → Planned
  size_t cluster = 0;
  int attempt = 0;
  rollout::PlanRequest request;
};
// Starting twice is one start: a plan's id is its rollout's.
struct StartRollout {  // → RolloutSeen or Unanswered
  std::string id;
};
struct ReadRollout {  // → RolloutSeen or Unanswered
  std::string id;
};
struct AskRollout {  // → RolloutSeen or Unanswered
  std::string id;
  rollout::Request request = rollout::Request::kPause;
};
struct LookAtCluster {  // → ClusterSeen
  size_t cluster = 0;
  std::string name;
  std::string plan;  // of its last hop
  Millis soaked{};   // since it came to the target
};
struct AskCheck {  // → Checked
  int wave = 0;
  std::string url;
};
struct SetTimer {  // → Tick
  Time at{};
};
using Action = std::variant<PlanCluster, StartRollout, ReadRollout, AskRollout, LookAtCluster,
                            AskCheck, SetTimer>;

}  // namespace drover::campaign

#endif  // DROVER_CONTROLLER_CAMPAIGN_EVENT_H_
