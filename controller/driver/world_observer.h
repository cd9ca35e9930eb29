// Looks at a cluster and its hosts at once.
#ifndef DROVER_CONTROLLER_DRIVER_WORLD_OBSERVER_H_
#define DROVER_CONTROLLER_DRIVER_WORLD_OBSERVER_H_

#include <memory>
#include <optional>
#include <vector>

#include "controller/driver/clusters.h"
#include "controller/fleet/agents.h"
#include "controller/fleet/leftovers.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/plan.h"

namespace drover::driver {

struct SnapshotName {
  std::string repository, snapshot;     // empty: none
  rollout::RepositoryView stored = {};  // of a rollback: the registration for the new cluster
};

struct ObserveOptions {
  bool hosts = true;         // resolve the members' projects afresh
  bool repository = true;    // look at the repository and have the nodes verify it
  bool gate = false;         // of the cluster only what gates read
  bool settled = false;      // give shards that begin or move a few seconds to come to rest
  bool reconnected = false;  // right after the controller's start, give agents a moment to connect
  bool explanation = false;  // ask for ClusterObservation::explanation and security_upgrade
  bool images = false;       // look into the new image, where a host has it, and at processes
  bool inspection = false;   // World::inspection
  bool preflight = false;    // compare each container with the one that Compose would create
  bool operations = false;   // ask for IndexView::operations
  // Where it has a target, the hosts are asked whether their policy allows it.
  rollout::PlanRequest request = {};
  // Register the repository where it is missing and the spec says how; taken away again where the
  // verification fails.
  bool register_repository = false;
  SnapshotName way_back = {};  // of World::way_back
  rollout::ClusterIdentity identity = {};
  bool inventory = false;  // World::contents, and World::hosts as last reported
  bool count = false;      // with it: refresh the indexes and count their documents
  // Of a rollback: the hosts are asked about the `to_image` of each of these.
  std::vector<rollout::PlannedMember> returning = {};
  bool snapshot_base = false;  // with `repository`: World::snapshot_base
  // The oldest version in the cluster, if the caller knows it: then the hosts are asked while the
  // cluster is, and not after it.
  std::optional<rollout::Version> version = std::nullopt;
  std::string home = {};  // with `version`: the nodes' path.home
};

// Thread safe; blocks for as long as the slowest answer takes, bounded. Made at the controller's
// start.
class WorldObserver {
 public:
  // All must outlive the observer.
  WorldObserver(Clusters& clusters, fleet::Agents& agents, fleet::Leftovers& leftovers,
                Clock& clock);

  // Never fails: what could not be seen is said in the world (cluster_error, ProjectView::error).
  rollout::World Observe(const rollout::ClusterSpec& spec, const ObserveOptions& options);
  // A world with the cluster's nodes, from one request, and the hosts' last reports.
  rollout::World ObserveNodes(const rollout::ClusterSpec& spec);

 private:
  class ProjectAnswers;

  std::vector<rollout::HostView> HostsOnceConnected(const rollout::ClusterSpec& spec);
  // What each host says of the projects, while it is said.
  std::shared_ptr<ProjectAnswers> Ask(const rollout::ClusterSpec& spec,
                                      const ObserveOptions& options, const rollout::World& world);
  // The cluster itself; null where it does not answer.
  std::shared_ptr<opensearch::ClusterApi> ObserveCluster(const rollout::ClusterSpec& spec,
                                                         const ObserveOptions& options,
                                                         rollout::World* world);
  // What else was asked for.
  void ObserveMore(const rollout::ClusterSpec& spec, const ObserveOptions& options,
                   opensearch::ClusterApi& api, rollout::World* world);
  void ObserveRepository(const rollout::ClusterSpec& spec, opensearch::ClusterApi& api,
                         bool may_register, rollout::World* world);
  void ObserveCopies(const rollout::ClusterSpec& spec, rollout::World* world);
  void ObserveWayBack(const SnapshotName& name, opensearch::ClusterApi& api, rollout::World* world);
  void FindAdoptable(const rollout::ClusterSpec& spec, opensearch::ClusterApi& api,
                     rollout::World* world);

  Clusters& clusters_;
  fleet::Agents& agents_;
  fleet::Leftovers& leftovers_;
  Clock& clock_;
  const Time agents_are_back_;  // those that can connect have done so by then
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_WORLD_OBSERVER_H_
