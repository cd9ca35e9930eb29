#include "controller/rollout/phases/comparing.h"
#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include "common/base/words.h"
#include "controller/model/ism_index.h"
#include "controller/model/plugin_objects.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/gate/majors.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/phases/downtime.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/snapshots/write_hold.h"
#include "controller/rollout/repair/restored_backup.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

constexpr size_t kMostObjects = 100;
constexpr Millis kPublishTimeout{30'000};  // the default of cluster.publish.timeout

bool ReplacedAllData(const Rollout& rollout) {
  return rollout.plan->undo && rollout.plan->StopsAll() && NewImageRan(rollout);
}

// On request, since `before`. A restore of the snapshot deletes indexes itself.
bool WasDeleted(const Rollout& rollout, const World& world, const Inventory& before,
                const std::string& index) {
  const auto deleted = world.contents.deleted_indices.find(index);
  if (deleted == world.contents.deleted_indices.end()) return false;
  // A tombstone has the time before its publication, during which the nodes still list the index.
  const bool is_gone = std::ranges::count(world.cluster.indices, index, &IndexView::name) == 0;
  const Time since = is_gone ? before.at - kPublishTimeout : before.at;
  return deleted->second >= since && (!ReplacedAllData(rollout) || rollout.plan->undo->tier == 2);
}

std::string WhoDeletes(const World& world) {
  const bool has_ism = std::ranges::count(world.cluster.indices, kIsmIndex, &IndexView::name) > 0;
  return has_ism ? "clients or ISM policies" : "clients";
}

// Takes those indexes out of `missing`.
std::vector<std::string> TakeDeleted(const Rollout& rollout, const World& world,
                                     const Inventory& before, std::vector<std::string>* missing) {
  std::vector<std::string> deleted;
  const auto indices = before.sections.find(kIndexSection);
  if (indices == before.sections.end()) return deleted;
  for (const auto& [name, at] : world.contents.deleted_indices) {
    const std::string object = IndexObject(name);
    if (!WasDeleted(rollout, world, before, name) || !indices->second.objects.contains(object))
      continue;
    deleted.push_back(std::erase(*missing, object) > 0 ? object : object + " (and created again)");
  }
  return deleted;
}

// Of the restored indexes: the highest that the replaced data has had, as far as that was seen.
std::map<std::string, uint64_t> SettingsVersionsToPass(const Rollout& rollback) {
  std::map<std::string, uint64_t> used;
  if (rollback.plan->Reverts()) return used;
  for (const auto& [name, index] : rollback.plan->undo->expected.marks.indexes) {
    used[name] = index.settings_version;
    if (rollback.inventory && rollback.inventory->marks.indexes.contains(name))
      used[name] =
          std::max(used[name], rollback.inventory->marks.indexes.at(name).settings_version);
  }
  return used;
}

void AddRegistrations(const Inventory& before, const Inventory& now,
                      std::vector<std::string>* lines) {
  SectionChanges changes = CompareSection(kRepositorySection, before, now);
  changes.missing.append_range(changes.changed);
  for (const RepositorySpec& one : before.repositories) {
    if (std::erase(changes.missing, RepositoryObject(one.repository)) == 0) continue;
    lines->push_back(
        "to register repository " + one.repository + " as it was: " +
        PutRepository(one.repository, one.type, {one.settings.begin(), one.settings.end()}));
  }
}

}  // namespace

void RecordInventory(Engine& e, const World& world) {
  if (e.plan().OfService()) return;
  const auto& adopted = e.plan().adopted;
  e.r().inventory = std::make_shared<const Inventory>(
      adopted ? TakeInventory(e.plan().spec, WithSettingsBefore(world, adopted->settings))
              : TakeInventory(e.plan().spec, world));
}

bool IsNewIndex(const Inventory& inventory, const std::string& index) {
  const auto section = inventory.sections.find(kIndexSection);
  return section != inventory.sections.end() && section->second.error.empty() &&
         !section->second.objects.contains(IndexObject(index));
}

bool RenewsInventory(const Engine& e) {
  return e.r().inventory && e.plan().StopsAll() && !NewImageRan(e.r());
}

void RenewInventory(Engine& e, const World& world) {
  NoteWrittenIndexes(e, world);
  Inventory before = *e.r().inventory;
  Inventory inventory = TakeInventory(e.plan().spec, world);
  for (const auto& [name, section] : before.sections) {
    if (name == kSettingSection || name == kWriteSection || name.starts_with(kServiceSections)) {
      inventory.sections[name] = section;
    }
  }
  // A rollback needs only the last count of what it replaces. A red cluster gives none.
  if (e.plan().undo && inventory.documents.empty() && !before.documents.empty()) return;
  if (!e.plan().undo && (!e.plan().snapshot.empty() || e.plan().links)) {
    before.sections_at_stop = std::move(inventory.sections);
    before.marks_at_stop = std::move(inventory.marks);
    inventory = std::move(before);
  }
  e.r().inventory = std::make_shared<const Inventory>(std::move(inventory));
}

Inventory ExpectedInventory(const Rollout& rollout) {
  Inventory at_start = rollout.inventory ? *rollout.inventory : Inventory();
  if (!ReplacedAllData(rollout)) return at_start;
  Inventory expected = rollout.plan->undo->expected;
  for (const auto& [name, section] : at_start.sections) {
    if (name.starts_with(kServiceSections)) expected.sections[name] = section;
  }
  // A cluster that an earlier rollback created may not have its repositories back.
  if (UuidAtStart(*rollout.plan) == rollout.plan->ClusterUuid()) {
    TakeRepositories(at_start, &expected);
  }
  return expected;
}

void TakeRepositoriesOfAttempts(const std::vector<Rollout>& newest, Rollout* upgrade) {
  for (const Rollout& attempt : newest) {
    if (!ReplacedAllData(attempt) || attempt.plan->undo->rollout != upgrade->id.str()) continue;
    Inventory inventory = upgrade->inventory ? *upgrade->inventory : attempt.plan->undo->expected;
    TakeRepositories(ExpectedInventory(attempt), &inventory);
    upgrade->inventory = std::make_shared<const Inventory>(std::move(inventory));
    return;
  }
}

std::string Routine(Engine& e, std::string line) {
  std::vector<std::string>& routine = e.r().summary.routine;
  if (std::ranges::count(routine, line) == 0) routine.push_back(line);
  return line;
}

std::string CompareSettings(Engine& e, const World& world, const Inventory& now) {
  SectionChanges changes = CompareSection(kSettingSection, ExpectedInventory(e.r()), now);
  std::vector<std::string> parts;
  if (std::string removed = DescribeSettings(e); !removed.empty()) parts.push_back(removed);
  if (const std::string foreign = ForeignSettings(e, world.cluster); !foreign.empty()) {
    parts.push_back("changed by somebody else meanwhile: " + foreign);
  }
  if (WasCopiedTo(e.r())) changes = {};  // the copy has compared them
  changes.changed.append_range(changes.added);
  // The two parts above cover these.
  std::vector<std::string> covered = e.r().lost_settings;
  for (const RecordedSetting& setting : e.r().cleanup.settings()) covered.push_back(setting.name);
  for (const std::string& name : covered) {
    const std::string object = (IsWriteHoldSetting(name) ? "transient " : "") + SettingObject(name);
    std::erase(changes.missing, object);
    std::erase(changes.changed, object);
  }
  if (!changes.missing.empty()) parts.push_back("missing: " + Join(changes.missing, kMostObjects));
  if (!changes.changed.empty()) parts.push_back("changed: " + Join(changes.changed, kMostObjects));
  if (parts.empty() && changes.error.empty()) return Routine(e, "settings: as before");
  const std::string rest = changes.error.empty() ? "as before" : "not compared: " + changes.error;
  parts.push_back(parts.empty() ? rest : "the others are " + rest);
  return "settings: " + Joined(parts, "; ");
}

std::vector<std::string> CompareContents(Engine& e, const World& world, const Inventory& now) {
  if (e.plan().OfService()) return {};
  const Inventory before = ExpectedInventory(e.r());
  std::vector<std::string> missing, changed, same, lines;
  std::map<std::string, std::vector<std::string>> unread;  // sections, by the reason
  for (const auto& [name, section] : now.sections) {
    const bool is_copied =
        name == kIndexSection || name == kMetadataSection || name == kRepositorySection;
    if (name == kSettingSection || name == kWriteSection || name == kObjectSection ||
        (is_copied && WasCopiedTo(e.r())))
      continue;
    const SectionChanges changes = CompareSection(name, before, now);
    missing.append_range(changes.missing);
    changed.append_range(changes.changed);
    if (!changes.error.empty()) {
      unread[changes.error].push_back(name);
    } else if (changes.missing.empty() && changes.changed.empty()) {
      same.push_back(name);
    }
  }
  const std::vector<std::string> deleted =
      WasCopiedTo(e.r()) ? std::vector<std::string>() : TakeDeleted(e.r(), world, before, &missing);
  if (!deleted.empty()) std::erase(same, kIndexSection);
  if (e.plan().adopted)
    lines.emplace_back("compared with the cluster as it was when it was adopted");
  if (!same.empty()) lines.push_back(Routine(e, "as before: " + Join(same, 7)));
  if (!deleted.empty())
    lines.push_back("deleted by " + WhoDeletes(world) + ": " + Join(deleted, kMostObjects));
  const auto is_migrated = [&e](const std::string& one) {
    return std::ranges::any_of(e.plan().companions, &PlannedMember::checks_start) &&
           HasSavedObjects(Replaced(one, "alias ", ""));
  };
  if (std::erase_if(changed, is_migrated) > 0)
    lines.push_back(Routine(e, "Dashboards has moved its saved objects to a new index"));
  if (!changed.empty()) lines.push_back("changed: " + Join(changed, kMostObjects));
  if (!missing.empty()) {
    lines.push_back("missing: " + Join(missing, kMostObjects));
    e.Say("inventory.missing", lines.back(), kOwnSlot, {{"count", std::to_string(missing.size())}});
  }
  if (!WasCopiedTo(e.r())) AddRegistrations(before, now, &lines);
  for (const auto& [id, task] : e.r().interrupted_tasks) {
    lines.push_back("interrupted: " + task + "; check its result and run it again");
  }
  for (const auto& [reason, names] : unread) {
    lines.push_back("not compared: " + Join(names) + ": " + reason);
  }
  return lines;
}

void SummarizeDocuments(Engine& e, const std::map<std::string, uint64_t>& counts) {
  uint64_t documents = 0;
  e.r().summary.indexes = 0;
  for (const auto& [index, count] : counts) {
    if (!IsUserIndex(index)) continue;
    documents += count;
    ++e.r().summary.indexes;
  }
  e.r().summary.documents = documents;
}

// Each deletion takes a sequence number. A rollback replaces those.
std::string ExplainFewerDocuments(const Engine& e, const std::string& index,
                                  const Inventory& before, const World& world) {
  const auto now = world.contents.marks.indexes.find(index);
  const bool is_counted = (!e.plan().undo || e.plan().Reverts()) &&
                          now != world.contents.marks.indexes.end() &&
                          before.marks.indexes.contains(index);
  const uint64_t operations = is_counted ? OperationsOn(index, now->second, before.marks) : 0;
  if (e.r().writes.AreUnkept()) return "the rollback has not kept its writes";
  if (operations == 0) return "check whether clients deleted them";
  return "clients have made " + std::to_string(operations) +
         (operations == 1 ? " write or deletion" : " writes or deletions") + " in it since";
}

std::vector<std::string> CompareDocuments(Engine& e, const World& world) {
  if (WasCopiedTo(e.r())) {
    if (!world.contents.documents.empty()) SummarizeDocuments(e, world.contents.documents);
    return {};
  }
  const Inventory expected = ExpectedInventory(e.r());
  std::map<std::string, uint64_t> before = expected.documents;
  std::map<std::string, uint64_t> now = world.contents.documents;
  if (before.empty()) before = e.plan().documents;
  const bool counted_before = !before.empty();
  std::vector<std::string> uncounted, lines;
  uint64_t deleted = 0;
  std::erase_if(before, [&](const auto& one) {
    const bool was_deleted = WasDeleted(e.r(), world, expected, one.first);
    if (was_deleted) deleted += one.second;
    return was_deleted;
  });
  const std::vector<std::string> red = RedIndexes(world.cluster);  // their counts are partial
  for (const IndexView& index : world.cluster.indices) {
    if (index.docs) now.emplace(index.name, *index.docs);
    const bool counted =
        counted_before && now.contains(index.name) && !std::ranges::binary_search(red, index.name);
    if (index.open && !counted && !IsNewIndex(expected, index.name))
      uncounted.push_back(index.name);
    if (!index.open || !counted) before.erase(index.name);
  }
  if (!uncounted.empty()) {
    lines.push_back("not compared: documents of " + Join(uncounted) + ": there is no count from " +
                    (counted_before ? "now" : "before"));
  }
  uint64_t sum_before = 0, sum_now = 0;
  for (const auto& [index, docs] : before) {
    sum_before += docs;
    sum_now += now[index];
    // ISM removes an index's documents with the index, but its policies would be gone with all.
    if (now[index] >= docs ||
        (IsHousekeepingIndex(index) && (index != kIsmIndex || now[index] > 0)))
      continue;
    lines.push_back("index " + index + ": " + std::to_string(now[index]) + " documents, " +
                    std::to_string(docs) +
                    " before: " + ExplainFewerDocuments(e, index, expected, world));
  }
  const std::string sums =
      "documents: " + std::to_string(sum_before) + " before, " + std::to_string(sum_now) + " now";
  if (lines.empty()) SummarizeDocuments(e, now);
  if (uncounted.empty() || !before.empty())
    lines.push_back(lines.empty() ? Routine(e, sums) : sums);
  if (deleted > 0)
    lines.push_back("documents in the indexes that " + WhoDeletes(world) +
                    " deleted: " + std::to_string(deleted));
  return lines;
}

void ReportRefusedWrites(Engine& e, const World& world, const Inventory& now) {
  // A rollback may have found the cluster down.
  Inventory before = e.r().inventory ? *e.r().inventory : Inventory();
  if (!before.sections[kWriteSection].error.empty()) before = ExpectedInventory(e.r());
  if (before.sections[kWriteSection].objects.empty() &&
      before.sections[kWriteSection].error.empty())
    return;
  const SectionChanges changes = CompareSection(kWriteSection, before, now);
  if (!changes.error.empty() && world.contents.metadata.error.empty() &&
      before.sections[kMetadataSection].error.empty())
    e.r().outcome.push_back("not checked: whether aliases still take writes: " + changes.error);
  for (const std::string& name : changes.changed) {
    if (!before.sections[kWriteSection].objects[name].empty()) continue;
    e.r().stack.problems.push_back(
        {.text = name + " took writes before the rollout, but not at its end: " +
                 now.sections.at(kWriteSection).objects.at(name),
         .write_target = name});
  }
}

void ReportEmptiedCluster(Engine& e, const World& world) {
  const Inventory before = ExpectedInventory(e.r());
  const auto had_documents = [&](const auto& index) {
    return index.second > 0 && IsUserIndex(index.first) &&
           WasDeleted(e.r(), world, before, index.first);
  };
  if (std::ranges::any_of(world.cluster.indices, IsUserIndex, &IndexView::name) ||
      std::ranges::none_of(before.documents.empty() ? e.plan().documents : before.documents,
                           had_documents))
    return;
  e.r().stack.problems.push_back(
      {"clients have deleted every index during the rollout. If that was not intended, find and "
       "stop "
       "them, and restore a backup from before"});
}

bool RestoresMetadata(Engine& e) {
  if (e.r().finishing.metadata_restored) return false;
  if (HasRepositoriesFromBackup(e.plan())) {
    e.Do(kOwnSlot, "metadata", RestoreMetadata());
    return true;
  }
  if (!ReplacedAllData(e.r())) return false;
  const Inventory expected = ExpectedInventory(e.r());
  RestoreMetadata order{expected.repositories, {}};
  std::erase_if(order.repositories, LacksSecret);
  // A restore opens every index. The copy closes them, and attaches their policies.
  order.without_policies = e.plan().undo->tier == 3 && e.r().writes.AwaitsClosedCopy();
  if (e.plan().undo->tier == 3 && !order.without_policies)
    order.closed_indices = ClosedIndices(expected);
  if (e.plan().undo->tier == 2 && !e.r().writes.AwaitsClosedCopy() && !order.repositories.empty())
    order.settings_versions = SettingsVersionsToPass(e.r());
  // The action also reloads the security configuration, and attaches or removes ISM policies.
  const bool does_more = e.plan().spec.HasCredentials() || e.plan().undo->tier == 3 ||
                         !e.plan().undo->present_indexes.empty() || e.plan().undo->IsLinked();
  if (order == RestoreMetadata() && !does_more) return false;
  e.Do(kOwnSlot, "metadata", std::move(order));
  return true;
}

void OnMetadataRestored(Engine& e, const CallEnded& ended) {
  e.r().finishing.metadata_restored = ended.error.empty();
  e.r().outcome.append_range(ended.names);
}

}  // namespace drover::rollout
