#include "controller/rollout/rollback/planned_loss.h"

#include <algorithm>
#include <string>
#include <utility>

#include "controller/model/ism_index.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/snapshot_loss.h"
#include "controller/rollout/writes/changed_objects.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

// Volume backups also have the indexes that clients created between the inventory and the stop.
// One without operations may be from just after the restart.
void ExpectIndexesAtStop(const ClusterObservation& cluster, const Inventory& now, Undo* undo) {
  const auto expected = undo->expected.sections.find(kIndexSection);
  if (!undo->operations || expected == undo->expected.sections.end()) return;
  const auto& objects = now.sections.at(kIndexSection).objects;
  for (const IndexView& index : cluster.indices) {
    const auto count = undo->operations->find(OperationsKey(index));
    const auto object = objects.find(IndexObject(index.name));
    if (index.open && count != undo->operations->end() && count->second > 0 &&
        object != objects.end())
      expected->second.objects.insert(*object);
  }
}

void ExpectSections(std::map<std::string, InventorySection> sections, Inventory* expected) {
  expected->sections = std::move(sections);
  const InventorySection& indexes = expected->sections[kIndexSection];
  std::erase_if(expected->documents, [&indexes](const auto& index) {
    return !indexes.objects.contains(IndexObject(index.first));
  });
}

}  // namespace

// A plan of an earlier release does not list them, and then the cluster may.
void AddRepositoriesInUse(const Rollout& undone, const World& world, Plan* plan) {
  const auto& planned = undone.plan->repositories_in_use;
  std::vector<std::string> missing;
  for (const RepositoryView& used : planned.empty() ? world.repositories_in_use : planned) {
    if (!used.exists) {
      missing.push_back(used.name);
    } else if (LacksSecret({used.name, used.type, used.settings})) {
      plan->undo->loss += "; searchable snapshots in " + used.name +
                          " stay red until you register that repository: its URL has a secret";
    } else if (used.name != plan->repository.name) {
      plan->repositories_in_use.push_back(used);
    }
  }
  if (missing.empty()) return;
  plan->undo->loss += "; searchable snapshots in " + Join(missing) +
                      " do not come back: no such repository is registered";
}

void AddInventory(const Rollout& undone, const World& world, Plan* plan) {
  Undo& undo = *plan->undo;
  if (undone.inventory) {
    undo.expected = *undone.inventory;
    auto at_stop = std::exchange(undo.expected.sections_at_stop, {});
    if (undo.tier == 2 && !at_stop.empty()) ExpectSections(std::move(at_stop), &undo.expected);
    WriteMarks marks = std::exchange(undo.expected.marks_at_stop, {});
    if (undo.tier == 2 && (marks.is_read || !undone.plan->snapshot.empty()))
      undo.expected.marks = std::move(marks);
    if (undo.tier != 2) undo.expected.linked_shards.clear();
  } else if (const RepositoryView& known = undone.plan->repository; known.exists) {
    undo.expected.repositories = {{known.name, known.type, known.settings}};
  }
  if (undo.tier == 3 && undone.inventory && world.way_back && IsWhole(*world.way_back))
    ExpectIndexesOf(*world.way_back, world.contents, &undo.expected);
  const bool answers = !undo.start_uuid.empty();
  const bool is_same_cluster = undo.start_uuid == plan->ClusterUuid();
  const Inventory now = TakeInventory(plan->spec, world);
  if (is_same_cluster) TakeRepositories(now, &undo.expected);
  if (undo.tier == 3 && !undo.KeepsWrites()) {
    undo.loss += answers ? UnnamedLoss(undo.expected, now, is_same_cluster)
                         : "; the lost documents could not be counted";
  }
  for (const RepositorySpec& one : undo.expected.repositories) {
    const auto holds_it = [&one](const PlannedMember& member) {
      return one.settings.contains("location") &&
             Covers(member.data_path, one.settings.at("location"));
    };
    if (std::ranges::any_of(plan->members, holds_it)) {
      undo.loss += "; repository " + one.repository +
                   " is inside the data directory, so its present snapshots move to .drover-kept";
    }
    if (undo.tier != 3 || undo.KeepsWrites() || !LacksSecret(one)) continue;
    undo.loss +=
        "; repository " + one.repository + " has a secret, so register it yourself afterwards: " +
        PutRepository(one.repository, one.type, {one.settings.begin(), one.settings.end()});
  }
  if (!undo.KeepsWrites() && (undo.tier == 3 || undo.lossy) && !plan->Reverts() &&
      plan->spec.HasCredentials()) {
    undo.loss += std::string("; users, roles and passwords return to those in the ") +
                 (undo.tier == 3 ? "snapshot" : "backup");
    if (const std::string& user = plan->spec.auth.username; IsNewUser(user, undo.expected, now))
      undo.loss +=
          ", which lacks the user " + user + ", so Drover will need another login to finish";
  }
  const bool has_ism =
      plan->documents.contains(kIsmIndex) ||
      (world.way_back && std::ranges::count(world.way_back->indices, std::string(kIsmIndex)) > 0);
  if (undo.tier == 3 && has_ism && !undo.KeepsWrites()) {
    undo.loss +=
        "; each index returns to the ISM policy and state that it had in the snapshot, and repeats "
        "the actions of that state";
  }
  if (!answers) return;
  // After a volume backup, the copy of the writes repeats the deletions.
  if (has_ism && !plan->Reverts() && (undo.tier == 3 || (undo.tier == 2 && !undo.KeepsWrites()))) {
    for (const IndexView& index : world.cluster.indices) undo.present_indexes.push_back(index.name);
  }
  ExpectIndexesAtStop(world.cluster, now, &undo);
  if (undo.KeepsWrites()) return;
  std::vector<std::string> newer = NewerObjects(undo.expected, now);
  for (const auto& [name, at] : world.contents.deleted_indices) {
    const std::string object = IndexObject(name);
    const bool is_back = now.sections.at(kIndexSection).objects.contains(object);
    if (is_back && undone.inventory && at >= undo.expected.at &&
        std::ranges::count(newer, object) == 0) {
      newer.push_back(object);
    }
  }
  for (const RecordedSetting& ours : undone.cleanup.settings())
    std::erase(newer, SettingObject(ours.name));
  newer.insert_range(newer.begin(), FindObjectChanges(undo, world).kept);
  if (newer.empty()) return;
  const auto& adopted = undone.plan->adopted;
  undo.loss += "; created or changed since rollout " +
               (adopted && undo.tier == 3 ? adopted->rollout : undo.rollout) +
               " began, and not kept: " + Join(newer, 20);
}

void AddFirstAttempt(const std::vector<Rollout>& newest, const World& world, Plan* plan) {
  Undo& undo = *plan->undo;
  const auto last = std::ranges::find_if(newest, [&undo](const Rollout& one) {
    return IsRevertible(one) && one.plan->undo->rollout == undo.rollout;
  });
  if (last == newest.end()) return;
  const StatusOr<const Rollout*> first = FindRollbackToRevert(last->id, newest);
  if (!first.ok() || !(*first)->plan->StopsAll()) return;
  undo.first_attempt = (*first)->id.str();
  if (undo.KeepsWrites()) {
    const Undo& before = *(*first)->plan->undo;
    // Clients that can reach it may still write after this plan.
    undo.attempt_has_served = last->plan->undo->attempt_has_served || MayHaveServed(*last, world);
    if ((*first)->writes.AreUnkept() || before.CopiesWrites() ||
        (!before.KeepsWrites() && before.lossy) || WasCopiedTo(**first))
      undo.goal = WritesGoal::kKeepMost;
    // Closed nodes do not answer, but the newer version can still serve again.
    if (last->plan->undo->goal == WritesGoal::kKeepAll && !undo.attempt_has_served)
      undo.goal = WritesGoal::kKeepAll;
    if (undo.attempt_has_served)
      undo.loss +=
          "; loses what was written since rollback " + undo.first_attempt + " replaced the data";
    return;
  }
  if (const auto& retained = (*first)->inventory;
      retained && undo.tier == 3 && !undo.expected.documents.empty())
    undo.documents_of_first_attempt = DocumentsAdded(undo.expected, *retained);
  undo.loss += "; " + DescribeFirstAttempt(undo, RetainedName(RolloutId(plan->id.str())));
}

}  // namespace drover::rollout
