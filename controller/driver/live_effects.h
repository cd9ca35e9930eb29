// Performs actions on real agents and clusters.
#ifndef DROVER_CONTROLLER_DRIVER_LIVE_EFFECTS_H_
#define DROVER_CONTROLLER_DRIVER_LIVE_EFFECTS_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "common/base/executor.h"
#include "controller/driver/clusters.h"
#include "controller/driver/effects.h"
#include "controller/driver/world_observer.h"
#include "controller/driver/write_copier.h"
#include "controller/fleet/agents.h"
#include "controller/rollout/event.h"

namespace drover::driver {

// What the answer of an agent that was asked says of a container. An Engine that is down says
// nothing of it, which counts as no answer; of a project that cannot be resolved only a container
// that is there is known.
rollout::ContainerSeen SeenAfresh(const StatusOr<rollout::ProjectView>& project,
                                  const std::string& service);

// Perform is called on the event loop; results come back through `report`, from any thread.
class LiveEffects final : public Effects {
 public:
  using Report = std::function<void(const RolloutId&, rollout::EventBody)>;

  // All must outlive the effects. `loop` runs the timers.
  LiveEffects(Clusters& clusters, fleet::Agents& agents, WorldObserver& observer, Executor& loop,
              Clock& clock, Report report);
  ~LiveEffects() override;

  void Perform(const rollout::Rollout& rollout, const rollout::Outstanding& action) override;

  // It outlives every call of Perform. Without one, no write can be copied.
  void SetCopier(WriteCopier* copier) { copier_ = copier; }

  // No action begins from here on, and nothing is reported any more. Does not wait.
  void Fence() { stopped_ = true; }

  // Calls that wait end soon; nothing is reported any more.
  void Stop();

 private:
  struct Job;
  struct Performer;
  struct SnapshotPoll;
  // Runs `call` on one of `workers` with the cluster's client; a client that cannot be made is
  // `failed`.
  void OnCluster(Executor& workers, const Job& job,
                 std::function<rollout::EventBody(opensearch::ClusterApi&)> call,
                 std::function<rollout::EventBody(const std::string& error)> failed);
  void FollowSnapshot(const Job& job, const rollout::TakeSnapshot& order);
  void PollSnapshot(SnapshotPoll poll);
  void StartOperation(const Job& job, const rollout::OperationOrder& order);
  void ReadContainer(const Job& job, const rollout::ReadContainer& read);
  // Adds what the member's own address says.
  void AskMember(const Job& job, const rollout::ReadContainer& read, rollout::ContainerSeen seen);
  void ReadContainerAfresh(const Job& job, const rollout::ReadContainer& read);
  void ReadLog(const Job& job, const rollout::ReadLog& read);

  Clusters& clusters_;
  fleet::Agents& agents_;
  WorldObserver& observer_;
  Executor& loop_;
  Clock& clock_;
  Report report_;
  WriteCopier* copier_ = nullptr;
  std::atomic<bool> stopped_{false};
  // What rollouts ask, and what each member of their batches waits for: those can be hundreds, and
  // nobody's settings come back later for it.
  Executor calls_, waits_;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_LIVE_EFFECTS_H_
