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
#include "controller/rollout/observe_options.h"
#include "controller/rollout/planning/plan.h"

namespace drover::driver {

using rollout::ObserveOptions;
using rollout::SnapshotName;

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

  rollout::ContainerReports LastReports(const rollout::ClusterSpec& spec);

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

// No value if there is no such file, or if it has no certificate.
std::optional<Time> EndOfCertificate(const std::string& path);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_WORLD_OBSERVER_H_
