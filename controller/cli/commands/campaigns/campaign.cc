#include "controller/cli/commands/campaigns/campaign.h"

#include <memory>

#include "common/base/printed_commands.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/render/campaign.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/text.h"
#include "controller/cli/watch/campaign_watch.h"
#include "controller/cli/watch/hops_watch.h"

namespace drover::cli {
namespace {

// On the session's channel, which outlives it.
std::unique_ptr<CampaignStub> StubOf(Session& session) {
  return v1::CampaignService::NewStub(std::shared_ptr<grpc::ChannelInterface>(
      std::shared_ptr<grpc::ChannelInterface>(), &session.connection().channel()));
}

bool IsNone(const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::NOT_FOUND;
}

grpc::Status Get(Session& session, CampaignStub& stub, const std::string& id,
                 v1::Campaign& campaign) {
  v1::GetCampaignRequest request;
  request.set_id(id);
  v1::GetCampaignResponse response;
  grpc::Status status = session.Call(stub, &CampaignStub::GetCampaign, request, response);
  campaign.Swap(response.mutable_campaign());
  return status;
}

StatusOr<v1::StartCampaignRequest> RequestFor(Session& session, const SeveralArgs& args) {
  DROVER_RETURN_IF_ERROR(CheckCommand(args));
  DROVER_RETURN_IF_ERROR(session.CanShow());
  if (!args.members.empty()) {
    return InvalidArgument(
        "--members applies to a single cluster; name it instead of using a selector");
  }
  if (session.options().format == Format::kNdjson && args.detach) {
    return InvalidArgument(
        "-o ndjson cannot be combined with --detach, which does not wait for events");
  }
  v1::StartCampaignRequest request;
  request.set_selector(args.choice.selector);
  request.set_all(args.choice.all);
  *request.mutable_plan() = RequestOf(args);
  DROVER_ASSIGN_OR_RETURN(*request.mutable_options(), ReadWaves(args.wave));
  return request;
}

std::string Question(const v1::Campaign& draft) {
  const auto clusters = static_cast<size_t>(draft.clusters_size());
  if (!draft.host_action().empty()) {
    return "\nrun " + Sanitize(draft.host_action()) + " on up to " + Count(clusters, "host") +
           " now?";
  }
  return "\n" + KindWord(draft.kind()) + " " + Count(clusters, "cluster") +
         (draft.to_version().empty() ? "" : " → " + draft.to_version()) +
         (draft.from_files() ? " from their files" : "") + " now?";
}

Exit Follow(Session& session, CampaignStub& stub, const v1::Campaign& campaign,
            const WatchOptions& options) {
  return campaign.cluster().empty() ? WatchCampaign(session, stub, options)
                                    : WatchHops(session, stub, options);
}

Exit Begun(Session& session, CampaignStub& stub, const v1::Campaign& campaign, bool detach) {
  if (detach) {
    const Exit exit = session.Show(campaign, {Line("campaign " + campaign.id() + " started")});
    session.Say("follow it with: drover rollout watch " + campaign.id());
    return exit;
  }
  WatchOptions options;
  options.id = campaign.id();
  return Follow(session, stub, campaign, options);
}

}  // namespace

void AddSeveral(ArgParser* sub, SeveralArgs& args) {
  AddChoice(sub, args.choice);
  sub->add_option("--waves", args.wave.waves,
                  "Wave sizes of a campaign, such as 1,10%,rest, or a waves file")
      ->type_name("LIST|FILE");
  sub->add_option("--soak", args.wave.soak, "Time to monitor a wave before the next one starts")
      ->type_name("TIME");
  sub->add_option("--at-once", args.wave.at_once, "Number of concurrent rollouts (default 5)")
      ->type_name("N");
  sub->add_option("--max-failed", args.wave.max_failed,
                  "Stop the campaign if more clusters than this fail (default 0)")
      ->type_name("N|N%");
  sub->add_option("--max-unreachable", args.wave.max_unreachable,
                  "Stop the campaign if more clusters than this are unreachable (default 5%)")
      ->type_name("N|N%");
  sub->add_flag("--ask", args.wave.ask, "Wait for approval before each wave after the first");
}

grpc::Status FetchCampaign(Session& session, const std::string& id, v1::Campaign& campaign) {
  return Get(session, *StubOf(session), id, campaign);
}

Exit StartCampaign(Session& session, const SeveralArgs& args, std::string* id) {
  StatusOr<v1::StartCampaignRequest> request = RequestFor(session, args);
  if (!request.ok()) return session.Fail(request.status());
  return ConfirmCampaign(session, args, *std::move(request), id);
}

Exit ConfirmCampaign(Session& session, const SeveralArgs& args, v1::StartCampaignRequest request,
                     std::string* id) {
  const std::unique_ptr<CampaignStub> stub = StubOf(session);
  v1::StartCampaignResponse draft, started;
  request.set_only_draft(true);
  grpc::Status status =
      session.Call(*stub, &CampaignStub::StartCampaign, request, draft, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  session.Say(WaveWords(draft.campaign()));
  for (const v1::CampaignCluster& host : draft.campaign().clusters()) {
    if (request.has_host_action()) session.Say("  " + Sanitize(host.name() + ": " + host.reason()));
  }
  if (!args.wave.soak.empty() && request.options().waves_size() == 1) {
    draft.add_warnings("--soak has no effect with a single wave; add --waves 1,rest");
  }
  for (const std::string& warning : draft.warnings())
    session.Say("warning: " + Sanitize(warning), Tone::kWarn);
  if (!TargetOptions(args).empty()) {
    session.Say("to see which clusters can be upgraded: drover plan " +
                (args.choice.all ? "--all" : "--selector '" + args.choice.selector + "'") +
                TargetOptions(args));
  }
  if (!session.Confirm(Question(draft.campaign()), args.yes)) {
    session.Say("not started: nothing was changed");
    return Exit::kError;
  }
  request.set_only_draft(false);
  *request.mutable_canaries() = draft.campaign().canaries();
  status =
      session.CallToStart(*stub, &CampaignStub::StartCampaign, request, started, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  if (id != nullptr) *id = started.campaign().id();
  return Begun(session, *stub, started.campaign(), args.detach);
}

Exit StartWay(Session& session, const PlanArgs& args) {
  const std::unique_ptr<CampaignStub> stub = StubOf(session);
  v1::StartCampaignRequest request;
  *request.mutable_plan() = RequestOf(args);
  v1::StartCampaignResponse started;
  const grpc::Status status =
      session.CallToStart(*stub, &CampaignStub::StartCampaign, request, started, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  return Begun(session, *stub, started.campaign(), args.detach);
}

std::optional<Exit> ShowCampaign(Session& session, const std::string& id) {
  const std::unique_ptr<CampaignStub> stub = StubOf(session);
  v1::Campaign campaign;
  const grpc::Status status = Get(session, *stub, id, campaign);
  if (IsNone(status)) return std::nullopt;
  if (!status.ok()) return session.Fail(status);
  const Exit exit = session.Show(campaign, RenderCampaign(campaign, session.OutView()));
  if (session.is_table()) SayWhatNow(session, campaign);
  return exit;
}

std::optional<Exit> FollowCampaign(Session& session, const WatchOptions& options) {
  const std::unique_ptr<CampaignStub> stub = StubOf(session);
  v1::Campaign campaign;
  const grpc::Status status = Get(session, *stub, options.id, campaign);
  if (IsNone(status)) return std::nullopt;
  if (!status.ok()) return session.Fail(status);
  WatchOptions whole = options;
  whole.id = campaign.id();
  return Follow(session, *stub, campaign, whole);
}

std::optional<Exit> AskCampaign(Session& session, const v1::AskCampaignRequest& request,
                                bool watch) {
  const std::unique_ptr<CampaignStub> stub = StubOf(session);
  v1::AskCampaignResponse response;
  const grpc::Status status = session.Call(*stub, &CampaignStub::AskCampaign, request, response);
  // Only a campaign has clusters and waves.
  if (IsNone(status) && request.cluster().empty() && request.wave() == 0) return std::nullopt;
  if (!status.ok()) return session.Fail(status);
  const v1::Campaign& campaign = response.campaign();
  if (watch) {
    WatchOptions options;
    options.id = campaign.id();
    options.since = campaign.sequence();
    return Follow(session, *stub, campaign, options);
  }
  Line line("campaign " + Sanitize(campaign.id()) + " ");
  line.Add(CampaignBadge(campaign));
  if (!campaign.reason().empty()) line.Add(": " + Sanitize(campaign.reason()));
  const Exit exit = session.Show(campaign, {line});
  if (request.request() == v1::CAMPAIGN_REQUEST_PAUSE && !request.now() &&
      campaign.counts().contains("rolling")) {
    session.Say("rollouts that have stopped a node will finish; to pause them too, add --now");
  }
  if (!HasEnded(campaign.state())) {
    session.Say("follow it with: drover rollout watch " + campaign.id());
  }
  return exit;
}

v1::ListCampaignsResponse KnownCampaigns(Session& session) {
  v1::ListCampaignsResponse response;
  const std::unique_ptr<CampaignStub> stub = StubOf(session);
  const grpc::Status status =
      session.Call(*stub, &CampaignStub::ListCampaigns, v1::ListCampaignsRequest(), response);
  return status.ok() ? response : v1::ListCampaignsResponse();
}

}  // namespace drover::cli
