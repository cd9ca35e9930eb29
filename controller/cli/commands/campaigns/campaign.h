// Campaigns on the command line: `upgrade` and `restart` of several clusters, and the verbs of
// `drover rollout` for an id that is a campaign's.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_CAMPAIGN_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_CAMPAIGN_H_

#include <optional>
#include <string>

#include "controller/cli/commands/campaigns/waves.h"
#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/watch/watch.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::cli {

struct SeveralArgs : PlanArgs {
  WaveArgs wave;
};
// --selector, --all and what goes with them.
void AddSeveral(ArgParser* sub, SeveralArgs& args);

// Confirms, starts, watches. Sets `id` once it has started.
Exit StartCampaign(Session& session, const SeveralArgs& args, std::string* id = nullptr);
// The same with a request that the caller has made from `args`.
Exit ConfirmCampaign(Session& session, const SeveralArgs& args, v1::StartCampaignRequest request,
                     std::string* id = nullptr);

grpc::Status FetchCampaign(Session& session, const std::string& id, v1::Campaign& campaign);

// One cluster over all the hops of its way, which was shown and confirmed.
Exit StartWay(Session& session, const PlanArgs& args);

// Each returns nothing where the id is no campaign's: then what was said of rollouts counts.
std::optional<Exit> ShowCampaign(Session& session, const std::string& id);
std::optional<Exit> FollowCampaign(Session& session, const WatchOptions& options);
std::optional<Exit> AskCampaign(Session& session, const v1::AskCampaignRequest& request,
                                bool watch);
// The newest first.
v1::ListCampaignsResponse KnownCampaigns(Session& session);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_CAMPAIGN_H_
