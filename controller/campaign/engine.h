// What the parts of Step() share: the next state as it grows, and what is to be done and told.
#ifndef DROVER_CONTROLLER_CAMPAIGN_ENGINE_H_
#define DROVER_CONTROLLER_CAMPAIGN_ENGINE_H_

#include <string>
#include <utility>
#include <vector>

#include "controller/campaign/step.h"

namespace drover::campaign {

class Engine {
 public:
  Engine(const Campaign& campaign, Time now) : now_(now) { transition_.next = campaign; }

  Campaign& c() { return transition_.next; }
  Time now() const { return now_; }
  Transition Take() { return std::move(transition_); }

  void Do(Action action) { transition_.actions.push_back(std::move(action)); }
  // Says it where it is a change.
  void Enter(Phase phase, const std::string& reason = "");
  void Put(ClusterState& cluster, Standing standing, const std::string& reason = "",
           Wait wait = Wait::kNone, Pause pause = Pause::kNone);
  rollout::Record& Say(const std::string& kind, const std::string& text,
                       const std::string& cluster = "", const std::string& to = "");

 private:
  const Time now_;
  Transition transition_;
};

// Whatever can begin or end now does: clusters, waves, soaks, the campaign.
void Advance(Engine& e);
// No cluster begins from now on; those that have stopped no member wait.
void CloseLine(Engine& e, Phase phase, const std::string& reason);

// Closes the line by the campaign's own decision.
void Stop(Engine& e, const std::string& reason);

// Whether the campaign is being aborted, or `cluster` was skipped.
bool IsLeaving(const Campaign& campaign, const ClusterState& cluster);
// Sends the request, if any, that brings an open rollout closer to what the campaign wants of it.
void Steer(Engine& e, ClusterState& cluster, const RolloutView& view);
// Resumes a rollout that has paused on a failure.
void RetryRollout(Engine& e, ClusterState& cluster);
// Reads the running rollouts, so that each is steered from its current state.
void ReadRollouts(Engine& e);

// Takes a sample if one is due. False if the wave's soak has passed or has nothing to observe.
bool Soaks(Engine& e);
// Discards the sample in progress. The time until the next one does not count.
void InterruptSoak(Campaign& campaign);
// Whether no cluster may begin until the clusters of earlier waves have been seen healthy. Takes a
// sample if one is due.
bool ChecksEarlierWaves(Engine& e);
void OnClusterSeen(Engine& e, const ClusterSeen& seen);
void OnChecked(Engine& e, const Checked& checked);

void OnAsked(Engine& e, const Asked& asked);
void OnRecovered(Engine& e);
void OnRolloutSeen(Engine& e, const RolloutSeen& seen);
void OnPlanned(Engine& e, const Planned& planned);
void Plan(Engine& e, size_t cluster);

// Whether a cluster whose turn has come has not ended.
bool IsUnfinished(const Campaign& campaign);
// Whether what its rollout does still counts.
bool IsAwaited(const ClusterState& cluster);
// The cluster that awaits this rollout; null where none does.
ClusterState* WhoAwaits(Engine& e, const std::string& rollout);
// Whether others of its wave go first, as they may follow it.
bool AwaitsFollowers(const Campaign& campaign, const ClusterState& cluster);
// No further cluster of a wave begins beside one of an earlier wave that is tried again: that may
// show that the others had better stay as they are.
bool AwaitsEarlierWave(const Campaign& campaign, const ClusterState& cluster);
// What is planned or rolls now, without the cluster `except`.
struct Load {
  int clusters = 0, hosts = 0;
};
Load LoadOf(const Campaign& campaign, const ClusterState* except = nullptr);
// Whether the limit of hosts lets `cluster` run beside these.
bool HostsFit(const Limits& limits, const Load& load, const ClusterState& cluster);

}  // namespace drover::campaign

#endif  // DROVER_CONTROLLER_CAMPAIGN_ENGINE_H_
