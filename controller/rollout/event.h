// What happened, as the engine is told it. Time comes in with the event; the engine has no clock.
#ifndef DROVER_CONTROLLER_ROLLOUT_EVENT_H_
#define DROVER_CONTROLLER_ROLLOUT_EVENT_H_

#include <string>
#include <variant>
#include <vector>

#include "controller/rollout/action.h"
#include "controller/rollout/planning/plan.h"
#include "controller/rollout/writes/retained_writes.h"

namespace drover::rollout {

enum class Request {
  kStart,
  kPause,
  kResume,
  kAbort,
  kApprove,
  // A paused rollout leaves what is left to the rollback that undoes it.
  kHandOver,
  // Ends it at once, whatever is left to clean up.
  kClose,
  // Records that an approval was refused. The rollout keeps waiting for one.
  kDeny,
  // Drops the pending undo of hooks: of the node `skip`, or of all. Also after the end.
  kWaiveUndo,
  // Lets the nodes of a drained host start again.
  kUndrain
};

struct Asked {
  Request request = Request::kStart;
  std::string by;
  std::string reason;
  // Of kResume: the name of a member to leave as it is; empty: none.
  std::string skip = {};
  // Of kResume: its first member may stop outside of the cluster's windows; `reason` says why.
  bool outside_window = false;
  // Of kApprove: who or what gave the approval, for the record ("CHG0042"); never a role.
  std::string approved_by = {};
  // Of kApprove: it answers the question of a rule or a point of no return, and nothing else.
  bool only_answers = false;
  // kPause and kResume: the campaign that adds or releases its own hold.
  std::string campaign = {};
  // kResume: it retries after a failure, and releases no other hold.
  bool only_failure = false;
};
struct AgentConnected {
  std::string host;
};
struct AgentLost {
  std::string host, reason;
};
struct OperationProgressed {
  OperationId id;
  OperationProgress progress;
};
struct OperationEnded {
  OperationId id;
  OperationEnd end;
};
struct Observed {
  ActionId id;  // empty: the controller inspected a paused rollout's nodes before a request
  World world;
  std::string no_revert = {};  // for a rollback that is reverting: why its revert has no plan
};
struct SnapshotSeen {
  ActionId id;
  SnapshotView snapshot;
  std::string error;
  // Once it has finished: planned indexes that it lacks, and the cluster too.
  std::vector<std::string> deleted = {};
  // Once it has succeeded: why the cluster would not restore it, or else what the trial has shown.
  std::string defect = {};
  RestoreTrial trial = {};
};
struct CallEnded {
  ActionId id;
  std::string error;  // empty: done
  // ClearArchived: of the settings that are gone. DeleteSnapshot: what stays behind, a sentence.
  std::vector<std::string> names = {};
};
struct HealthSeen {
  ActionId id;
  HealthView health;
  std::string error;
};
struct NodesSeen {
  ActionId id;
  std::vector<NodeView> nodes;
  std::string error;
  // Who answers at each endpoint: after an error, and while the UUID of the cluster is unknown.
  std::vector<EndpointView> endpoints = {};
  ContainerReports reports = {};
};
struct ContainerSeen {
  ActionId id;
  bool connected = false;  // the agent is connected and answered; else `container` is from before
  std::optional<ContainerView> container;
  std::string no_answer = {};   // why ReadContainer::url did not answer 200; empty: it did
  std::string file_image = {};  // what its Compose files name; only if it was read fresh
  std::string error = {};       // why a fresh read failed
  bool engine_down = false;     // the agent answered, and cannot reach its Docker Engine
  bool outdated = false;        // Compose would create another container; only if it was read fresh
  std::string return_backup = {};  // as in ServiceView; the same
};
// An agent has reported by itself. The event may get lost, so every gate reads the reports too.
struct ContainersReported {
  ContainerReports reports;
};
struct LogSeen {
  ActionId id;
  std::vector<std::string> lines;
};
struct CopyProgressed {
  ActionId id;
  uint64_t done = 0, total = 0;  // documents
};

struct CopyEnded {
  ActionId id;
  CopyResult copy = {};
  std::string error = {};  // why it has broken off
  bool may_pass = false;   // that error
  bool is_open = false;    // the cluster that should be closed
  WriteMarks backup = {};  // if it has read these, it has copied nothing yet
  bool is_down = false;    // the older version did not answer after the error
};

struct TimerFired {
  ActionId id;
};
// The first event after a start of the controller: what was outstanding is performed again.
struct Recovered {};

// One line of the rollout's history, for people and programs (drover events).
struct Record {
  std::string kind;  // "rollout.state", "member.step", "operation.ended", …
  std::string member, host;
  std::string text;
  std::map<std::string, std::string> fields;
  bool operator==(const Record&) const = default;
};

// After the end of a rollback: a copy of its retained writes has ended, or they are given up.
struct WritesUpdated {
  WritesState state = WritesState::kMissing;
  CopyResult copy = {};
  Record record = {};
};

using EventBody =
    std::variant<Asked, AgentConnected, AgentLost, OperationProgressed, OperationEnded, Observed,
                 SnapshotSeen, CallEnded, HealthSeen, NodesSeen, ContainerSeen, LogSeen, TimerFired,
                 Recovered, ContainersReported, WritesUpdated, CopyProgressed, CopyEnded>;

struct Event {
  Time at{};
  EventBody body;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_EVENT_H_
