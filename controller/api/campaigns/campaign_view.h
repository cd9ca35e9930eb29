// Campaigns as the control API shows them.
#ifndef DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_VIEW_H_
#define DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_VIEW_H_

#include "controller/campaign/campaign.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::api {

// Without its clusters. `now` is for how long it still takes.
void ToProto(const campaign::Campaign& campaign, Time now, drover::control::v1::Campaign* out);
// Of one that rolls, with where its rollout is now.
void ToProto(const jobs::Parts& parts, const campaign::ClusterState& cluster,
             drover::control::v1::CampaignCluster* out);
// The same, with its actions.
void ToProto(const jobs::Parts& parts, const campaign::Campaign& campaign,
             const campaign::ClusterState& cluster, drover::control::v1::CampaignCluster* out);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_VIEW_H_
