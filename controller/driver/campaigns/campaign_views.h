// What a campaign is told of plans and rollouts: the few facts that it decides by.
#ifndef DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_VIEWS_H_
#define DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_VIEWS_H_

#include <string>
#include <vector>

#include "controller/campaign/event.h"
#include "controller/driver/coordinator.h"

namespace drover::driver {

// Hosts of members whose agents are enrolled and away.
std::vector<std::string> AwayHosts(const rollout::ClusterSpec& spec,
                                   const std::vector<rollout::HostView>& hosts);

// What blocks a plan while another rollout works on the cluster; null where none does. Whatever
// else blocks may be that rollout's doing.
const rollout::CheckResult* OtherRollout(const rollout::Plan& plan);

// Whether every check that blocks the plan is one that --accept-downtime can satisfy.
bool MayNeedDowntime(const rollout::Plan& plan);
// Whether a campaign reads its rollout again after this record.
bool ConcernsCampaign(const rollout::Record& record);

// `wanted` is the campaign's request: a plan may lead only a part of the way.
campaign::PlanView ViewOf(const StatusOr<std::shared_ptr<const rollout::Plan>>& plan,
                          const rollout::PlanRequest& wanted,
                          const std::vector<rollout::HostView>& hosts);
// Has a cluster that is ready wait for its next maintenance window, where the plan warns that none
// is open; blocks it where it fits into none.
void AwaitWindow(const rollout::Plan& plan, Time now, campaign::PlanView* view);
campaign::RolloutView ViewOf(const rollout::Rollout& rollout, const rollout::PlanRequest& wanted);
// Of a rollout that did not start.
campaign::RolloutView ViewOf(const Status& refused, const Refusal& refusal);

// What is wrong with a cluster that had `nodes` nodes when it was last upgraded, `soaked` ago; ""
// where all is well.
std::string WrongWith(const StatusOr<rollout::World>& world, int nodes, Millis soaked);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_VIEWS_H_
