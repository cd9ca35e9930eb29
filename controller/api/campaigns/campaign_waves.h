// Assigns the clusters of a campaign to waves, and reports settings that cannot take effect.
#ifndef DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_WAVES_H_
#define DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_WAVES_H_

#include <string>
#include <vector>

#include "common/base/selector.h"
#include "common/base/status.h"
#include "controller/campaign/campaign.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::api {

// What is known about a selected cluster before the start.
struct Candidate {
  // A wave with a size takes clusters in this order, then by name.
  enum class Readiness { kConfirmed, kReady, kWindowOpen, kWindowClosed, kBusy, kUnhealthy };
  Readiness readiness = Readiness::kReady;
  Labels labels = {};
  std::string delay = {};  // why it may keep its wave waiting
};

// `candidates` is parallel to `campaign->clusters`. INVALID_ARGUMENT if a safeguard in `options`
// can never apply.
Status AssignWaves(const control::v1::CampaignOptions& options,
                   const std::vector<Candidate>& candidates, campaign::Campaign* campaign,
                   std::vector<std::string>* warnings);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_WAVES_H_
