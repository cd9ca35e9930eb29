// Counts the writes that the restore of a volume backup discards. Declared in rollback.h.
#include <algorithm>
#include <cstdlib>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {
namespace {

using OperationCounts = std::map<std::string, uint64_t>;

constexpr size_t kMostNamedIndexes = 20;

// The nodes write to these by themselves, and they hold nothing that a user has created.
bool IsHousekeepingIndex(const std::string& name) {
  return IsPluginLog(name) || name.starts_with(".opendistro-ism-managed-index-history-") ||
         name == ".opendistro-job-scheduler-lock" || name == ".opensearch-alerting-config-lock" ||
         name == ".plugins-ml-config" || name == ".tasks";
}

// Earlier releases stored no UUID, and an observation may lack it. Then the name decides.
auto FindIndex(const std::map<std::string, uint64_t>& at_stop, const IndexView& index) {
  if (const auto named = at_stop.find(index.name); named != at_stop.end()) return named;
  if (!index.uuid.empty()) return at_stop.find(OperationsKey(index));
  const auto next = at_stop.lower_bound(index.name + "/");
  return next != at_stop.end() && next->first.starts_with(index.name + "/") ? next : at_stop.end();
}

// Beside the counts of operations. No index name has a '#'.
constexpr char kDocumentsKey[] = "#documents/";

// At a node's start, Security Analytics rewrites its hundreds of built-in documents. A client
// changes a few, or their number. Dashboards can import over all of its objects.
bool IsRewrittenAtStart(const IndexView& index, uint64_t writes, const OperationCounts& at_stop,
                        size_t nodes) {
  constexpr uint64_t kFewestDocuments = 20;
  const auto before = at_stop.find(kDocumentsKey + index.name);
  return before != at_stop.end() && index.docs == before->second &&
         !index.name.starts_with(".kibana") && before->second >= kFewestDocuments &&
         2 * writes >= before->second && writes <= before->second * nodes;
}

struct IndexWrites {
  uint64_t count = 0;
  bool at_start = false;  // by a plugin
};

// By index name, for those that have changed.
std::map<std::string, IndexWrites> WritesByIndex(OperationCounts at_stop,
                                                 const ClusterObservation& cluster) {
  std::map<std::string, IndexWrites> writes;
  for (const IndexView& index : cluster.indices) {
    if (!CountsAsWritten(index)) continue;
    const uint64_t now = *index.operations;
    const auto before = FindIndex(at_stop, index);
    if (before == at_stop.end()) {
      writes[index.name].count = std::max<uint64_t>(1, now);
      continue;
    }
    if (now != before->second) {
      const uint64_t count = now > before->second ? now - before->second : 1;
      writes[index.name] = {count, IsRewrittenAtStart(index, count, at_stop, cluster.nodes.size())};
    }
    at_stop.erase(before);
  }
  for (const auto& [gone, operations] : at_stop) {
    if (!gone.starts_with(kDocumentsKey)) ++writes[gone.substr(0, gone.find('/'))].count;
  }
  return writes;
}

// Dashboards migrates by copying its saved objects from .kibana_N to .kibana_N+1.
std::string DescribeMigration(const std::string& name, const OperationCounts& at_stop,
                              const ClusterObservation& cluster) {
  const size_t digits = name.rfind('_') + 1;
  const long number = std::strtol(name.c_str() + digits, nullptr, 10);
  const std::string previous = name.substr(0, digits) + std::to_string(number - 1);
  const auto to = std::ranges::find(cluster.indices, name, &IndexView::name);
  const auto from = std::ranges::find(cluster.indices, previous, &IndexView::name);
  if (!name.starts_with(".kibana") || from == cluster.indices.end() ||
      to == cluster.indices.end() || FindIndex(at_stop, *to) != at_stop.end())
    return "";
  return " (Dashboards has copied its saved objects there" +
         (from->docs ? ", " + std::to_string(*from->docs) + " in all" : "") +
         "; the rollback returns to their originals in " + previous + ")";
}

}  // namespace

bool CountsAsWritten(const IndexView& index) {
  return index.operations && !IsHousekeepingIndex(index.name);
}

std::string OperationsKey(const IndexView& index) {
  return index.uuid.empty() ? index.name : index.name + "/" + index.uuid;
}

void AddDocumentCounts(const ClusterObservation& cluster, OperationCounts* counts) {
  for (const IndexView& index : cluster.indices) {
    if (CountsAsWritten(index) && !IsUserIndex(index.name) && index.docs)
      (*counts)[kDocumentsKey + index.name] = *index.docs;
  }
}

void KeepDocumentCounts(const OperationCounts& from, OperationCounts* to) {
  for (const auto& entry : from) {
    if (entry.first.starts_with(kDocumentsKey)) to->insert(entry);
  }
}

std::optional<uint64_t> WrittenSince(const OperationCounts& at_stop,
                                     const ClusterObservation& cluster) {
  const auto is_counted = [](const IndexView& index) { return index.operations.has_value(); };
  if (!cluster.indices.empty() && std::ranges::none_of(cluster.indices, is_counted))
    return std::nullopt;
  // An index whose primaries have not all started has no count, and must not pass for a deleted
  // one.
  const auto has_lost_its_count = [&at_stop](const IndexView& index) {
    return index.open && !index.operations && FindIndex(at_stop, index) != at_stop.end();
  };
  if (std::ranges::any_of(cluster.indices, has_lost_its_count)) return std::nullopt;
  uint64_t written = 0;
  for (const auto& [index, writes] : WritesByIndex(at_stop, cluster))
    written += writes.at_start ? 0 : writes.count;
  return written;
}

std::string DescribeSystemWrites(const OperationCounts& at_stop,
                                 const ClusterObservation& cluster) {
  std::vector<std::string> parts;
  for (const auto& [index, writes] : WritesByIndex(at_stop, cluster)) {
    if (IsUserIndex(index)) continue;
    parts.push_back(std::to_string(writes.count) +
                    (writes.count == 1 ? " write in " : " writes in ") + index +
                    (writes.at_start ? " (not counted: they look like a plugin's at its start)"
                                     : DescribeMigration(index, at_stop, cluster)));
  }
  return parts.empty() ? "" : Join(parts, kMostNamedIndexes) + ", by a client or a plugin";
}

}  // namespace drover::rollout
