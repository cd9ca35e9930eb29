#include "controller/rollout/repair/restored_backup.h"

#include "common/base/quoting.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/snapshots/own_repository.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::rollout {

void RecordCleanupOfBackup(Engine& e) {
  const std::optional<BackupContents>& backup = e.plan().request.restored;
  if (!backup || !e.r().cleanup.settings().empty()) return;
  for (const auto& [name, value] : backup->settings)
    e.r().cleanup.Record({name, value, RollingValue(e, name), /*changed=*/true});
  if (!backup->is_copy) e.r().cleanup.RecordPolicies(backup->policies, /*stopped=*/true);
}

void CompareWithBackup(Engine& e, const World& world,
                       const std::map<std::string, uint64_t>& documents) {
  const std::optional<BackupContents>& backup = e.plan().request.restored;
  if (!backup) return;
  const Inventory now = TakeInventory(e.plan().spec, world);
  std::vector<std::string> same, missing;
  for (const auto& [name, section] : backup->inventory.sections) {
    SectionChanges changes = CompareSection(name, backup->inventory, now);
    if (backup->is_copy && name == kRepositorySection) changes.changed.clear();
    const auto is_transient = [](const std::string& one) { return one.starts_with("transient "); };
    const bool lost_transient = std::erase_if(changes.missing, is_transient) > 0;
    if (lost_transient)
      e.r().outcome.emplace_back(
          "not restored: transient cluster settings, which no restart keeps");
    missing.insert(missing.end(), changes.missing.begin(), changes.missing.end());
    if (!changes.error.empty()) {
      e.r().outcome.push_back("not compared with the backup: " + name + ": " + changes.error);
    } else if (!changes.changed.empty()) {
      e.r().outcome.push_back("changed since the backup: " + Join(changes.changed));
    } else if (changes.missing.empty()) {
      same.push_back(lost_transient ? "persistent " + name : name);
    }
  }
  for (const auto& [index, count] : backup->inventory.documents) {
    const auto found = documents.find(index);
    if (found != documents.end() && found->second < count && IsUserIndex(index))
      missing.push_back(std::to_string(count - found->second) + " of the " + std::to_string(count) +
                        " documents of " + index);
  }
  if (!missing.empty()) {
    e.r().stack.problems.push_back(
        {"missing, unless clients deleted them just before the backup: " + Join(missing, 20)});
  } else if (!backup->inventory.documents.empty()) {
    same.emplace_back("documents");
  }
  for (const RepositoryView& one : world.contents.repositories) {
    if (backup->is_copy && !IsReadOnly(one))
      e.r().stack.problems.push_back(
          {"this copy and the original can both write to repository " + one.name +
           ". Unregister it here, which deletes no snapshot: DELETE /_snapshot/" +
           UrlWord(one.name)});
  }
  if (backup->is_copy && !world.contents.repositories_error.empty())
    e.r().stack.problems.push_back(
        {"not checked whether the snapshot repositories are read-only: " +
         world.contents.repositories_error});
  for (const std::string& policy :
       backup->is_copy ? backup->policies : std::vector<std::string>()) {
    e.r().outcome.push_back(
        "snapshot policy " + policy +
        " stays stopped; once the original cluster is gone: POST _plugins/_sm/policies/" +
        UrlWord(policy) + "/_start");
  }
  if (!same.empty()) e.r().outcome.push_back("as in the backup: " + Join(same, same.size()));
}

bool IsRestoredCopy(const Plan& plan) {
  return plan.request.restored && plan.request.restored->is_copy;
}

bool SharesRepositories(const Rollout& rollout) {
  return IsRestoredCopy(*rollout.plan) && HasRepositoriesFromBackup(*rollout.plan) &&
         !rollout.finishing.metadata_restored;
}

bool HasRepositoriesFromBackup(const Plan& plan) {
  if (!plan.request.restored) return false;
  const auto& sections = plan.request.restored->inventory.sections;
  const auto section = sections.find(kRepositorySection);
  return section != sections.end() &&
         (!section->second.objects.empty() || !section->second.error.empty());
}

}  // namespace drover::rollout
