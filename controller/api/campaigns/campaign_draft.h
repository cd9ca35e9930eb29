// From a request to a campaign: which clusters, in which waves.
#ifndef DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_DRAFT_H_
#define DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_DRAFT_H_

#include <functional>
#include <string>
#include <vector>

#include "controller/api/server/authorize.h"
#include "controller/campaign/campaign.h"
#include "controller/jobs/cluster_looks.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::api {

// The versions and health of clusters, in the same order.
using ObserveClusters =
    std::function<std::vector<jobs::Look>(const std::vector<jobs::ClusterToLookAt>&)>;

// Without an id, not started. INVALID_ARGUMENT and NOT_FOUND say what is wrong with the request.
StatusOr<campaign::Campaign> DraftCampaign(const jobs::Parts& parts, const Caller& caller,
                                           const drover::control::v1::StartCampaignRequest& request,
                                           const ObserveClusters& observe,
                                           std::vector<std::string>* warnings);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_DRAFT_H_
