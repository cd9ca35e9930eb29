#include "controller/api/campaigns/campaign_service.h"

#include <algorithm>

#include "controller/api/advice/confirmation.h"
#include "controller/api/campaigns/campaign_draft.h"
#include "controller/api/campaigns/campaign_overlap.h"
#include "controller/api/campaigns/campaign_view.h"
#include "controller/api/campaigns/campaign_watch.h"
#include "controller/api/rollouts/approver.h"
#include "controller/api/rollouts/history_page.h"
#include "controller/api/server/unary.h"
#include "controller/jobs/selection.h"

namespace drover::api {
namespace {

StatusOr<campaign::Asked> ReadAsked(const Caller& caller, const pb::AskCampaignRequest& request) {
  campaign::Asked asked;
  switch (request.request()) {
    case pb::CAMPAIGN_REQUEST_PAUSE:
      asked.request = campaign::Request::kPause;
      break;
    case pb::CAMPAIGN_REQUEST_RESUME:
      asked.request = campaign::Request::kResume;
      break;
    case pb::CAMPAIGN_REQUEST_APPROVE:
      asked.request = campaign::Request::kApprove;
      break;
    case pb::CAMPAIGN_REQUEST_ABORT:
      asked.request = campaign::Request::kAbort;
      break;
    case pb::CAMPAIGN_REQUEST_SKIP:
      asked.request = campaign::Request::kSkip;
      break;
    default:
      return InvalidArgument("expected pause, resume, approve, skip or abort");
  }
  asked.by = caller.name;
  asked.reason = request.reason();
  const bool approves = asked.request == campaign::Request::kApprove;
  const bool skips = asked.request == campaign::Request::kSkip;
  // Ignoring either would apply the request to the whole campaign.
  if (!request.cluster().empty() && !approves && !skips)
    return InvalidArgument("cluster applies only to approve and skip");
  if (request.wave() > 0 && (!approves || !request.cluster().empty()))
    return InvalidArgument("wave applies only to approve, and cannot be combined with cluster");
  DROVER_RETURN_IF_ERROR(CheckApprover(request.by()));
  if (asked.request == campaign::Request::kResume) asked.skip = request.skip();
  (skips ? asked.skip : asked.cluster) = request.cluster();
  if (request.wave() > 0)
    asked.wave = static_cast<int>(std::min<uint32_t>(request.wave(), INT32_MAX)) - 1;
  if (approves) asked.approved_by = request.by();
  asked.retry = request.retry();
  asked.now = request.now();
  return asked;
}

Status CheckConfirmed(const jobs::Parts& parts, const StatusOr<campaign::Campaign>& campaign,
                      const pb::AskCampaignRequest& request) {
  if (!campaign.ok() || request.confirmation().empty()) return campaign.status();
  pb::Campaign whole;
  ToProto(*campaign, parts.clock->Now(), &whole);
  pb::CampaignCluster row;
  for (const campaign::ClusterState& cluster : campaign->clusters) {
    if (cluster.name == request.cluster()) ToProto(parts, *campaign, cluster, &row);
  }
  const auto& actions = request.cluster().empty() ? whole.actions() : row.actions();
  return CheckConfirmation(request.confirmation(), {actions.begin(), actions.end()});
}

// Aborts the campaigns that `draft` replaces, if `starter` is set.
Status ResolveOverlaps(const jobs::Parts& parts, driver::Campaigns& campaigns,
                       const campaign::Campaign& draft, const Caller* starter,
                       std::vector<std::string>* warnings) {
  DROVER_ASSIGN_OR_RETURN(
      const auto open,
      parts.rollouts->FindEntries({.kind = store::EntryKind::kCampaign, .open = true}));
  std::vector<std::string> replaced;
  for (const store::Entry& entry : open) {
    DROVER_ASSIGN_OR_RETURN(const campaign::Campaign other, campaigns.Get(entry.id));
    if (Supersedes(parts, draft, other)) {
      warnings->push_back("the stopped campaign " + other.id +
                          " ends, because there is a newer release");
      if (starter != nullptr) replaced.push_back(other.id);
    } else {
      DROVER_RETURN_IF_ERROR(CheckOverlap(draft, other, warnings));
    }
  }
  for (const std::string& id : replaced) {
    const campaign::Asked abort{campaign::Request::kAbort, starter->name,
                                "there is a newer release"};
    DROVER_RETURN_IF_ERROR(campaigns.Ask(id, abort).status());
  }
  return OkStatus();
}

}  // namespace

void CampaignService::Show(const campaign::Campaign& campaign, pb::Campaign* out) const {
  ToProto(campaign, parts_.clock->Now(), out);
  for (const auto& cluster : campaign.clusters)
    ToProto(parts_, campaign, cluster, out->add_clusters());
}

Handler CampaignService::StartCampaign() {
  return Unary<pb::StartCampaignRequest, pb::StartCampaignResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto observe = [&](const std::vector<jobs::ClusterToLookAt>& clusters) {
          return looks_.At(
              clusters, question.has_host_action() ? jobs::Depth::kMembers : jobs::Depth::kHealth,
              Millis(5'000));
        };
        std::vector<std::string> warnings;
        auto campaign = DraftCampaign(parts_, caller, question, observe, &warnings);
        const std::lock_guard lock(starting_);
        if (campaign.ok()) {
          const Status alone = ResolveOverlaps(
              parts_, campaigns_, *campaign, question.only_draft() ? nullptr : &caller, &warnings);
          if (!alone.ok()) return rpc::ToGrpc(alone);
        }
        for (const std::string& warning : warnings) answer->add_warnings(warning);
        if (campaign.ok() && !question.only_draft()) {
          campaign = campaigns_.Start(*campaign, caller.name);
        }
        if (!campaign.ok()) return rpc::ToGrpc(campaign.status());
        Show(*campaign, answer->mutable_campaign());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler CampaignService::GetCampaign() {
  return Unary<pb::GetCampaignRequest, pb::GetCampaignResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        const auto id = jobs::CampaignId(parts_, question.id());
        if (!id.ok()) return rpc::ToGrpc(id.status());
        const auto campaign = campaigns_.Get(*id);
        if (!campaign.ok()) return rpc::ToGrpc(campaign.status());
        Show(*campaign, answer->mutable_campaign());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler CampaignService::ListCampaigns() {
  return Unary<pb::ListCampaignsRequest, pb::ListCampaignsResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        const auto load = [this](const std::string& id, pb::Campaign* out) -> Status {
          DROVER_ASSIGN_OR_RETURN(const auto campaign, campaigns_.Get(id));
          ToProto(campaign, parts_.clock->Now(), out);
          return OkStatus();
        };
        return rpc::ToGrpc(FillPage(*parts_.rollouts, {.kind = store::EntryKind::kCampaign},
                                    question, load, answer->mutable_campaigns(), answer));
      });
}

Handler CampaignService::WatchCampaign() {
  return Streaming<pb::WatchCampaignRequest, pb::WatchCampaignResponse>(
      [this](const Caller&, const pb::WatchCampaignRequest& question, const auto& stream) {
        return MakeCampaignWatch(parts_, campaigns_, question, stream);
      });
}

Handler CampaignService::AskCampaign() {
  return Unary<pb::AskCampaignRequest, pb::AskCampaignResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto asked = ReadAsked(caller, question);
        if (!asked.ok()) return rpc::ToGrpc(asked.status());
        const auto id = jobs::CampaignId(parts_, question.id());
        if (!id.ok()) return rpc::ToGrpc(id.status());
        if (const Status same = CheckConfirmed(parts_, campaigns_.Get(*id), question); !same.ok())
          return rpc::ToGrpc(same);
        const auto campaign = campaigns_.Ask(*id, *asked);
        if (!campaign.ok()) return rpc::ToGrpc(campaign.status());
        Show(*campaign, answer->mutable_campaign());
        return grpc::Status(grpc::Status::OK);
      });
}

}  // namespace drover::api
