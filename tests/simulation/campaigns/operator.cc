#include "tests/simulation/campaigns/operator.h"

namespace drover::simulation {
namespace {

constexpr int kMaxResumes = 6;
constexpr int kPatience = 30;  // calls of Act

}  // namespace

void CampaignOperator::Act() {
  if (leader_().campaign().id.empty()) return;
  for (int i = 0; i < static_cast<int>(sites_.size()); ++i) FixCluster(i);
  if (!campaign::HasEnded(leader_().campaign().phase)) FixCampaign();
}

void CampaignOperator::FixCampaign() {
  const campaign::Campaign now = leader_().campaign();
  campaign::Asked asked{campaign::Request::kApprove, "operator"};
  leader_().Ask(asked);
  if (now.phase != campaign::Phase::kStopped && now.phase != campaign::Phase::kPaused) return;
  asked.request = campaign::Request::kResume;
  if (resumes_++ < kMaxResumes) {
    asked.retry = random_.Chance(60);
    return leader_().Ask(asked);
  }
  for (const campaign::ClusterState& cluster : now.clusters) {
    if (cluster.standing != campaign::Standing::kFailed) continue;
    asked.skip = cluster.name;
    return leader_().Ask(asked);
  }
  asked.request = campaign::Request::kAbort;
  leader_().Ask(asked);
}

void CampaignOperator::FixCluster(int i) {
  using enum rollout::PauseCause;
  Site& site = *sites_[static_cast<size_t>(i)];
  leaderless_[i] = site.cluster().HasManager() ? 0 : leaderless_[i] + 1;
  if (leaderless_[i] > kPatience) {
    site.around().tell("the operator starts the nodes that are down");
    site.StartByHand();
  }
  const rollout::Rollout& rollout = leader_().rollout(i);
  if (rollout.id.str().empty()) return;
  restoring_[i] = rollout.phase == rollout::Phase::kRestoring ? restoring_[i] + 1 : 0;
  if (restoring_[i] > kPatience) leader_().AskRollout(i, rollout::Request::kAbort);
  paused_[i] = rollout.phase == rollout::Phase::kPaused ? paused_[i] + 1 : 0;
  const campaign::Campaign& campaign = leader_().campaign();
  if (campaign::HasEnded(campaign.phase) || paused_[i] == 0) return;
  const bool own = rollout.plan->created_by == kStarter;
  if (HasHold(rollout, kFailure) ||
      (own && campaign::HasEnded(campaign.clusters[static_cast<size_t>(i)].standing))) {
    // The campaign may be waiting for this rollout to finish.
    const bool in_the_way = !own || campaign::Count(campaign, campaign::Standing::kBusy) > 0;
    if (paused_[i] > kPatience && in_the_way) {
      leader_().AskRollout(i, rollout::Request::kAbort);
    }
    return;
  }
  if (campaign::IsClosed(campaign.phase)) return;
  // Other approvals are given only through the campaign, which must therefore offer them.
  const rollout::Hold* const rule = FindHold(rollout, kRule);
  if (!own || HasHold(rollout, kOperator) || HasHold(rollout, kNoReturn) ||
      (rule != nullptr && !rule->denied_by.empty())) {
    leader_().AskRollout(i, rollout::Request::kResume);
  }
}

}  // namespace drover::simulation
