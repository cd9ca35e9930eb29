// A rehearsal of an upgrade: a temporary node of the target version, on a host that holds a member,
// with a part of a snapshot or a copy of the data (docs/how-to/rehearse.md). Decided from what was
// seen, before anything starts.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/jobs/temporary_node/node_plan.h"
#include "controller/rollout/planning/plan.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::rollout {

inline constexpr char kInsightsPrefix[] = "top_queries-";

// One index stands for all of its kind. They have one creation version, and either equal mappings,
// or the same types of fields and a name that differs only in its date or number.
struct IndexKind {
  std::string id;  // empty for a plugin's index
  size_t field_types = 0;
};

struct RehearsalRequest {
  std::string to_version;
  std::string image = {};                 // empty: the member's with another tag
  std::string host = {};                  // empty: the one with the most room
  std::vector<std::string> indices = {};  // empty: a sample, or all
  size_t sample = 2;                      // of each creation version
  bool all_indices = false;
  bool compare = false;                         // as far as the agent can
  std::set<std::string> searched = {};          // the indexes that the given searches read
  std::map<std::string, IndexKind> kinds = {};  // by index
  enum class Snapshot : uint8_t {
    kNewest,
    kNamed,
    kToBeTaken,
    kJustTaken
  } snapshot = Snapshot::kNewest;
  std::set<std::string> config_directories = {};  // of the nodes
};

// An index that is to come up.
struct RehearsedIndex {
  std::string name;
  std::string created_version;  // empty where the cluster does not have it any more
  std::optional<uint64_t> documents;
  uint64_t bytes = 0;  // of its primaries, about
  IndexKind kind = {};
};

struct RehearsalPlan : TemporaryNodePlan {
  std::string cluster, host, version;
  SnapshotView snapshot;
  RepositoryView repository;
  std::vector<RehearsedIndex> indices;
  // The cluster's other indexes: those that no rehearsal can open, and those that this one omits.
  std::vector<LeftIndex> left_alone, omitted;
  // The indexes that a complete rehearsal accounts for, each with the ID of its kind.
  std::map<std::string, std::string> expected;
  bool has_older_snapshot = false;   // it was not taken for this rehearsal
  bool is_owners_choice = false;     // of the indexes or the snapshot, so that kinds may be absent
  std::string current_version = {};  // empty: no searches are compared
  std::vector<std::string> left_out = {};  // what the comparison lacks, a sentence each

  [[nodiscard]] bool NeedsNetwork() const { return !IsOnCopy() && repository.type != "fs"; }
  [[nodiscard]] bool Compares() const { return !current_version.empty(); }
};

// "logs" of "logs-2024.01.01-1".
std::string FamilyOf(const std::string& name);

// Whether a rehearsal can be complete with this snapshot.
bool HasWhatIsNeeded(const SnapshotView& snapshot, const RehearsalRequest& request,
                     const ClusterObservation& cluster);
// Refuses a snapshot that the version cannot restore.
Status CheckRestorable(const SnapshotView& snapshot, const std::string& version);

// Sorts the cluster's indexes into the lists of `plan`, which has its snapshot or none for a copy.
// A sample grows only as far as it fits into `free_bytes`.
Status ChooseIndices(const RehearsalRequest& request, const ClusterObservation& cluster,
                     uint64_t free_bytes, RehearsalPlan* plan);

// `id` names the node. `snapshot` and `repository` are the cluster's own. INVALID_ARGUMENT for what
// was asked wrongly; UNAVAILABLE where no host that would do is connected; FAILED_PRECONDITION
// where the snapshot is no backup or not for that version, where no host has the room, or the
// repository is not on the host.
StatusOr<RehearsalPlan> PlanRehearsal(const std::string& id, const RehearsalRequest& request,
                                      const ClusterSpec& spec, const SnapshotView& snapshot,
                                      const RepositoryView& repository, const World& world);

// Whether the cluster is one node whose agent can copy it.
bool CanRehearseOnCopy(const ClusterSpec& spec, const World& world);
// As PlanRehearsal, for such a cluster.
StatusOr<RehearsalPlan> PlanRehearsalOnCopy(const std::string& id, const RehearsalRequest& request,
                                            const ClusterSpec& spec, const World& world);

// Under which name an index is restored into the node. Under its own name, a plugin would act on
// what is in its index (send alerts, delete old indexes), or would have created it already.
std::string RehearsedName(const std::string& index);

// What to do about an index that did not come up.
std::string RehearsalRemedy(const RehearsalPlan& plan, const RehearsedIndex& index);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_H_
