// A campaign's state as a stored message and back (convert_plan.h has the rule for new fields).
#ifndef DROVER_CONTROLLER_STORE_CONVERT_CONVERT_CAMPAIGN_H_
#define DROVER_CONTROLLER_STORE_CONVERT_CONVERT_CAMPAIGN_H_

#include "controller/campaign/campaign.h"
#include "controller/store/convert/convert_enums.h"
#include "drover/store/v1/campaign.pb.h"

namespace drover::store {

// `out` must be empty (new or cleared).
void ToProto(const campaign::Campaign& campaign, v1::CampaignState* out);
campaign::Campaign FromProto(const v1::CampaignState& stored, DecodeErrors* errors);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_CONVERT_CONVERT_CAMPAIGN_H_
