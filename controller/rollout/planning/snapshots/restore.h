// What a restore of a snapshot would do, and which snapshots are old enough to go (opensearch.md
// section 2). Decided from what was seen, so that an operator reads it before anything is done.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_RESTORE_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_RESTORE_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/observation.h"

namespace drover::rollout {

// Whether the security plugin keeps its configuration in the index: only the admin certificate may
// read or write it (opensearch.md 1.3, M2 b).
bool NeedsAdmin(const std::string& index);

// Indexes that a restore of the whole snapshot would bring back and of which the security plugin
// may say that no role is enough: those of plugins, by their names.
std::vector<std::string> MayBeKeptForAdmin(const SnapshotView& snapshot,
                                           const ClusterObservation& cluster);

// Finished, with every shard: only then is a snapshot a backup.
bool IsWhole(const SnapshotView& snapshot);
// "PARTIAL with 2 failed shards"
std::string DescribeState(const SnapshotView& snapshot);
// Refuses a snapshot that is not whole.
Status CheckWhole(const SnapshotView& snapshot);

// What plugins log by the day and write again at once where it is deleted.
bool IsPluginLog(const std::string& index);
// Whether OpenSearch, Dashboards, a known plugin or Drover gives its own indexes such names. Of a
// name that begins with a dot, IsUserIndex presumes that.
bool IsPluginIndex(const std::string& index);
// Neither a system index nor a plugin's log.
bool IsUserIndex(const std::string& index);

// Those of the indexes that hold the data of the stream: `.ds-STREAM-000001`.
std::vector<std::string> BackingIndices(const std::string& stream,
                                        const std::vector<std::string>& indices);

// A snapshot lists its indexes when it begins, and saves the definitions of data streams when it
// ends. A stream that has rolled over in between names backing indexes that the snapshot lacks, and
// OpenSearch restores it only if indexes of those names exist. Drover creates empty placeholders
// for that, and marks them with this allocation filter, which matches no node.
inline constexpr char kPlaceholderSetting[] = "index.routing.allocation.exclude.drover_placeholder";

// What the trial requests have shown of a snapshot in which they found no defect.
struct RestoreTrial {
  std::vector<std::string> rolled_over = {};  // data streams
  // Why Drover's user may not send the requests of a rollback; empty if it may.
  std::string denied = {};
  bool indexes_tried = true;  // if denied: it could still try the users' indexes
};

struct RestoreRequest {
  // Empty: every index of the snapshot that the cluster lacks. A data stream of the snapshot stands
  // for all its backing indexes.
  std::vector<std::string> indices = {};
  // Put before each name, so that an index comes beside the one it was taken of. Empty: none.
  std::string prefix = {};
  // Settings, templates and what else is of the cluster as a whole; replaces what is there.
  bool global_state = false;
  // The caller shows an admin certificate, which the security plugin's own index needs.
  bool is_admin = false;
  bool state_only = false;  // no index, only the global state
  // Others that the security plugin keeps for the admin certificate.
  std::set<std::string> kept_for_admin = {};
  std::vector<std::string> rolled_over = {};  // data streams; see kPlaceholderSetting
};

struct RestoredIndex {
  std::string name, target;
  bool operator==(const RestoredIndex&) const = default;
};

// An index of the snapshot that is not restored, and why.
struct LeftIndex {
  std::string name, reason;
  bool operator==(const LeftIndex&) const = default;
};

struct RestorePlan {
  std::string snapshot, repository, version;  // of the snapshot
  std::string prefix;                         // of every target
  std::vector<RestoredIndex> indices;
  std::vector<LeftIndex> left_alone;
  bool global_state = false;
  // Data streams of which every backing index comes back under its own name.
  std::vector<std::string> streams = {};
  // The global state needs a request of its own. OpenSearch fails a request that has the global
  // state and some indexes, but not the backing indexes of every data stream.
  bool separate_state = false;
  std::vector<std::string> rolled_over = {};  // those of `streams` that need placeholders
};

// FAILED_PRECONDITION where the snapshot is no backup (partial, failed, running), was taken by a
// version above that of a node or two major versions below it, or where an index that was asked for
// by name is there already; NOT_FOUND where the snapshot lacks it; INVALID_ARGUMENT for a prefix
// that no index name may begin with. Each says what to do.
StatusOr<RestorePlan> PlanRestore(const RestoreRequest& request, const SnapshotView& snapshot,
                                  const ClusterObservation& cluster);

// What a restore of these data streams leaves out.
std::string DescribeRollovers(const std::vector<std::string>& streams);
// What an operator has to know before relying on the snapshot; empty if there is nothing.
std::string DescribeTrial(const RestoreTrial& trial);

// Begins to restore those of the indexes that the cluster lacks (PlanRefill); one that the snapshot
// does not have is no error.
struct RestoreSnapshot {
  std::string repository, snapshot;
  std::vector<std::string> indices;
  bool global_state = false;
  bool rest = false;  // and every other index of the snapshot
  bool operator==(const RestoreSnapshot&) const = default;
};

// Of a cluster that began empty and is filled from the snapshot.
struct Refill {
  std::vector<std::string> indices;  // to be restored
  // Of those, what the new cluster's plugins have made by themselves, and what has failed: it goes
  // first.
  std::vector<std::string> replaced;
  // What clients have created there in their place, if the owner has opened the cluster.
  std::vector<std::string> in_the_way = {};
};

// What the order means for the cluster as it is now; the same order again means what is still
// missing. A restored index keeps its age, so one that is younger than the snapshot was made in the
// new cluster.
// Backing indexes of a data stream come back all at once, whichever of them is wanted.
// Every data stream is restored together with the global state.
Refill PlanRefill(const RestoreSnapshot& order, const SnapshotView& snapshot,
                  const ClusterObservation& cluster, bool is_admin);

// A primary that the cluster has given up; it does not come by itself.
bool IsGivenUp(const ShardView& copy);
// Those with such a primary. A restore deletes them, and begins again.
std::vector<std::string> FailedIndexes(const ClusterObservation& cluster);

// Whether a client has created the index in a cluster that is filled from the snapshot.
bool IsClientsNewIndex(const IndexView& index, const SnapshotView& snapshot);

// Of a test-restore: "drover-proof-".
const std::string& ProofPrefix();

// At most `count` indexes of the snapshot to restore as a sample: those with documents before empty
// ones, the smallest first; indexes that the cluster does not have any more come last.
std::vector<std::string> ChooseSample(const SnapshotView& snapshot,
                                      const ClusterObservation& cluster, size_t count);

struct Retention {
  size_t keep = 1;                           // whole ones that stay, the newest; at least one
  std::optional<Millis> age = std::nullopt;  // younger ones stay too
};

// The snapshots that may go: only those that Drover took, never one that runs, never the newest
// whole one. What is not whole is no backup: it goes by its age alone and counts for nothing.
std::vector<SnapshotView> FindExpired(const std::vector<SnapshotView>& snapshots,
                                      const Retention& retention, Time now);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_RESTORE_H_
