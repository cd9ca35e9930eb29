#ifndef DROVER_CONTROLLER_API_CAMPAIGN_SERVICE_H_
#define DROVER_CONTROLLER_API_CAMPAIGN_SERVICE_H_

#include <mutex>

#include "controller/api/desk.h"
#include "controller/driver/campaigns.h"
#include "controller/jobs/cluster_looks.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/campaign.grpc.pb.h"

namespace drover::api {

namespace pb = drover::control::v1;

class CampaignService final : public pb::CampaignService::CallbackService {
 public:
  // All must outlive the service.
  CampaignService(Desk& desk, const jobs::Parts& parts, driver::Campaigns& campaigns,
                  jobs::ClusterLooks& looks)
      : desk_(desk), parts_(parts), campaigns_(campaigns), looks_(looks) {}

  grpc::ServerUnaryReactor* StartCampaign(grpc::CallbackServerContext* context,
                                          const pb::StartCampaignRequest* request,
                                          pb::StartCampaignResponse* response) override;
  grpc::ServerUnaryReactor* GetCampaign(grpc::CallbackServerContext* context,
                                        const pb::GetCampaignRequest* request,
                                        pb::GetCampaignResponse* response) override;
  grpc::ServerUnaryReactor* ListCampaigns(grpc::CallbackServerContext* context,
                                          const pb::ListCampaignsRequest* request,
                                          pb::ListCampaignsResponse* response) override;
  grpc::ServerWriteReactor<pb::WatchCampaignResponse>* WatchCampaign(
      grpc::CallbackServerContext* context, const pb::WatchCampaignRequest* request) override;
  grpc::ServerUnaryReactor* AskCampaign(grpc::CallbackServerContext* context,
                                        const pb::AskCampaignRequest* request,
                                        pb::AskCampaignResponse* response) override;

 private:
  void Show(const campaign::Campaign& campaign, pb::Campaign* out) const;

  Desk& desk_;
  const jobs::Parts& parts_;
  driver::Campaigns& campaigns_;
  jobs::ClusterLooks& looks_;
  std::mutex starting_;  // held from the check for overlaps until the campaign is stored
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CAMPAIGN_SERVICE_H_
