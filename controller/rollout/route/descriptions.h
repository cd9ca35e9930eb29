// The sentences with which a route says what it has found.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROUTE_DESCRIPTIONS_H_
#define DROVER_CONTROLLER_ROLLOUT_ROUTE_DESCRIPTIONS_H_

#include <string>
#include <vector>

#include "controller/rollout/route/situation.h"

namespace drover::rollout {

constexpr char kEmptied[] =
    "A rollback has emptied the cluster, and has not restored the snapshot. Decide which data it "
    "gets.";
constexpr char kWritesNotCopied[] =
    " It has replaced the data, and has not copied the writes since the backup. Decide which data "
    "to use.";

// "os-1 is stopped; os-2 has exited with code 1. "
std::string DescribeStates(const std::vector<const NodeSituation*>& nodes);

// "Upgrade 7f3c9a1e to 2.19.4 is paused."
std::string DescribeOpenRollout(const Rollout& open);
// The same, and what it waits for.
std::string DescribeWaitOf(const Rollout& open);

std::string DescribeLostHosts(const Situation& now);
std::string DescribeNothingToRollBack(const Situation& now);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROUTE_DESCRIPTIONS_H_
