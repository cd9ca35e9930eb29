// The repository that one upgrade's snapshot has for itself: the cluster's own one once more, a
// folder deeper. What an upgraded cluster writes into a repository later may cost an older cluster
// its access (opensearch.md section 2); into this one nothing else is ever written.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_OWN_REPOSITORY_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_OWN_REPOSITORY_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/model/cluster_spec.h"
#include "controller/model/observation.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// The setting that names the folder in a repository of this type; empty where Drover knows none,
// and then no repository can be made below it.
std::string FolderSetting(const std::string& type);

// "backups" and "drover-7f3c" → "backups-drover-7f3c".
std::string OwnRepositoryName(const std::string& parent, const std::string& snapshot);

// The repository of that name (OwnRepositoryName): the parent as the cluster has it, with one more
// folder. Nothing where its type has no folder.
std::optional<RepositorySpec> OwnRepository(const RepositoryView& parent, const std::string& name);

// "own", "shared" or "auto".
std::string UpgradeFolderName(const RepositorySpec& spec);

// Whether the request's snapshot goes into such a repository.
bool UsesOwnRepository(const PlanRequest& request, const ClusterSpec& spec, const World& world);

// Whether the lab has shown that the running version restores from a repository, and takes
// snapshots in it, after the request's last version has written there.
bool CanShareRepository(const PlanRequest& request, const ClusterObservation& cluster);

// Whether the repository was made so below the one named `parent`: by its name and its folder, as
// the parent's own settings may have changed since.
bool IsOwnRepository(const RepositoryView& repository, const std::string& parent);

// Those that a cluster file can name, sorted, and with nothing but their names. Empty after an
// error.
std::vector<RepositoryView> WritableRepositories(const StatusOr<std::vector<RepositoryView>>& all);

// Names of nodes that hold data or may be elected and did not verify the repository, sorted.
std::vector<std::string> NotVerifiedBy(const std::vector<NodeView>& nodes,
                                       const RepositoryView& repository);

bool IsReadOnly(const RepositoryView& repository);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_OWN_REPOSITORY_H_
