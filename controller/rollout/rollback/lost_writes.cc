#include "controller/rollout/rollback/lost_writes.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::rollout {
namespace {

constexpr size_t kMostNamedIndexes = 20;
// An object's key is "#KIND/ID", and "#KIND/" says that its kind was read. No index name has a '#'.
constexpr char kObjectMark = '#';
constexpr char kUncountedIndexes[] = "#uncounted/";

std::string KeyOfKind(const std::string& kind) { return kObjectMark + kind + "/"; }

// Earlier releases stored no UUID, and an observation may lack it. Then the name decides.
auto FindIndex(const std::map<std::string, uint64_t>& at_stop, const IndexView& index) {
  if (const auto named = at_stop.find(index.name); named != at_stop.end()) return named;
  if (!index.uuid.empty()) return at_stop.find(OperationsKey(index));
  const auto next = at_stop.lower_bound(index.name + "/");
  return next != at_stop.end() && next->first.starts_with(index.name + "/") ? next : at_stop.end();
}

bool IsUncounted(const IndexView& index) {
  return !index.operations && !IsHousekeepingIndex(index.name);
}

bool WasUncounted(const OperationCounts& at_stop, const IndexView& index) {
  return at_stop.contains(kUncountedIndexes + OperationsKey(index));
}

// By index name, for those that have changed.
OperationCounts WritesByIndex(OperationCounts at_stop, const ClusterObservation& cluster) {
  OperationCounts writes;
  for (const IndexView& index : cluster.indices) {
    const auto before = FindIndex(at_stop, index);
    const uint64_t now = index.operations.value_or(0);
    if (before == at_stop.end()) {
      if (CountsAsWritten(index) && !WasUncounted(at_stop, index))
        writes[index.name] = std::max<uint64_t>(1, now);
      continue;
    }
    if (now != before->second) writes[index.name] = now > before->second ? now - before->second : 1;
    at_stop.erase(before);
  }
  for (const auto& [gone, operations] : at_stop) {
    if (!gone.starts_with(kObjectMark)) ++writes[gone.substr(0, gone.find('/'))];
  }
  // Earlier releases counted some of them.
  std::erase_if(writes, [](const auto& one) { return IsHousekeepingIndex(one.first); });
  return writes;
}

// "ISM policy logs", for each that is new, changed or gone.
std::vector<std::string> ChangedObjects(const OperationCounts& at_stop, const std::string& kind,
                                        OperationCounts now) {
  std::vector<std::string> changed;
  const std::string prefix = KeyOfKind(kind);
  for (auto was = at_stop.upper_bound(prefix);
       was != at_stop.end() && was->first.starts_with(prefix); ++was) {
    const std::string id = was->first.substr(prefix.size());
    const auto is = now.extract(id);
    if (is.empty() || is.mapped() != was->second) changed.push_back(kind + " " + id);
  }
  for (const auto& [id, revision] : now) changed.push_back(kind + " " + id);
  return changed;
}

// Those that have a count only now, or only at the stop, or are new and have none.
std::vector<std::string> PartlyCountedIndexes(const OperationCounts& at_stop,
                                              const ClusterObservation& cluster) {
  std::vector<std::string> names;
  for (const IndexView& index : cluster.indices) {
    if (IsUncounted(index) != WasUncounted(at_stop, index) &&
        (at_stop.contains(kUncountedIndexes) || FindIndex(at_stop, index) != at_stop.end()))
      names.push_back(index.name);
  }
  return names;
}

bool CanCount(const OperationCounts& at_stop, const ClusterObservation& cluster) {
  const auto is_counted = [](const IndexView& index) { return index.operations.has_value(); };
  // An index whose primaries have not all started has no count, and must not pass for a deleted
  // one.
  const auto has_lost_its_count = [&at_stop](const IndexView& index) {
    return index.open && IsUncounted(index) && FindIndex(at_stop, index) != at_stop.end();
  };
  return (cluster.indices.empty() || std::ranges::any_of(cluster.indices, is_counted)) &&
         std::ranges::none_of(cluster.indices, has_lost_its_count);
}

// Dashboards migrates by copying its saved objects from .kibana_N to .kibana_N+1.
bool IsMigrated(const std::string& name, const OperationCounts& at_stop,
                const ClusterObservation& cluster) {
  const size_t digits = name.rfind('_') + 1;
  const long number = std::strtol(name.c_str() + digits, nullptr, 10);
  const std::string previous = name.substr(0, digits) + std::to_string(number - 1);
  const auto to = std::ranges::find(cluster.indices, name, &IndexView::name);
  return HasSavedObjects(name) && to != cluster.indices.end() &&
         std::ranges::contains(cluster.indices, previous, &IndexView::name) &&
         FindIndex(at_stop, *to) == at_stop.end();
}

}  // namespace

bool CountsAsWritten(const IndexView& index) {
  return index.operations && !IsHousekeepingIndex(index.name);
}

std::string OperationsKey(const IndexView& index) {
  return index.uuid.empty() ? index.name : index.name + "/" + index.uuid;
}

void AddComparedObjects(const ClusterObservation& cluster, OperationCounts* counts) {
  (*counts)[kUncountedIndexes] = 0;
  for (const IndexView& index : cluster.indices) {
    if (IsUncounted(index)) (*counts)[kUncountedIndexes + OperationsKey(index)] = 0;
  }
  for (const auto& [kind, objects] : cluster.plugin_objects) {
    if (!objects) continue;
    (*counts)[KeyOfKind(kind)] = 0;
    for (const auto& [id, revision] : *objects) (*counts)[KeyOfKind(kind) + id] = revision;
  }
}

void KeepComparedObjects(const OperationCounts& from, OperationCounts* to) {
  for (const auto& entry : from) {
    if (entry.first.starts_with(kObjectMark)) to->insert(entry);
  }
}

std::string LostWrites::CountInWords() const {
  return (is_lower_bound ? "at least " : "") + Count(count, "operation");
}

std::optional<LostWrites> FindLostWrites(const OperationCounts& at_stop,
                                         const ClusterObservation& cluster) {
  if (!CanCount(at_stop, cluster)) return std::nullopt;
  LostWrites lost;
  OperationCounts writes = WritesByIndex(at_stop, cluster);
  std::vector<std::string> details, of_system, objects, unread;
  for (const auto& [index, count] : writes) {
    if (IsUserIndex(index)) continue;
    of_system.push_back(
        std::to_string(count) + (count == 1 ? " write to " : " writes to ") +
        DescribeContents(index) +
        (IsMigrated(index, at_stop, cluster) ? " (Dashboards has migrated them)" : ""));
  }
  if (!of_system.empty())
    details.push_back(Join(of_system, kMostNamedIndexes) + ", by a client or a plugin");
  if (const auto uncounted = PartlyCountedIndexes(at_stop, cluster); !uncounted.empty()) {
    for (const std::string& index : uncounted) writes.emplace(index, 1);
    lost.is_lower_bound = true;
    details.push_back("what was written to the closed or red index " +
                      Join(uncounted, kMostNamedIndexes) + ", which cannot be counted");
  }
  for (const auto& [kind, now] : cluster.plugin_objects) {
    if (now && at_stop.contains(KeyOfKind(kind))) {
      std::ranges::copy(ChangedObjects(at_stop, kind, *now), std::back_inserter(objects));
    } else if (!now || !now->empty()) {
      unread.push_back(kind);
    }
  }
  if (!objects.empty()) details.push_back("a change of " + Join(objects, kMostNamedIndexes));
  lost.count = objects.size();
  for (const auto& [index, count] : writes) lost.count += count;
  lost.details = Joined(details, ", and ");
  lost.not_compared = Joined(unread, ", ");
  return lost;
}

std::optional<uint64_t> WrittenSince(const OperationCounts& at_stop,
                                     const ClusterObservation& cluster) {
  const std::optional<LostWrites> lost = FindLostWrites(at_stop, cluster);
  return lost ? std::optional(lost->count) : std::nullopt;
}

}  // namespace drover::rollout
