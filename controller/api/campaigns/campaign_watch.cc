#include "controller/api/campaigns/campaign_watch.h"

#include <map>
#include <utility>

#include "controller/api/campaigns/campaign_view.h"
#include "controller/api/convert/convert.h"
#include "controller/jobs/selection.h"

namespace drover::api {
namespace {

constexpr size_t kRecordsPerMessage = 200;

class CampaignWatch final : public jobs::Source<pb::WatchCampaignResponse> {
 public:
  CampaignWatch(const jobs::Parts& parts, driver::Campaigns& campaigns, std::string id,
                uint64_t since, driver::SubscriptionId subscription)
      : parts_(parts),
        campaigns_(campaigns),
        id_(std::move(id)),
        cursor_(since),
        subscription_(subscription) {}

  jobs::Found Find(pb::WatchCampaignResponse* message) override {
    const auto campaign = campaigns_.Get(id_);
    if (!campaign.ok()) return jobs::Found::End(rpc::ToGrpc(campaign.status()));
    const auto records = parts_.rollouts->ListRecords(RolloutId(id_), cursor_, kRecordsPerMessage);
    if (!records.ok()) return jobs::Found::End(rpc::ToGrpc(records.status()));
    for (const store::StoredRecord& record : *records) ToProto(record, message->add_events());
    if (!records->empty()) cursor_ = records->back().sequence;
    ToProto(*campaign, parts_.clock->Now(), message->mutable_campaign());
    const bool changed = AddChanged(*campaign, message->mutable_campaign());
    const bool first = !std::exchange(told_, true);
    // Each sample moves the end of a soak.
    const bool sampled = std::exchange(sampled_at_, campaign->sampled_at) != campaign->sampled_at;
    if (first || changed || sampled || !records->empty()) return jobs::Found::Message();
    message->Clear();
    const bool over = campaign::HasEnded(campaign->phase) && cursor_ >= campaign->sequence;
    return over ? jobs::Found::End(grpc::Status::OK) : jobs::Found::Nothing();
  }

  void Close() override { campaigns_.Unsubscribe(subscription_); }

 private:
  bool AddChanged(const campaign::Campaign& campaign, pb::Campaign* out) {
    for (const campaign::ClusterState& cluster : campaign.clusters) {
      pb::CampaignCluster row;
      ToProto(parts_, campaign, cluster, &row);
      std::string bytes = row.SerializeAsString();
      std::string& sent = sent_[cluster.name];
      if (sent == bytes) continue;
      sent = std::move(bytes);
      out->add_clusters()->Swap(&row);
    }
    return out->clusters_size() > 0;
  }

  const jobs::Parts& parts_;
  driver::Campaigns& campaigns_;
  const std::string id_;
  uint64_t cursor_;
  const driver::SubscriptionId subscription_;
  std::map<std::string, std::string> sent_;  // cluster → its row
  bool told_ = false;
  std::optional<Time> sampled_at_;
};

}  // namespace

StatusOr<std::unique_ptr<jobs::Source<pb::WatchCampaignResponse>>> MakeCampaignWatch(
    const jobs::Parts& parts, driver::Campaigns& campaigns, const pb::WatchCampaignRequest& request,
    const std::shared_ptr<Stream>& stream) {
  DROVER_ASSIGN_OR_RETURN(const std::string id, jobs::CampaignId(parts, request.id()));
  const driver::SubscriptionId subscription =
      campaigns.Subscribe(id, [stream](const auto&, const auto&) { stream->Poke(); });
  return std::make_unique<CampaignWatch>(parts, campaigns, id, request.since_sequence(),
                                         subscription);
}

}  // namespace drover::api
