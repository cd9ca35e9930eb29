// Rollouts whose target is an image instead of a version: what the Compose files name
// (--from-files, files: external), or another image of the running version (restart --image).
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_FROM_FILES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_FROM_FILES_H_

#include <string>
#include <vector>

#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Whether ResolveTarget has something to read from the hosts and the cluster.
bool TargetsImages(const PlanRequest& request);

// Sets the version that the images contain, and makes the request a restart if that one runs.
// Leaves it as it is if nothing was observed. Whatever is wrong with the target is left to the
// checks.
PlanRequest ResolveTarget(PlanRequest request, const ClusterSpec& spec, const World& world);

// Limits a restart from files to the nodes that differ from their files, and makes it a plain
// restart if no image does. False if neither a node nor a companion differs.
bool SelectChanged(const ClusterSpec& spec, const World& world, PlanRequest* request);

// The version in the tag of `image`; empty if the tags of this node are not versions.
std::string VersionInTag(const ClusterSpec& spec, const Match& match, const std::string& image);

// Whether the files name another image than the container runs, or the tag has moved.
bool ImageDiffers(const ServiceView& service);

// Whether only a new tag can keep the container's image, because its own has moved.
bool TagHasMoved(const ServiceView& service);

// Takes the image from the host if it is there, as `docker compose up` does.
void PlanLocalImage(const ServiceView& service, PlannedMember* member);

// "files name 2.19.4, 2.17.1 runs (opensearch@h1)", from the hosts' last reports.
std::vector<std::string> DescribeDrift(const ClusterSpec& spec, const std::vector<HostView>& hosts);

// Recreating the container removes neither files that the node writes again, nor an override file
// that the project was not started with.
bool NeedsNewContainer(const Difference& difference);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_FROM_FILES_H_
