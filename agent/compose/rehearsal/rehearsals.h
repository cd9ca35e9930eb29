// Throw-away containers made after a service's own, which the controller talks to through the
// agent: what the query Rehearse asks.
#ifndef DROVER_AGENT_COMPOSE_REHEARSAL_REHEARSALS_H_
#define DROVER_AGENT_COMPOSE_REHEARSAL_REHEARSALS_H_

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "agent/compose/operations/retained_data.h"
#include "agent/compose/verbs.h"
#include "agent/docker/container_http.h"
#include "agent/docker/engine.h"
#include "agent/policy/policy_file.h"
#include "agent/process/command_runner.h"
#include "common/base/status.h"
#include "drover/agent/v1/rehearsal.pb.h"

namespace drover::agent {

// Of every container that is one; its value is the rehearsal's id.
inline constexpr char kRehearsalLabel[] = "drover.rehearsal";
// Its value is the directory of the agent that made the container. An Engine can have several.
inline constexpr char kRehearsalOwnerLabel[] = "drover.rehearsal.owner";

// One at a time an agent. Thread safe; the Engine is asked from the callers' threads and from the
// one thread that prepares the container.
class Rehearsals {
 public:
  struct Parts {
    Engine* engine = nullptr;
    PolicyFile* policy = nullptr;
    // The container of a service of a project that the policy allows.
    std::function<StatusOr<ContainerDetail>(const std::string& project, const std::string& service)>
        member;
    std::function<Status(const std::string& image, const HostVerbs::Progress& progress,
                         const StopRequest& stop)>
        pull;
    // For a copy: of the container that is there if the order says `current`, else of the next one.
    std::function<StatusOr<ContainerPreview>(const v1::StartRehearsal& order,
                                             const ContainerDetail& member,
                                             const std::string& image_id, const StopRequest& stop)>
        define;
    RetainedData* retained = nullptr;
    std::string directory;  // for a copy, and for files of settings
    std::function<SteadyTime()> now = std::chrono::steady_clock::now;
  };

  explicit Rehearsals(Parts parts);
  // Ends the one that is there, unless it is to be kept.
  ~Rehearsals();

  // PERMISSION_DENIED where the policy allows it not; UNKNOWN_SERVICE as VerbError for an id that
  // is not the present one's; UNAVAILABLE where the container does not answer.
  StatusOr<v1::Rehearsed> Answer(const v1::Rehearse& query);

  // To be called every few seconds: removes what an earlier agent left, and the container whose
  // lease is over or whose copy fills a disk. Returns whether the host's report has changed.
  bool Tend();
  void AddKept(v1::HostReport* report);

 private:
  struct Present;

  StatusOr<v1::Rehearsal> Start(const std::string& id, const v1::StartRehearsal& order);
  StatusOr<v1::Rehearsal> Look(const std::string& id);
  StatusOr<v1::RehearsalAnswer> Call(const std::string& id, const v1::CallRehearsal& call);
  Status End(const std::string& id, bool keep);

  Status CheckOrder(const std::string& id, const v1::StartRehearsal& order) const;
  // Runs on the rehearsal's own thread.
  void Prepare(Present& present, const ContainerDetail& member);
  Status Make(Present& present, const ContainerDetail& member);
  // Both return the ID of the container that they have started.
  StatusOr<std::string> StartEmpty(Present& present, const ContainerDetail& member,
                                   const std::string& image);
  StatusOr<std::string> StartOnCopy(Present& present, const ContainerDetail& member,
                                    const std::string& image);
  // The present one, its lease extended.
  StatusOr<std::shared_ptr<Present>> Find(const std::string& id);
  // Stops what prepares it and removes it.
  Status Remove(const std::shared_ptr<Present>& present);
  // Removes this agent's containers but that of the rehearsal `but`; empty: each, and the copy.
  Status Sweep(const std::string& but);
  Status RemoveContainers(const std::string& but);
  std::map<std::string, std::string> Labels(const std::string& id) const;

  const Parts parts_;
  // Held while one begins or ends.
  std::mutex turn_;
  bool swept_ = false;     // guarded by turn_
  std::string last_kept_;  // the container that Tend saw; guarded by turn_
  std::mutex mutex_;
  std::shared_ptr<Present> present_;  // guarded by mutex_, and what changes in it
};

// The container that `order` asks for.
NewContainer MadeAfter(const ContainerDetail& member, const std::string& id,
                       const v1::StartRehearsal& order);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_REHEARSAL_REHEARSALS_H_
