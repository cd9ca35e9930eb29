// The connected agents, as the driver and the control services see them.
#ifndef DROVER_CONTROLLER_FLEET_AGENTS_H_
#define DROVER_CONTROLLER_FLEET_AGENTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/operation.h"

namespace drover::fleet {

// One event of an operation, from the agent's journal. It comes again after every reconnect until
// it is acknowledged.
struct OperationEvent {
  OperationId operation_id;
  uint64_t sequence = 0;
  rollout::OperationState state = rollout::OperationState::kAccepted;
  bool is_progress = false;
  rollout::OperationProgress progress;  // where is_progress
  bool is_end = false;
  rollout::OperationEnd end;  // where is_end
};

// What shows that another controller commands this one's agents.
struct Fenced {
  std::string host;          // whose agent has it seen
  uint64_t epoch = 0;        // of the other controller; 0 where the agent does not say
  uint64_t own_epoch = 0;    // of this one
  std::string Text() const;  // a sentence for the log and for operators
};

// Called from the fleet's threads; must not block. Per host the order is the agent's.
class AgentListener {
 public:
  virtual ~AgentListener() = default;
  virtual void OnAgentConnected(const std::string& host) = 0;
  virtual void OnAgentLost(const std::string& host, const std::string& reason) = 0;
  // The host has reported a container with a fault.
  virtual void OnFaultReported(const std::string& /*host*/) {}
  // With a sentence for each. A restarted controller hears of the same ones again.
  virtual void OnBackupsRemoved(const std::string& /*host*/,
                                const std::vector<std::string>& /*texts*/) {}
  // The listener calls Agents::Acknowledge once the event is durable.
  virtual void OnOperationEvent(const std::string& host, const OperationEvent& event) = 0;
  // An agent has obeyed another controller: this one must not act any more, from this call on. It
  // may come from several threads, and beside the other calls.
  virtual void OnFenced(const Fenced& fenced) = 0;
};

struct LogChunk {
  std::vector<std::string> lines;
  bool gap = false;  // output was left out before these lines
};

// See drover.agent.v1.PathError.
struct PathError {
  std::string service, text, own_directory;
};

// What is asked about a project beside its configuration.
struct ProjectQuestion {
  std::vector<std::string> environment_keys;  // whose values are wanted; no other leaves the host
  std::vector<std::string> images;            // that are meant to run: does the policy allow them?
  std::vector<std::string> verbs = {};        // that are meant to be ordered; none: an upgrade's
  // A folder inside those images whose entries are wanted, where a host has the image; empty: none.
  std::string image_folder = {};
  bool processes = false;                        // what runs in each container
  std::vector<std::string> image_paths = {};     // which of these are in those images
  std::vector<std::string> variable_names = {};  // of which only is wanted whether they are set
  // Service → the image that it would get: what would an edit of its files do?
  std::map<std::string, std::string> wanted_images = {};
  std::vector<std::string> compared_services = {};   // whose whole container is compared
  bool pull_images = false;                          // those of `images` that the host lacks
  std::vector<std::string> diagnosed_services = {};  // ServiceView::node
  std::vector<std::string> backed_up_services = {};  // ServiceView::backup
  // ServiceView::restore_obstacle. Without a `name`, the data would only be set aside.
  std::vector<rollout::RestoreVolume> restores = {};
  std::vector<PathError> path_errors = {};  // ServiceView::path_faults
};

struct ImageTags {
  std::vector<std::string> tags;
  std::string no_registry;      // set if they are those of the images on the host: why
  std::string incomplete = {};  // otherwise, why the registry may have other tags too
  bool has_patches = false;     // in spite of that, the next patch numbers are known
};

// A query is UNAVAILABLE both when the agent is not connected and when the agent cannot reach its
// Docker Engine. A payload marks the second case.
inline constexpr char kEngineDownPayload[] = "drover/engine-down";
inline Status EngineDown(const std::string& message) {
  Status status = Unavailable(message);
  status.SetPayload(kEngineDownPayload, {});
  return status;
}
inline bool IsEngineDown(const Status& status) {
  return status.GetPayload(kEngineDownPayload).has_value();
}

// Thread safe; no call blocks.
class Agents {
 public:
  virtual ~Agents() = default;

  // All hosts that are enrolled, connected or not, by name.
  virtual std::vector<rollout::HostView> Hosts() = 0;
  // One of them. The gateway overrides this with a lookup.
  virtual std::optional<rollout::HostView> Host(const std::string& name) {
    for (const rollout::HostView& host : Hosts()) {
      if (host.name == name) return host;
    }
    return std::nullopt;
  }

  // Sends the order with this controller's epoch. UNAVAILABLE where the agent is not connected: the
  // caller sends it again after OnAgentConnected. FAILED_PRECONDITION where the host is cordoned or
  // revoked, NOT_FOUND where there is none of that name.
  virtual Status Start(const rollout::OperationOrder& order) = 0;
  virtual Status Cancel(const std::string& host, const OperationId& id) = 0;
  virtual void Acknowledge(const std::string& host, const OperationId& id, uint64_t sequence) = 0;

  // Resolves a project afresh; `done` is called once, from another thread, DEADLINE_EXCEEDED after
  // `timeout`.
  virtual void InspectProject(const std::string& host, const std::string& project,
                              const ProjectQuestion& question, Millis timeout,
                              std::function<void(StatusOr<rollout::ProjectView>)> done) = 0;

  // Whether a connected agent lets `timeout` pass without an answer. `done` is called once.
  virtual void Ping(const std::string& /*host*/, Millis /*timeout*/,
                    const std::function<void(bool is_silent)>& done) {
    done(false);
  }
  // Whether the host needs an action of its policy. `done` is called as by InspectProject.
  virtual void CheckAction(const std::string& /*host*/, const std::string& /*action*/,
                           Millis /*timeout*/,
                           const std::function<void(StatusOr<rollout::ActionNeed>)>& done) {
    done(Unimplemented("these agents have no actions"));
  }

  // The tags of the repository of `image`. `done` is called as by InspectProject.
  virtual void ListTags(const std::string& /*host*/, const std::string& /*image*/,
                        bool /*host_only*/, Millis /*timeout*/,
                        const std::function<void(StatusOr<ImageTags>)>& done) {
    done(Unimplemented("these agents list no tags"));
  }
  // The time since `image` was built, by its registry.
  virtual void ReadImageAge(const std::string& /*host*/, const std::string& /*image*/,
                            Millis /*timeout*/, const std::function<void(StatusOr<Millis>)>& done) {
    done(Unimplemented("these agents read no registry"));
  }

  // A trial start outside of a rollout. `done` is called as by InspectProject.
  virtual void TryStart(const std::string& /*host*/, const std::string& /*project*/,
                        const rollout::TrialStart& /*trial*/,
                        const std::function<void(StatusOr<rollout::OperationEnd>)>& done) {
    done(Unimplemented("these agents start no trials"));
  }

  // `last_start`: only the lines since somebody last started the container.
  virtual void TailLog(const std::string& host, const std::string& project,
                       const std::string& service, int lines, bool last_start, Millis timeout,
                       std::function<void(StatusOr<LogChunk>)> done) = 0;

  // Follows a log until `sink` returns false or the agent ends it; then `done` is called once.
  virtual void FollowLog(const std::string& host, const std::string& project,
                         const std::string& service, int lines,
                         std::function<bool(const LogChunk&)> sink,
                         std::function<void(Status)> done) = 0;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_AGENTS_H_
