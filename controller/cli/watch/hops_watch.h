// Follows one cluster over the hops of its way.
#ifndef DROVER_CONTROLLER_CLI_WATCH_HOPS_WATCH_H_
#define DROVER_CONTROLLER_CLI_WATCH_HOPS_WATCH_H_

#include <string>

#include "controller/cli/watch/campaign_watch.h"

namespace drover::cli {

// Watches each rollout of the campaign of one cluster, the present one first, as Watch() does; ends
// with the way, or with the first rollout that does not succeed. Ctrl-C leaves the way alone.
Exit WatchHops(Session& session, CampaignStub& stub, const WatchOptions& options);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_WATCH_HOPS_WATCH_H_
