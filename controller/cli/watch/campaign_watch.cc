#include "controller/cli/watch/campaign_watch.h"

#include <map>

#include "common/base/printed_commands.h"
#include "controller/cli/attention_list.h"
#include "controller/cli/render/campaign.h"
#include "controller/cli/render/text.h"
#include "controller/cli/watch/following.h"
#include "controller/cli/watch/watch_output.h"

namespace drover::cli {
namespace {

class CampaignWatch {
 public:
  CampaignWatch(Session& session, CampaignStub& stub, const WatchOptions& options)
      : session_(session),
        options_(options),
        output_(session, options.since,
                [this](const View& view) {
                  return campaign_.id().empty() ? Lines() : RenderCampaign(campaign_, view);
                }),
        stream_(session, [this, &stub](grpc::ClientContext* context) {
          v1::WatchCampaignRequest request;
          request.set_id(options_.id);
          request.set_since_sequence(output_.since());
          return stub.WatchCampaign(context, request);
        }) {}

  Exit Run() {
    const FollowEnd end = output_.Follow(
        stream_, [this](v1::WatchCampaignResponse& message) { return Take(message); });
    if (end == FollowEnd::kOver) return Finish();
    return output_.Leave(end, stream_.status(), "campaign", options_.id);
  }

 private:
  // A message has only the clusters that changed.
  bool Take(v1::WatchCampaignResponse& message) {
    campaign_.Swap(message.mutable_campaign());
    for (v1::CampaignCluster& cluster : *campaign_.mutable_clusters()) {
      clusters_[cluster.name()].Swap(&cluster);
    }
    campaign_.clear_clusters();
    for (const auto& [name, cluster] : clusters_) *campaign_.add_clusters() = cluster;
    output_.Take(message.events());
    if (HasEnded(campaign_.state())) return true;
    return !GoesOn(campaign_.state()) && !options_.through_pauses;
  }

  Exit Finish() {
    if (output_.has_screen()) {
      // The last picture says it all.
    } else if (session_.is_table() || session_.options().format == Format::kNdjson) {
      session_.SayLines(RenderCampaign(campaign_, session_.ErrView()));
    } else {
      session_.Show(campaign_, {});
    }
    SayWhatNow(session_, campaign_);
    return ExitOf(campaign_);
  }

  Session& session_;
  const WatchOptions options_;
  v1::Campaign campaign_;
  std::map<std::string, v1::CampaignCluster> clusters_;
  WatchOutput output_;
  Following<v1::WatchCampaignResponse> stream_;
};

// A cluster can fail after its soak, while the campaign waits for a person.
void WarnOfFinishedClusters(Session& session, const v1::Campaign& campaign) {
  std::optional<v1::GetAttentionResponse> list;
  if (!FetchAttention(session, list).ok()) {
    return session.Say(
        "warning: could not read the health of the finished clusters; see drover status before you "
        "continue");
  }
  if (!list) return;
  for (const v1::AttentionItem& item : list->items()) {
    if (item.severity() == v1::SEVERITY_UNKNOWN || item.clusters_size() != 1 ||
        !item.campaign_id().empty())
      continue;
    for (const v1::CampaignCluster& row : campaign.clusters()) {
      if (row.standing() != v1::CLUSTER_STANDING_DONE || row.name() != item.clusters(0)) continue;
      session.Say("warning: " + Sanitize(item.summary()) +
                  "; see drover status before you continue");
    }
  }
}

}  // namespace

void SayWhatNow(Session& session, const v1::Campaign& campaign) {
  if (!HasEnded(campaign.state())) WarnOfFinishedClusters(session, campaign);
  if (campaign.state() == v1::CAMPAIGN_STATE_ASKING) {
    session.Say("to continue: " + printed::Approve(campaign.id()) +
                (campaign.counts().contains("asking") ? " [--cluster CLUSTER]" : ""));
  } else if (!HasEnded(campaign.state()) && !GoesOn(campaign.state())) {
    session.Say("to continue: " + printed::Resume(campaign.id()) + " [--retry] [--skip CLUSTER]");
  }
}

Exit WatchCampaign(Session& session, CampaignStub& stub, const WatchOptions& options) {
  return CampaignWatch(session, stub, options).Run();
}

}  // namespace drover::cli
