#ifndef DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_SERVICE_H_
#define DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_SERVICE_H_

#include <mutex>

#include "controller/api/server/service.h"
#include "controller/driver/campaigns/campaigns.h"
#include "controller/jobs/cluster_looks.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::api {

namespace pb = drover::control::v1;

class CampaignService final : public Service {
 public:
  // All must outlive the service.
  CampaignService(const jobs::Parts& parts, driver::Campaigns& campaigns, jobs::ClusterLooks& looks)
      : parts_(parts), campaigns_(campaigns), looks_(looks) {}

  Handler StartCampaign();
  Handler GetCampaign();
  Handler ListCampaigns();
  Handler WatchCampaign();
  Handler AskCampaign();

 private:
  void Show(const campaign::Campaign& campaign, pb::Campaign* out) const;

  const jobs::Parts& parts_;
  driver::Campaigns& campaigns_;
  jobs::ClusterLooks& looks_;
  std::mutex starting_;  // held from the check for overlaps until the campaign is stored
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_SERVICE_H_
