// How long a campaign still takes.
#ifndef DROVER_CONTROLLER_CAMPAIGN_EXPECTED_H_
#define DROVER_CONTROLLER_CAMPAIGN_EXPECTED_H_

#include <optional>

#include "controller/campaign/campaign.h"

namespace drover::campaign {

// To the end of the last wave, soaks included, where each cluster takes as long as those took that
// it has brought to the target. Nothing where it waits for a person or other work, has ended, or
// has brought none there yet. What a person is asked on the way is not foreseen.
std::optional<Millis> ExpectedLeft(const Campaign& campaign, Time now);

// When the soak of a SOAKING campaign will pass, if its samples are healthy.
Time SoakEnd(const Campaign& campaign, Time now);

}  // namespace drover::campaign

#endif  // DROVER_CONTROLLER_CAMPAIGN_EXPECTED_H_
