// Keeps the Index State Management (ISM) policies of restored indexes. ISM keys its jobs by index
// UUID and a restore changes that, so an index would lose its policy or get that of an
// `ism_template`. Indexes are therefore restored unmanaged, and then get the policy and state that
// the snapshot's own ISM jobs name.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_ISM_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_ISM_H_

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "controller/opensearch/cluster_api.h"

namespace drover::opensearch {

class RestClient;

// Whether the nodes have the plugin, and the snapshot or the cluster has its index.
bool UsesIsm(const rollout::SnapshotView& snapshot, const rollout::ClusterObservation& cluster);

// The sentence for restored indexes whose policies are unknown.
std::string DescribeUnmanaged(const std::string& reason);

// The index settings that keep an `ism_template` from taking a new index. Most versions of ISM skip
// an index only if both are false.
inline constexpr std::array kAutoManageSettings = {
    "index.plugins.index_state_management.auto_manage",
    "index.opendistro.index_state_management.auto_manage"};

// That of a live index; its policy is empty if it has none. No value: the cluster has no ISM.
// FAILED_PRECONDITION if the state cannot be read.
StatusOr<std::optional<IsmAssignment>> ReadIsmAssignment(RestClient& client,
                                                         const std::string& index);
// Replaces the policy of an open index, and may be repeated. FAILED_PRECONDITION has the requests
// for the owner; the index is then unmanaged.
Status AttachIsmPolicy(RestClient& client, const std::string& index,
                       const IsmAssignment& assignment);

// Those that ISM's own index has now. The Security plugin may hide it.
StatusOr<IsmAssignments> ReadIsmAssignments(RestClient& client);

// See ClusterApi.
StatusOr<IsmAssignments> ReadIsmAssignments(RestClient& client,
                                            const rollout::SnapshotView& snapshot);
StatusOr<std::vector<std::string>> AttachIsmPolicies(RestClient& client,
                                                     const IsmAssignments& assignments);
// With `keeps_states`, their jobs exist, and their states have an unknown age.
StatusOr<IsmAssignments> FindDueDeletions(RestClient& client, const IsmAssignments& assignments,
                                          bool keeps_states = false);
StatusOr<IsmAssignments> RemoveDueDeletions(RestClient& client,
                                            const std::vector<std::string>& spared);

// Attaches all policies but those that would delete their index again. The `present` indexes were
// never deleted, so they get theirs in any case. Returns sentences, as AttachIsmPolicies does.
StatusOr<std::vector<std::string>> AttachUnlessDue(ClusterApi& api, IsmAssignments wanted,
                                                   const std::vector<std::string>& present = {});
// A sentence for each policy that these indexes have lost for that reason.
std::vector<std::string> DescribeDueDeletions(const IsmAssignments& due);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_ISM_H_
