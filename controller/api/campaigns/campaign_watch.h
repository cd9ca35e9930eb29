#ifndef DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_WATCH_H_
#define DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_WATCH_H_

#include <memory>
#include <string>

#include "controller/api/server/stream.h"
#include "controller/driver/campaigns/campaigns.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::api {

// Messages of WatchCampaign: the newest state with the rows that changed, and all events.
StatusOr<std::unique_ptr<jobs::Source<drover::control::v1::WatchCampaignResponse>>>
MakeCampaignWatch(const jobs::Parts& parts, driver::Campaigns& campaigns,
                  const drover::control::v1::WatchCampaignRequest& request,
                  const std::shared_ptr<Stream>& stream);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_WATCH_H_
