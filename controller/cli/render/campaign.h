// A campaign on the screen: its waves, and the clusters that need a person or roll now.
#ifndef DROVER_CONTROLLER_CLI_RENDER_CAMPAIGN_H_
#define DROVER_CONTROLLER_CLI_RENDER_CAMPAIGN_H_

#include "controller/cli/control.h"
#include "controller/cli/exit_code.h"
#include "controller/cli/render/line.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::cli {

bool HasEnded(v1::CampaignState state);
// It goes on by itself: nobody has to approve or resume.
bool GoesOn(v1::CampaignState state);

// "◷ WAVE".
Line CampaignBadge(v1::CampaignState state);
// The same, but "! DONE" unless every cluster reached the target.
Line CampaignBadge(const v1::Campaign& campaign);

// Rows are cut to view.height; done clusters are only counted.
Lines RenderCampaign(const v1::Campaign& campaign, const View& view);
// "3 waves: 1 · 20 · 179 clusters": what a start would do.
std::string WaveWords(const v1::Campaign& campaign);
// Newest first.
Lines RenderCampaigns(const v1::ListCampaignsResponse& response, const View& view);

// Of one that ended the worst of its clusters counts; kPaused where it waits for a person.
Exit ExitOf(const v1::Campaign& campaign);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_CAMPAIGN_H_
