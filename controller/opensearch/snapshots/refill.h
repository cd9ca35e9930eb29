// Fills a cluster that began on empty volumes from a snapshot (opensearch.md M4, tier 3).
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_REFILL_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_REFILL_H_

#include "controller/opensearch/cluster_api.h"
#include "controller/rollout/action.h"

namespace drover::opensearch {

// Begins to restore what the order means for the cluster as it is (rollout::PlanRefill), after what
// plugins of the new cluster have made in its place was deleted.
// The global state comes whether or not an index is missing. May be called again for the same
// order, whatever became of the first call. FAILED_PRECONDITION names what stands in the way, for
// an operator to take away. The last order returns UNAVAILABLE until users can log in.
Status RefillFromSnapshot(ClusterApi& api, const rollout::RestoreSnapshot& order);

// Restores what a restore leaves out. If the cluster was filled from a snapshot (else both names
// are empty), that includes the ISM policies of its indexes. Returns sentences for the outcome, one
// for each request that the cluster refused; UNAVAILABLE if it did not answer. `present` is
// Undo::present_indexes.
StatusOr<std::vector<std::string>> RestoreMetadata(ClusterApi& api,
                                                   const rollout::RestoreMetadata& order,
                                                   const std::string& repository,
                                                   const std::string& snapshot,
                                                   const std::vector<std::string>& present = {});

// Has the running cluster check the requests that would restore the whole snapshot, or those of
// them that Drover's user may send. Changes nothing. FAILED_PRECONDITION: the snapshot is
// defective.
StatusOr<rollout::RestoreTrial> TryRestore(ClusterApi& api, const rollout::SnapshotView& snapshot);

// The same for a rollback, which also has to register the repository with its `stored` settings.
// Unless it `starts_closed`, Drover's user must be allowed every request.
Status ValidateRefill(ClusterApi& api, const rollout::SnapshotView& snapshot,
                      const rollout::RepositoryView& stored,
                      std::vector<std::string>* rolled_over = nullptr, bool starts_closed = false);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_REFILL_H_
