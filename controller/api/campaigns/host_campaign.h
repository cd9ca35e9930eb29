// From a request for a host action to a campaign whose rows are hosts.
#ifndef DROVER_CONTROLLER_API_CAMPAIGNS_HOST_CAMPAIGN_H_
#define DROVER_CONTROLLER_API_CAMPAIGNS_HOST_CAMPAIGN_H_

#include <string>
#include <vector>

#include "controller/api/campaigns/campaign_draft.h"

namespace drover::api {

// Adds the request and the hosts, in their order and waves. `observe` must list the members.
Status DraftHostCampaign(const jobs::Parts& parts, const Caller& caller,
                         const control::v1::StartCampaignRequest& request,
                         const ObserveClusters& observe, campaign::Campaign* campaign,
                         std::vector<std::string>* warnings);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CAMPAIGNS_HOST_CAMPAIGN_H_
