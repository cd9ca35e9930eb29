#include "controller/rollout/writes/changed_objects.h"

#include <algorithm>
#include <set>

#include "controller/model/plugin_objects.h"
#include "controller/rollout/writes/unkept_history.h"

namespace drover::rollout {
namespace {

// Of the kinds that were read both times.
ObjectCounts CountChangedObjects(const Inventory& before, const Inventory& now) {
  ObjectCounts counts;
  if (!before.sections.contains(kObjectSection) || !now.sections.contains(kObjectSection))
    return counts;
  for (const ObjectKind& kind : ObjectKinds()) {
    if (before.sections.at(kObjectSection).objects.contains(kind.Key() + "/") &&
        now.sections.at(kObjectSection).objects.contains(kind.Key() + "/"))
      counts[kind.Key()] = 0;
  }
  const SectionChanges changes = CompareSection(kObjectSection, before, now);
  for (const auto* names : {&changes.added, &changes.changed, &changes.missing}) {
    for (const std::string& name : *names) {
      if (const auto count = counts.find(name.substr(0, name.find('/'))); count != counts.end())
        ++count->second;
    }
  }
  return counts;
}

}  // namespace

ChangedObjects FindObjectChanges(const Undo& undo, const World& world) {
  // After an attempt, the cluster says nothing about the data that it has replaced.
  if (!undo.first_attempt.empty() || !undo.expected.marks.is_read) return {};
  ObjectCounts kept = CountChangedObjects(undo.expected, TakeInventory({}, world)), lost;
  for (const ObjectKind& kind : ObjectKinds()) {
    if (kind.keeping == Keeping::kLost) lost.insert(kept.extract(kind.Key()));
  }
  ChangedObjects changes{DescribeCounts(kept)};
  std::set<std::string> others, gone;
  gone.insert_range(DescribeCounts(lost));
  for (const auto& [name, index] : world.contents.marks.indexes) {
    if (!IsSystemIndex(name, index) || !HasOtherDocuments(name, index, undo.expected.marks))
      continue;
    const std::vector<const ObjectKind*> kinds = KindsIn(name);
    const auto is_counted = [&](const ObjectKind* kind) {
      return kept.contains(kind->Key()) && (HasSavedObjects(name) || kept.at(kind->Key()) > 0);
    };
    // In these, the plugin writes nothing by itself.
    if (kinds.size() == 1 && kinds[0]->keeping == Keeping::kLost && *kinds[0]->parts == '\0')
      gone.insert(DescribeContents(name));
    if (std::ranges::contains(kinds, Keeping::kCopied, &ObjectKind::keeping) &&
        std::ranges::none_of(kinds, is_counted))
      others.insert(DescribeContents(name));
  }
  changes.kept.append_range(others);
  for (const std::string& objects : gone) changes.lost.push_back({objects, kObjectsNotCopied});
  return changes;
}

bool IsNewUser(const std::string& name, const Inventory& before, const Inventory& now) {
  const std::vector<std::string> added = CompareSection(kObjectSection, before, now).added;
  return std::ranges::contains(added, "user/" + name) && !std::ranges::contains(added, "user/");
}

}  // namespace drover::rollout
