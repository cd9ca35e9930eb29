#include "controller/rollout/planning/snapshots/restore.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/snapshots/write_hold.h"

namespace drover::rollout {
namespace {

// Of OpenSearch, in bytes.
constexpr size_t kLongestName = 255;
constexpr char kIsThere[] = "it already exists";

// RestoreService.validateSnapshotRestorable: even a patch above the node's is refused.
Status CheckVersions(const SnapshotView& snapshot, const ClusterObservation& cluster) {
  const std::optional<Version> taken = ParseVersion(snapshot.version);
  const std::optional<Version> runs = LowestVersion(cluster);
  if (!taken || !runs) {
    return FailedPrecondition("the version of snapshot " + snapshot.name +
                              " or of the nodes cannot be read");
  }
  if (*taken > *runs) {
    return FailedPrecondition("snapshot " + snapshot.name + " was taken by " + taken->ToString() +
                              ", and the cluster runs " + runs->ToString() +
                              ": OpenSearch cannot restore snapshots from a newer version. Restore "
                              "it into a cluster of " +
                              taken->ToString() + " or newer");
  }
  if (taken->major + 1 < runs->major) {
    return FailedPrecondition("snapshot " + snapshot.name + " was taken by " + taken->ToString() +
                              ", and the cluster runs " + runs->ToString() +
                              ", which cannot read indexes older than the previous major version. "
                              "Restore it into a cluster of " +
                              std::to_string(taken->major + 1) + ".x and reindex there");
  }
  return OkStatus();
}

Status CheckPrefix(const std::string& prefix) {
  for (const char c : prefix) {
    const bool good =
        (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
    if (!good) {
      return InvalidArgument("--prefix '" + prefix +
                             "': expected lower case letters, digits, '-', '_' and '.'");
    }
  }
  if (!prefix.empty() && (prefix[0] == '-' || prefix[0] == '_' || prefix[0] == '.')) {
    return InvalidArgument("--prefix '" + prefix + "': it must start with a letter or a digit");
  }
  return OkStatus();
}

std::string Names(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < names.size() && i < 10; ++i) text += (i == 0 ? "" : ", ") + names[i];
  return names.size() > 10 ? text + ", …" : text;
}

// Why an index cannot be restored under `target`; empty where it can.
std::string Obstacle(const RestoreRequest& request, const std::string& name,
                     const std::string& target, const std::set<std::string>& present) {
  if (NeedsAdmin(name) && !request.is_admin) {
    return "the security plugin's own index: only an admin certificate may write it (tls in the "
           "cluster file)";
  }
  if (request.kept_for_admin.contains(name) && !request.is_admin) {
    return "the security plugin protects it: to restore it, set the admin certificate in the "
           "cluster file (tls: client_certificate, client_key)";
  }
  if (target.size() > kLongestName) return "its name would be longer than 255 bytes";
  if (present.count(target) > 0) {
    return request.prefix.empty()
               ? std::string(kIsThere) +
                     ": delete it first, or restore it under another name with --prefix"
               : target + " already exists: delete it first, or choose another --prefix";
  }
  return "";
}

constexpr char kBacking[] = ".ds-";

// Of DataStream.getDefaultBackingIndexName: six digits at least.
bool IsBacking(const std::string& index, const std::string& stream) {
  const std::string prefix = kBacking + stream + "-";
  if (!index.starts_with(prefix) || index.size() < prefix.size() + 6) return false;
  return index.find_first_not_of("0123456789", prefix.size()) == std::string::npos;
}

// The names that were asked for, with the backing indexes in the place of a data stream.
StatusOr<std::vector<std::string>> Wanted(const RestoreRequest& request,
                                          const SnapshotView& snapshot) {
  if (request.state_only) return std::vector<std::string>();
  if (request.indices.empty()) return snapshot.indices;
  std::vector<std::string> wanted;
  const auto add = [&wanted](const std::string& name) {
    if (std::find(wanted.begin(), wanted.end(), name) == wanted.end()) wanted.push_back(name);
  };
  const std::set<std::string> held(snapshot.indices.begin(), snapshot.indices.end());
  for (const std::string& name : request.indices) {
    const auto& streams = snapshot.data_streams;
    if (held.contains(name)) {
      add(name);
    } else if (std::find(streams.begin(), streams.end(), name) != streams.end()) {
      for (const std::string& backing : BackingIndices(name, snapshot.indices)) add(backing);
    } else {
      return NotFound("snapshot " + snapshot.name + " has no index '" + name +
                      "'; it has: " + Names(snapshot.indices) +
                      (streams.empty() ? "" : "; data streams: " + Names(streams)));
    }
  }
  return wanted;
}

Status NothingToRestore(const RestorePlan& plan, const SnapshotView& snapshot) {
  size_t there = 0;
  std::string other;  // the first one with another reason
  for (const LeftIndex& left : plan.left_alone) {
    if (left.reason.starts_with(kIsThere)) {
      ++there;
    } else if (other.empty()) {
      other = left.name + ": " + left.reason;
    }
  }
  std::string text = "nothing of snapshot " + snapshot.name + " would be restored: ";
  if (there > 0) {
    text += std::to_string(there) + " of its " + std::to_string(snapshot.indices.size()) +
            " indexes already exist; delete those that you want to restore, or restore them under "
            "other names with --prefix" +
            (other.empty() ? "" : "; ");
  }
  return FailedPrecondition(text + other);
}

// A stream of which an index is missing would come back without its data.
std::vector<std::string> WholeStreams(const RestorePlan& plan, const SnapshotView& snapshot) {
  if (!plan.prefix.empty()) return {};
  std::vector<std::string> planned, streams;
  for (const RestoredIndex& index : plan.indices) planned.push_back(index.name);
  for (const std::string& stream : snapshot.data_streams) {
    const size_t all = BackingIndices(stream, snapshot.indices).size();
    if (all > 0 && BackingIndices(stream, planned).size() == all) streams.push_back(stream);
  }
  return streams;
}

// What the order wants of what the snapshot has.
std::set<std::string> WantedBy(const RestoreSnapshot& order, const SnapshotView& snapshot,
                               bool is_admin) {
  const std::set<std::string> held(snapshot.indices.begin(), snapshot.indices.end());
  std::set<std::string> wanted;
  for (const std::string& name : order.indices) {
    if (held.contains(name)) wanted.insert(name);
  }
  for (const std::string& name : held) {
    if (order.rest && (is_admin || !NeedsAdmin(name))) wanted.insert(name);
  }
  for (const std::string& stream : snapshot.data_streams) {
    const std::vector<std::string> all = BackingIndices(stream, snapshot.indices);
    const bool any = std::any_of(all.begin(), all.end(), [&wanted](const std::string& name) {
      return wanted.contains(name);
    });
    if (any || order.global_state) wanted.insert(all.begin(), all.end());
  }
  return wanted;
}

// Of an unknown age: as if restored, so that nothing is deleted for it.
bool MadeAnew(const IndexView& index, const SnapshotView& snapshot) {
  return index.created_at && *index.created_at > snapshot.ended_at;
}

}  // namespace

bool IsWhole(const SnapshotView& snapshot) {
  return snapshot.state == "SUCCESS" && snapshot.shards_failed == 0;
}

std::string DescribeState(const SnapshotView& snapshot) {
  return snapshot.state + " with " + std::to_string(snapshot.shards_failed) + " failed shards";
}

Status CheckWhole(const SnapshotView& snapshot) {
  if (IsWhole(snapshot)) return OkStatus();
  return FailedPrecondition("snapshot " + snapshot.name + " is " + DescribeState(snapshot) +
                            ", so it is not a complete backup. Use a snapshot in state SUCCESS");
}

bool NeedsAdmin(const std::string& index) {
  return index == ".opendistro_security" || index.starts_with(".plugins-security");
}

bool IsPluginLog(const std::string& index) {
  return index.starts_with("security-auditlog-") || index.starts_with("top_queries-");
}

bool IsPluginIndex(const std::string& index) {
  static constexpr const char* kPrefixes[] = {".asynchronous-search",
                                              ".dashboards",
                                              ".geospatial-",
                                              ".kibana",
                                              ".ltrstore",
                                              ".opendistro",
                                              ".opensearch",
                                              ".plugins-",
                                              ".ql-",
                                              ".query_execution_",
                                              ".replication-metadata-store",
                                              ".scheduler",
                                              ".searchguard",
                                              ".wazuh",
                                              "drover-saved-"};
  // Their logs end in a date or a number.
  return (IsPluginLog(index) && index.back() >= '0' && index.back() <= '9') || index == ".tasks" ||
         std::ranges::any_of(kPrefixes,
                             [&index](const char* one) { return index.starts_with(one); });
}

bool IsUserIndex(const std::string& index) {
  return index.starts_with(".") ? index.starts_with(".ds-") : !IsPluginLog(index);
}

std::vector<std::string> MayBeKeptForAdmin(const SnapshotView& snapshot,
                                           const ClusterObservation& cluster) {
  std::set<std::string> present;
  for (const IndexView& index : cluster.indices) present.insert(index.name);
  std::vector<std::string> names;
  for (const std::string& name : snapshot.indices) {
    const bool of_plugin = name.starts_with(".") && !name.starts_with(kBacking);
    if (of_plugin && !NeedsAdmin(name) && !present.contains(name)) names.push_back(name);
  }
  return names;
}

std::vector<std::string> BackingIndices(const std::string& stream,
                                        const std::vector<std::string>& indices) {
  std::vector<std::string> backing;
  for (const std::string& index : indices) {
    if (IsBacking(index, stream)) backing.push_back(index);
  }
  return backing;
}

bool IsClientsNewIndex(const IndexView& index, const SnapshotView& snapshot) {
  return MadeAnew(index, snapshot) && IsUserIndex(index.name) &&
         !index.settings.contains(kPlaceholderSetting) &&
         index.name != SavedWritesIndex(snapshot.name);
}

bool IsGivenUp(const ShardView& copy) {
  return copy.primary && copy.state == ShardState::kUnassigned &&
         copy.allocation_status == "deciders_no";
}

std::vector<std::string> FailedIndexes(const ClusterObservation& cluster) {
  std::set<std::string> names;
  for (const ShardView& copy : cluster.shards) {
    if (IsGivenUp(copy)) names.insert(copy.index);
  }
  return {names.begin(), names.end()};
}

Refill PlanRefill(const RestoreSnapshot& order, const SnapshotView& snapshot,
                  const ClusterObservation& cluster, bool is_admin) {
  Refill refill;
  const std::vector<std::string> failed = FailedIndexes(cluster);
  for (const std::string& name : WantedBy(order, snapshot, is_admin)) {
    const auto there = std::ranges::find(cluster.indices, name, &IndexView::name);
    if (there != cluster.indices.end()) {
      const bool has_failed = !MadeAnew(*there, snapshot) && std::ranges::count(failed, name) > 0 &&
                              std::ranges::count(order.indices, name) > 0;
      if (!has_failed && (!MadeAnew(*there, snapshot) || IsPluginLog(name))) continue;
      if (has_failed || !IsUserIndex(name)) refill.replaced.push_back(name);
    }
    refill.indices.push_back(name);
  }
  for (const IndexView& index : cluster.indices) {
    if (!IsClientsNewIndex(index, snapshot)) continue;
    // Before a stream's template is restored, a write to its name creates a plain index.
    const auto displaces = [&](const std::string& stream) {
      return (index.name == stream || IsBacking(index.name, stream)) &&
             !BackingIndices(stream, refill.indices).empty();
    };
    if (std::ranges::count(refill.indices, index.name) > 0 ||
        std::ranges::any_of(snapshot.data_streams, displaces))
      refill.in_the_way.push_back(index.name);
  }
  return refill;
}

StatusOr<RestorePlan> PlanRestore(const RestoreRequest& request, const SnapshotView& snapshot,
                                  const ClusterObservation& cluster) {
  DROVER_RETURN_IF_ERROR(CheckPrefix(request.prefix));
  DROVER_RETURN_IF_ERROR(CheckWhole(snapshot));
  DROVER_RETURN_IF_ERROR(CheckVersions(snapshot, cluster));
  std::set<std::string> present;
  for (const IndexView& index : cluster.indices) present.insert(index.name);
  RestorePlan plan{
      snapshot.name,       snapshot.repository, snapshot.version, request.prefix, {}, {},
      request.global_state};
  const bool named = !request.indices.empty();
  DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> wanted, Wanted(request, snapshot));
  for (const std::string& name : wanted) {
    const std::string target = request.prefix + name;
    const std::string obstacle = Obstacle(request, name, target, present);
    if (obstacle.empty()) {
      plan.indices.push_back({name, target});
    } else if (named) {
      return FailedPrecondition("index " + name + " cannot be restored: " + obstacle);
    } else {
      plan.left_alone.push_back({name, obstacle});
    }
  }
  if (plan.indices.empty() && !plan.global_state) {
    return NothingToRestore(plan, snapshot);
  }
  plan.streams = WholeStreams(plan, snapshot);
  for (const std::string& stream : plan.streams) {
    if (std::ranges::count(request.rolled_over, stream) > 0) plan.rolled_over.push_back(stream);
  }
  plan.separate_state =
      plan.global_state && !plan.indices.empty() &&
      (plan.streams.size() < snapshot.data_streams.size() || !plan.rolled_over.empty());
  return plan;
}

std::string DescribeRollovers(const std::vector<std::string>& streams) {
  return "data stream " + Join(streams) +
         " rolled over during the snapshot, so the backing indexes created meanwhile are not in "
         "it. Drover restores the stream without them, with a new write index; a plain restore "
         "request for it fails";
}

std::string DescribeTrial(const RestoreTrial& trial) {
  if (!trial.indexes_tried) return "Drover's user may not try a restore: " + trial.denied;
  return trial.rolled_over.empty() ? "" : DescribeRollovers(trial.rolled_over);
}

const std::string& ProofPrefix() {
  static const std::string prefix = "drover-proof-";
  return prefix;
}

std::vector<std::string> ChooseSample(const SnapshotView& snapshot,
                                      const ClusterObservation& cluster, size_t count) {
  // Whether it is gone, whether it is empty, its size, its name.
  std::vector<std::tuple<bool, bool, uint64_t, std::string>> order;
  for (const std::string& name : snapshot.indices) {
    if (NeedsAdmin(name) || name.starts_with(ProofPrefix())) continue;
    const auto found = std::find_if(cluster.indices.begin(), cluster.indices.end(),
                                    [&](const IndexView& index) { return index.name == name; });
    if (found == cluster.indices.end()) {
      order.emplace_back(true, false, 0, name);
    } else {
      order.emplace_back(false, found->docs.value_or(0) == 0, found->store_bytes, name);
    }
  }
  std::sort(order.begin(), order.end());
  std::vector<std::string> names;
  for (const auto& entry : order) {
    if (names.size() == count) break;
    names.push_back(std::get<3>(entry));
  }
  return names;
}

std::vector<SnapshotView> FindExpired(const std::vector<SnapshotView>& snapshots,
                                      const Retention& retention, Time now) {
  std::vector<SnapshotView> ours;
  for (const SnapshotView& snapshot : snapshots) {
    const bool taken_here = snapshot.origin || snapshot.name.starts_with("drover-");
    if (taken_here && snapshot.state != "IN_PROGRESS") ours.push_back(snapshot);
  }
  std::sort(ours.begin(), ours.end(), [](const SnapshotView& a, const SnapshotView& b) {
    return std::tie(a.ended_at, a.name) > std::tie(b.ended_at, b.name);
  });
  const size_t keep = std::max<size_t>(1, retention.keep);
  std::vector<SnapshotView> expired;
  size_t whole = 0;
  for (const SnapshotView& snapshot : ours) {
    const bool kept = IsWhole(snapshot) && ++whole <= keep;
    const bool young = retention.age && now - snapshot.ended_at < *retention.age;
    if (!kept && !young) expired.push_back(snapshot);
  }
  return expired;
}

}  // namespace drover::rollout
