// Where a path of a container really is, and which folders hold the data of a node.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_MOUNTS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_MOUNTS_H_

#include <string>
#include <vector>

#include "controller/model/observation.h"
#include "controller/model/operation.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Whether `path` is `folder` or lies in it.
bool Covers(const std::string& folder, const std::string& path);

// The mount that holds `path` in the container; null where it is the writable layer.
const MountView* MountOf(const ContainerView& container, const std::string& path);

// Whether the container has `path` in its writable layer or on an anonymous volume.
bool LacksNamedVolume(const ContainerView& container, const std::string& path);
// Whether that is so, and the Compose file has a new mount at `path`.
bool GetsDataVolume(const ServiceView& service, const std::string& path);

// The node's data paths; the image's own where the node names none.
std::vector<std::string> DataPaths(const NodeView& node);
// The same if `node` is not null; else path.data of the service's environment, or the image's own.
std::vector<std::string> DataPaths(const ServiceView& service, const NodeView* node);

// "os-1 keeps its data in 2 folders (/d1, /d2)"; empty where it is one.
std::string SeveralFolders(const std::string& name, const std::vector<std::string>& paths);

// Whether the node's volume is copied before the new image opens it. Before another major version
// that of a cluster manager is (opensearch.md M2 d): it holds the cluster's state, which the new
// version rewrites at its first start. A full stop copies every volume (M3 step 5): together they
// are the cluster as it was.
bool IsCopied(const PlanRequest& request, const std::string& from_version, const NodeView& node);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_MOUNTS_H_
