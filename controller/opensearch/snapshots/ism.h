// Keeps the Index State Management (ISM) policies of restored indexes. ISM keys its jobs by index
// UUID and a restore changes that, so an index would lose its policy or get that of an
// `ism_template`. Indexes are therefore restored unmanaged, and then get the policy and state that
// the snapshot's own ISM jobs name.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_ISM_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_ISM_H_

#include <string>
#include <vector>

#include "controller/opensearch/cluster_api.h"

namespace drover::opensearch {

class RestClient;

// Whether the nodes have the plugin, and the snapshot or the cluster has its index.
bool UsesIsm(const rollout::SnapshotView& snapshot, const rollout::ClusterObservation& cluster);

// The sentence for restored indexes whose policies are unknown.
std::string DescribeUnmanaged(const std::string& reason);

// See ClusterApi.
StatusOr<IsmAssignments> ReadIsmAssignments(RestClient& client,
                                            const rollout::SnapshotView& snapshot);
StatusOr<std::vector<std::string>> AttachIsmPolicies(RestClient& client,
                                                     const IsmAssignments& assignments);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_ISM_H_
