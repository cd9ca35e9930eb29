#include "controller/rollout/rollback/snapshot_loss.h"

#include <algorithm>
#include <utility>

#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::rollout {

uint64_t DocumentsAdded(const std::map<std::string, uint64_t>& before,
                        const std::map<std::string, uint64_t>& after) {
  uint64_t added = 0;
  for (const auto& [index, count] : after) {
    if (IsUserIndex(index))
      added += count - std::min(count, before.contains(index) ? before.at(index) : 0);
  }
  return added;
}

void ExpectIndexesOf(const SnapshotView& snapshot, Inventory* expected) {
  InventorySection& indexes = expected->sections[kIndexSection];
  if (indexes.error.empty() || indexes.objects.empty()) return;
  InventorySection kept;
  for (const std::string& name : snapshot.indices)
    kept.objects.insert(indexes.objects.extract(IndexObject(name)));
  indexes = std::move(kept);
}

std::string UnnamedLoss(const Inventory& expected, const Inventory& now) {
  std::string loss;
  if (expected.documents.empty() || now.documents.empty()) {
    loss = "; the lost documents could not be counted";
  } else if (const uint64_t added = DocumentsAdded(expected.documents, now.documents); added > 0) {
    loss = "; about " + std::to_string(added) + (added == 1 ? " document" : " documents") +
           " so far, and any updates and deletions";
  }
  if (!CompareSection(kSettingSection, expected, now).error.empty())
    loss += "; changes to settings and templates are lost too, and could not be listed";
  return loss;
}

}  // namespace drover::rollout
