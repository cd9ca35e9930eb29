// A campaign in a world of stand-ins: clusters whose rollouts last as long and end as they were
// drawn, a controller that dies at any moment, an operator who answers.
#ifndef DROVER_TESTS_UNIT_CAMPAIGN_CAMPAIGN_WORLD_H_
#define DROVER_TESTS_UNIT_CAMPAIGN_CAMPAIGN_WORLD_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/campaign/step.h"

namespace drover::campaign {

// The same numbers on every machine.
class Random {
 public:
  explicit Random(uint64_t seed) : state_(seed * 2'654'435'761U + 88'172'645'463'325'252U) {}
  // 0 … below-1.
  int Below(int below) {
    state_ ^= state_ << 13U;
    state_ ^= state_ >> 7U;
    state_ ^= state_ << 17U;
    return static_cast<int>(state_ % static_cast<uint64_t>(below));
  }
  bool Chance(int percent) { return Below(100) < percent; }

 private:
  uint64_t state_;
};

struct FakeCluster {
  int hops = 1;      // to the target
  int silences = 0;  // how often it does not answer before it does
  bool blocked = false;
  bool needs_downtime = false;
  int failing_hop = -1;  // whose first rollout fails
  int hosts = 1;
  int busy_looks = 0;  // somebody else's rollout ends after so many plans
  int windows = 0;     // how many plans meet a closed window
  bool followed = false;

  int done = 0;  // hops
};

struct FakeRollout {
  int cluster = 0;
  bool touched = false, held = false, pause_asked = false, paused = false, broken = false;
  bool ended = false, succeeded = false, aborted = false;
  uint64_t sequence = 1;
};

class CampaignWorld {
 public:
  // `crash_at`: the controller dies right after this commit, before or after it has acted.
  CampaignWorld(Campaign campaign, std::vector<FakeCluster> clusters, uint64_t seed);

  // Percent of the commits after which the controller dies.
  int crashes = 0;
  // The one commit after which it dies; -1: none.
  int crash_at = -1;
  bool acts_before_crash = false;
  // What the operator does once in the middle; not set: nothing.
  std::function<Asked()> in_the_middle;

  // Plays it to its end, at most `events`. Wrongs are in wrongs().
  void Play(int events = 200'000);

  const Campaign& campaign() const { return campaign_; }
  const std::vector<FakeCluster>& clusters() const { return clusters_; }
  const std::vector<std::string>& wrongs() const { return wrongs_; }
  int commits() const { return commits_; }
  int most_at_once() const { return most_at_once_; }

 private:
  void After(Millis delay, std::function<void()> what);
  // An answer to the controller that asked; one that has died meanwhile does not hear it.
  void Answer(EventBody body);
  // So that nothing can be committed.
  bool DiskIsFull() { return random_.Chance(5); }
  void Give(const EventBody& body);
  void Perform(const Action& action);
  void Crash();
  void Operate();
  PlanView PlanOf(int cluster);
  RolloutView ViewOf(const std::string& id) const;
  void Start(const std::string& id);
  void Progress(const std::string& id);
  void Notice(const std::string& id);
  void Ask(const std::string& id, const rollout::Asked& asked);
  void JudgeStart(const std::string& own, int cluster);
  // Before a rollout of `cluster` starts.
  void JudgeLine(int cluster);
  void JudgeEnd();
  void Wrong(const std::string& what);

  Campaign campaign_;  // as committed
  std::vector<FakeCluster> clusters_;
  Random random_;
  Time now_ = FromUnixMillis(1'800'000'000'000);
  std::multimap<Time, std::function<void()>> queue_;
  std::map<std::string, FakeRollout> rollouts_;
  std::map<std::string, int> plans_;           // id → cluster
  std::map<std::pair<int, int>, int> starts_;  // cluster and hop → rollouts
  std::set<std::string> accepted_;             // failures that the operator went on from
  std::set<std::string> failures_;  // that it was told of since the operator last let it go on
  int life_ = 0;                    // of the controller
  int commits_ = 0;
  int most_at_once_ = 0;
  std::vector<std::string> wrongs_;
};

// `count` clusters in three waves, with all that can happen to them.
std::vector<FakeCluster> DrawClusters(int count, Random& random);
Campaign DrawCampaign(const std::vector<FakeCluster>& clusters, Random& random);

}  // namespace drover::campaign

#endif  // DROVER_TESTS_UNIT_CAMPAIGN_CAMPAIGN_WORLD_H_
