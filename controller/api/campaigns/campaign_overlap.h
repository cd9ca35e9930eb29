// Whether a campaign may start while another one is open.
#ifndef DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_OVERLAP_H_
#define DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_OVERLAP_H_

#include <string>
#include <vector>

#include "controller/campaign/campaign.h"
#include "controller/jobs/parts.h"

namespace drover::api {

// Repeating the command of an open campaign must not take its clusters past its gates.
Status CheckOverlap(const campaign::Campaign& draft, const campaign::Campaign& other,
                    std::vector<std::string>* warnings);

// Whether `draft` is the unattended repetition of a campaign that a release has stopped, and every
// cluster on which that failed has its old version back and would now get a newer release. Blocks.
bool Supersedes(const jobs::Parts& parts, const campaign::Campaign& draft,
                const campaign::Campaign& other);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CAMPAIGNS_CAMPAIGN_OVERLAP_H_
