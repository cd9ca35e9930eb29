// A controller's campaigns, as the drover command meets them.
#ifndef DROVER_TESTS_UNIT_CLI_FAKE_CAMPAIGNS_H_
#define DROVER_TESTS_UNIT_CLI_FAKE_CAMPAIGNS_H_

#include <string>
#include <vector>

#include "controller/cli/connection.h"
#include "drover/control/v1/campaign.grpc.pb.h"

namespace drover::cli {

class FakeCampaigns final : public v1::CampaignService::Service {
 public:
  v1::Campaign campaign;
  std::vector<v1::StartCampaignRequest> started;
  v1::AskCampaignRequest asked;
  std::vector<v1::WatchCampaignResponse> messages;
  // Each watch gets the next message, where it is set; else all of them.
  bool one_by_one = false;

  grpc::Status StartCampaign(grpc::ServerContext*, const v1::StartCampaignRequest* request,
                             v1::StartCampaignResponse* response) override {
    started.push_back(*request);
    *response->mutable_campaign() = campaign;
    return grpc::Status::OK;
  }
  grpc::Status GetCampaign(grpc::ServerContext*, const v1::GetCampaignRequest* request,
                           v1::GetCampaignResponse* response) override {
    if (!campaign.id().starts_with(request->id())) {
      return grpc::Status(grpc::StatusCode::NOT_FOUND, "no campaign");
    }
    *response->mutable_campaign() = campaign;
    return grpc::Status::OK;
  }
  grpc::Status ListCampaigns(grpc::ServerContext*, const v1::ListCampaignsRequest*,
                             v1::ListCampaignsResponse* response) override {
    if (!campaign.id().empty()) *response->add_campaigns() = campaign;
    return grpc::Status::OK;
  }
  grpc::Status AskCampaign(grpc::ServerContext*, const v1::AskCampaignRequest* request,
                           v1::AskCampaignResponse* response) override {
    if (!campaign.id().starts_with(request->id())) {
      return grpc::Status(grpc::StatusCode::NOT_FOUND, "no campaign");
    }
    asked = *request;
    *response->mutable_campaign() = campaign;
    return grpc::Status::OK;
  }
  grpc::Status WatchCampaign(grpc::ServerContext*, const v1::WatchCampaignRequest*,
                             grpc::ServerWriter<v1::WatchCampaignResponse>* writer) override {
    if (one_by_one && watches_ < messages.size()) {
      writer->Write(messages[watches_++]);
    } else if (!one_by_one) {
      for (const v1::WatchCampaignResponse& message : messages) writer->Write(message);
    }
    return grpc::Status::OK;
  }

 private:
  size_t watches_ = 0;
};

}  // namespace drover::cli

#endif  // DROVER_TESTS_UNIT_CLI_FAKE_CAMPAIGNS_H_
