// Follows a campaign until it ends, waits for a person, or the operator has seen enough.
#ifndef DROVER_CONTROLLER_CLI_WATCH_CAMPAIGN_WATCH_H_
#define DROVER_CONTROLLER_CLI_WATCH_CAMPAIGN_WATCH_H_

#include "controller/cli/watch/watch.h"
#include "drover/control/v1/campaign.grpc.pb.h"

namespace drover::cli {

using CampaignStub = v1::CampaignService::Stub;

// The command that goes on, where the campaign waits for a person.
void SayWhatNow(Session& session, const v1::Campaign& campaign);

// The options as of Watch().
Exit WatchCampaign(Session& session, CampaignStub& stub, const WatchOptions& options);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_WATCH_CAMPAIGN_WATCH_H_
