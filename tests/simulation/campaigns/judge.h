// What a campaign promises, judged by the rollouts that are committed and by what the clusters run,
// not by the campaign's own accounts.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_JUDGE_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_JUDGE_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/campaign/event.h"
#include "controller/rollout/rollout.h"
#include "tests/simulation/campaigns/scenario.h"
#include "tests/simulation/schedule.h"

namespace drover::simulation {

class CampaignJudge {
 public:
  // Both outlive it.
  CampaignJudge(const Schedule& schedule, const CampaignScenario& scenario)
      : schedule_(schedule), scenario_(scenario), sites_(scenario.sites.size()) {}

  // The first violation; empty where there is none.
  const std::string& violation() const { return violation_; }
  void Violated(const std::string& text);

  // The campaign is about to be told this.
  void OnEvent(const campaign::EventBody& body);
  void OnAsked(const campaign::Asked& asked);
  // It is committed like this.
  void OnCampaign(const campaign::Campaign& campaign);
  // It has this done.
  void OnAction(const campaign::Campaign& committed, const campaign::Action& action);
  // A rollout of the cluster is committed like this.
  void OnRollout(int site, const rollout::Rollout& rollout);
  // An operator controls the rollout of that cluster, outside the campaign's limits.
  void OnHand(int site);
  // It has started, or can commit again.
  void OnControllerReady();

 private:
  struct Seen {
    std::string rollout;                   // the newest
    bool works = false;                    // it has neither ended nor paused
    bool touched = false;                  // it has stopped a member
    bool by_hand = false;                  // what it does is no longer the campaign's alone
    uint64_t sequence = 0;                 // of the newest state that the campaign was told
    int hosts = 0;                         // of its largest batch
    std::map<std::string, int> successes;  // version → rollouts that ended there
  };

  int Find(const std::string& rollout) const;
  void CheckLimits(int site);
  void CheckStart(const campaign::Campaign& campaign, const std::string& id);
  void CheckWave(int wave);

  const Schedule& schedule_;
  const CampaignScenario& scenario_;
  std::string violation_;
  std::vector<Seen> sites_;
  std::map<std::string, int> plans_;  // the campaign's: a plan's id → its cluster
  std::set<std::string> started_;     // rollouts
  std::set<int> waves_;               // that have begun
  std::set<int> failures_;            // that it was told of since it was last let go on
  std::set<int> accepted_;            // failures that it was let go on from
  std::set<int> unreachable_;         // when they were last planned, until the first resume
  std::set<int> skipped_;
  bool resumed_ = false;           // an operator went on after a stop or retried
  std::optional<Time> closed_at_;  // since when no cluster may begin
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_JUDGE_H_
