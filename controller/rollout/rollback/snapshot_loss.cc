#include "controller/rollout/rollback/snapshot_loss.h"

#include <algorithm>
#include <utility>

#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::rollout {
namespace {

// An index of the same name in `before` is then another one.
bool IsNewerThan(const Inventory& before, const Inventory& now, const std::string& index) {
  const auto created = now.created.find(index);
  if (created == now.created.end()) return false;
  if (const auto was = before.created.find(index); was != before.created.end())
    return was->second != created->second;
  return before.at != Time() && std::cmp_greater(created->second, ToUnixMillis(before.at));
}

}  // namespace

uint64_t DocumentsAdded(const Inventory& before, const Inventory& now) {
  uint64_t added = 0;
  const std::vector<std::string> closed = ClosedIndices(before);
  for (const auto& [index, count] : now.documents) {
    // A closed index had no count to compare with.
    if (!IsUserIndex(index) ||
        (std::ranges::count(closed, index) > 0 && !IsNewerThan(before, now, index)))
      continue;
    const bool has_grown = before.documents.contains(index) && !IsNewerThan(before, now, index);
    added += count - std::min(count, has_grown ? before.documents.at(index) : 0);
  }
  return added;
}

std::vector<std::string> IndexesNotKept(const Inventory& expected, const Inventory& replaced,
                                        const Inventory& now) {
  std::vector<std::string> objects = CompareSection(kIndexSection, expected, replaced).added;
  for (const auto& [index, created] : now.created) {
    const auto was = replaced.created.find(index);
    if (was != replaced.created.end() && was->second == created)
      std::erase(objects, IndexObject(index));
  }
  return objects;
}

Inventory RestoredInventory(Inventory expected, const Inventory& now,
                            const ClusterObservation& cluster) {
  if (expected.documents.empty()) expected = {.at = now.at, .created = now.created};
  for (const IndexView& index : cluster.indices) {
    const auto count = now.documents.find(index.name);
    if (count == now.documents.end() ||
        (!index.operations && expected.documents.contains(index.name)))
      continue;
    uint64_t& restored = expected.documents[index.name];
    restored = std::max(restored, count->second - std::min(count->second, index.new_operations));
    if (now.created.contains(index.name))
      expected.created.emplace(index.name, now.created.at(index.name));
  }
  return expected;
}

std::string DescribeFirstAttempt(const Undo& undo, const std::string& retained) {
  const uint64_t count = undo.documents_of_first_attempt;
  return "a revert returns the data from before rollback " + undo.first_attempt +
         (count == 0 ? ""
                     : ", with about " + Count(count, "document") + " that the snapshot lacks") +
         "; the data that this rollback replaces stays only in the leftover " + retained;
}

void ExpectIndexesOf(const SnapshotView& snapshot, const ClusterContents& contents,
                     Inventory* expected) {
  InventorySection& indexes = expected->sections[kIndexSection];
  for (const auto& [name, at] : contents.deleted_indices) {
    if (at < expected->at || std::ranges::count(snapshot.indices, name) > 0) continue;
    indexes.objects.erase(IndexObject(name));
    expected->documents.erase(name);
  }
  if (indexes.error.empty() || indexes.objects.empty()) return;
  InventorySection kept;
  for (const std::string& name : snapshot.indices)
    kept.objects.insert(indexes.objects.extract(IndexObject(name)));
  indexes = std::move(kept);
}

std::string UnnamedLoss(const Inventory& expected, const Inventory& now, bool is_same_cluster) {
  const uint64_t added = DocumentsAdded(expected, now);
  const bool is_all = added == DocumentsAdded({}, now);
  std::string loss = is_same_cluster ? "" : "; the present cluster is not the one of the snapshot";
  const auto indexes = now.sections.find(kIndexSection);
  const bool has_none = indexes != now.sections.end() && indexes->second == InventorySection();
  if (!is_same_cluster && (has_none || (is_all && !now.documents.empty()))) {
    loss += added == 0 ? ", and has no documents"
                       : ", and all that it holds is lost: " + Count(added, "document") + " so far";
  } else if (expected.documents.empty() || now.documents.empty()) {
    loss += "; the lost documents could not be counted";
  } else if (added > 0) {
    loss += "; about " + Count(added, "document") + " so far, and any updates and deletions";
  }
  std::vector<std::string> closed = ClosedIndices(now);
  for (const std::string& index : ClosedIndices(expected)) {
    if (std::erase(closed, index) == 0 && now.documents.contains(index) &&
        !IsNewerThan(expected, now, index))
      closed.push_back(index);
  }
  if (!closed.empty())
    loss += "; not counted: what was written to the closed index " + Join(closed);
  if (!CompareSection(kSettingSection, expected, now).error.empty())
    loss += "; changes to settings and templates are lost too, and could not be listed";
  return loss;
}

}  // namespace drover::rollout
