// Which image a route gives the nodes, if that is not simply the one of the request.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROUTE_IMAGE_CHOICE_H_
#define DROVER_CONTROLLER_ROLLOUT_ROUTE_IMAGE_CHOICE_H_

#include <string>
#include <vector>

#include "controller/rollout/route/situation.h"

namespace drover::rollout {

// Whether it is down, and a repair would start the image on which the upgrade has failed.
bool HasFailedOnUpgrade(const Situation& s, const NodeSituation& node);

// The image of a node that works on the target version, if the version alone or the open rollout
// means another: a tag such as 2.19.4-s3, or a build that the owner has fixed.
std::string WorkingImage(const Situation& s, const PlanRequest& request);

// The image of a node with the newest version, if the version alone cannot replace some tag.
std::string ImageForNewest(const Situation& s);

// The image of the request, if nodes that are down need it. Otherwise they start on their own
// version, so that the upgrade gets its checks and its backup.
std::string Replacement(const Situation& s, const PlanRequest& request,
                        const std::vector<const NodeSituation*>& down);

// A sentence with a command. Empty unless a node has failed, and the rollout could continue with
// another image.
std::string OtherBuild(const Situation& s, const Rollout& rollout);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROUTE_IMAGE_CHOICE_H_
