#include "controller/rollout/rollback/upgrade_history.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/base/printed_commands.h"
#include "controller/rollout/control.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/rollback/undo_refusal.h"

namespace drover::rollout {
namespace {

bool HasChangedVersion(const Rollout& rollout) {
  return rollout.plan->ChangesVersion() && NewImageRan(rollout);
}

bool HasUpgradedNodes(const Rollout& rollout) {
  return !rollout.plan->undo && HasChangedVersion(rollout);
}

// A rollback or a revert belongs to the rollout that it undoes.
std::string UpgradeIdOf(const Rollout& rollout) {
  return rollout.plan->undo ? rollout.plan->undo->rollout : rollout.id.str();
}

// A vendor's patch may keep the OpenSearch version, and is then a restart.
bool InstallsRelease(const Plan& plan) {
  return plan.request.HasTarget() && !plan.members.empty() &&
         (plan.ChangesVersion() ||
          ReleaseOf(plan) != ReleaseIn(plan.members.front().from_image, plan.from_version));
}

bool RestoresOlderVersion(const Rollout& restore, const Rollout& upgrade) {
  return restore.phase == Phase::kSucceeded && HasUpgradedNodes(upgrade) &&
         ParseVersion(restore.plan->Target()) < ParseVersion(upgrade.plan->Target());
}

// Such a repair has backups of only some nodes, so a rollback uses the upgrade's backup.
bool ReplacesFailedPatch(const Rollout& repair, const Rollout& upgrade) {
  const std::string& oldest = repair.plan->from_version;
  return repair.plan->request.repair && !HasRollback(repair) &&
         upgrade.phase != Phase::kSucceeded &&
         (oldest == upgrade.plan->from_version || oldest == upgrade.plan->Target());
}

// A repair of some nodes changes their version only to follow the others.
bool BeginsOnMixedVersions(const Plan& plan) {
  return plan.mixed_versions ||
         (plan.request.repair && !plan.others.empty() && plan.ChangesVersion());
}

// The owner has upgraded some nodes by hand after this attempt, so only its snapshot is older.
bool HasSnapshotForMixedUpgrade(const Rollout& attempt, const Plan& mixed) {
  const Plan& plan = *attempt.plan;
  return BeginsOnMixedVersions(mixed) && !plan.undo && !plan.mixed_versions &&
         !plan.snapshot.empty() && attempt.snapshot_done &&
         plan.from_version == mixed.from_version && plan.Target() == mixed.Target();
}

// The history knows nothing of that, and its advice would lead further back.
Status CheckNoUpgradeByHand(const Plan& rollback, const World& world) {
  const ClusterObservation& cluster = world.cluster;
  for (const PlannedMember& node : rollback.members) {
    const ServiceView* service = world.Service(node.host, node.project, node.service);
    if (!cluster.nodes.empty() || service == nullptr || !service->container) continue;
    const std::string& image = service->container->image;
    if (ReleaseIn(image, rollback.Target()) > ReleaseIn(node.to_image, rollback.Target()))
      return FailedPrecondition(node.name + " has the image " + image + ", and " +
                                NoBackupOfUpgradeByHand("it") +
                                ". To start it: " + printed::Repair(rollback.spec.name));
  }
  const auto version = [](const NodeView& node) { return ParseVersion(node.version); };
  const auto newest = std::ranges::max_element(cluster.nodes, {}, version);
  if (newest == cluster.nodes.end() || version(*newest) <= ParseVersion(rollback.Target()))
    return OkStatus();
  const bool is_mixed = std::ranges::count(cluster.nodes, newest->version, &NodeView::version) <
                        std::ssize(cluster.nodes);
  return FailedPrecondition(newest->name + " runs " + newest->version + ", and " +
                            NoBackupOfUpgradeByHand("it") +
                            (is_mixed ? ". To upgrade the other nodes: " +
                                            printed::Upgrade(rollback.spec.name, newest->version)
                                      : ""));
}

}  // namespace

bool HasFailedOnNode(const Rollout& rollout) {
  const auto has_failed = [](const MemberState& node) {
    return node.NewImageRan() && node.failure && node.failure->cause != health::Cause::kNone;
  };
  return rollout.phase != Phase::kSucceeded &&
         (HasReturned(rollout) || std::ranges::any_of(rollout.members, has_failed));
}

std::optional<int> ExpectedTier(const Rollout& rollout) {
  if (!CheckUndoable(rollout).ok() || !NewImageRan(rollout)) return kNoTier;
  if (rollout.plan->StopsAll() || std::ranges::all_of(rollout.members, &MemberState::NewImageRan))
    return FindWayBack(rollout, nullptr).tier;
  // After an observation of tier 0, somebody else has started the new image.
  return rollout.prospects.rollback_tier == 0 ? std::nullopt : rollout.prospects.rollback_tier;
}

bool HasRollback(const Rollout& rollout) { return ExpectedTier(rollout) != kNoTier; }

// Even a superseded upgrade can be rolled back, once the later ones have been.
bool IsNeededForRollback(const Rollout& rollout) {
  const auto changed = [](const MemberState& node) {
    return node.NewImageRan() || node.backup.taken();
  };
  return rollout.plan->undo || HasRollback(rollout) ||
         (InstallsRelease(*rollout.plan) && HasFailedOnNode(rollout)) ||
         (rollout.plan->ChangesVersion() && (std::ranges::any_of(rollout.members, changed) ||
                                             std::ranges::any_of(rollout.companions, changed)));
}

bool IsPausedAfterReturn(const Rollout& rollout) {
  return rollout.phase == Phase::kPaused && InstallsRelease(*rollout.plan) &&
         !rollout.plan->request.repair && HasReturned(rollout) && !NewImageRan(rollout);
}

UpgradeHistory::UpgradeHistory(std::vector<Rollout> rollouts) : rollouts_(std::move(rollouts)) {
  for (size_t i = 0; i < rollouts_.size(); ++i) positions_.emplace(rollouts_[i].id.str(), i);
  std::set<std::string> decided;  // by their newest rollback or revert
  for (size_t i = 0; i < rollouts_.size(); ++i) {
    const Rollout& rollback = rollouts_[i];
    for (size_t k = i + 1; rollback.plan->request.restored && k < rollouts_.size(); ++k) {
      if (RestoresOlderVersion(rollback, rollouts_[k]))
        undone_by_[rollouts_[k].id.str()] = rollback.id.str();
    }
    // Even an unfinished revert has brought data of the upgrade back.
    const bool has_reverted = rollback.plan->Reverts() && NewImageRan(rollback);
    if (!rollback.plan->undo || (rollback.phase != Phase::kRolledBack && !has_reverted)) continue;
    const std::string id = UpgradeIdOf(rollback);
    if (!decided.insert(id).second || rollback.plan->Reverts()) continue;
    undone_by_[id] = rollback.id.str();
    const Rollout* undone = Find(id);
    if (undone == nullptr) continue;
    // It has undone everything since the backup. That of a repair is the repair's own.
    const Rollout& first = undone->plan->request.repair ? *undone : OriginOf(*undone);
    for (size_t k = i + 1; k <= positions_.at(first.id.str()); ++k) {
      if (HasUpgradedNodes(rollouts_[k]) || HasRollback(rollouts_[k]))
        undone_by_[rollouts_[k].id.str()] = rollback.id.str();
    }
  }
}

const Rollout* UpgradeHistory::Find(const std::string& id) const {
  const auto found = positions_.find(id);
  return found == positions_.end() ? nullptr : &rollouts_[found->second];
}

const Rollout& UpgradeHistory::OriginOf(const Rollout& rollout) const {
  const Rollout* origin = &rollout;
  for (size_t i = positions_.at(rollout.id.str()) + 1; i < rollouts_.size(); ++i) {
    const Plan& plan = *origin->plan;
    const Rollout& earlier = rollouts_[i];
    if (plan.adopted) {
      if (earlier.id.str() == plan.adopted->rollout) origin = &earlier;
    } else if (HasChangedVersion(earlier)) {
      const bool has_same_target =
          (plan.mixed_versions || plan.request.repair) && earlier.plan->Target() == plan.Target();
      const bool continues = has_same_target || ReplacesFailedPatch(*origin, earlier);
      if (!continues || earlier.plan->undo) break;
      origin = &earlier;
    } else if (HasSnapshotForMixedUpgrade(earlier, plan)) {
      origin = &earlier;
    }
  }
  return *origin;
}

bool UpgradeHistory::FinishesUpgradeByHand(const Rollout& rollout) const {
  return BeginsOnMixedVersions(*rollout.plan) && !rollout.plan->adopted &&
         &OriginOf(rollout) == &rollout;
}

const Rollout* UpgradeHistory::UndoneBy(const std::string& id) const {
  const auto found = undone_by_.find(id);
  return found == undone_by_.end() ? nullptr : Find(found->second);
}

std::vector<const Rollout*> UpgradeHistory::ChangesAfter(const std::string& id) const {
  std::vector<const Rollout*> changes;
  for (const Rollout& later : rollouts_) {
    if (later.id.str() == id) break;
    const std::string upgrade = UpgradeIdOf(later);
    if (upgrade != id && HasChangedVersion(later) && !undone_by_.contains(upgrade))
      changes.push_back(&later);
  }
  return changes;
}

Status UpgradeHistory::CheckOrder(const std::string& id, const World* world,
                                  const std::set<std::string>& deleted) const {
  if (const Rollout* rollback = UndoneBy(id)) {
    if (rollback->plan->request.restored)
      return Annotate(CheckUndoable(*rollback), "a restore has already undone upgrade " + id);
    if (world != nullptr && ChangesAfter(id).empty())
      DROVER_RETURN_IF_ERROR(CheckNoUpgradeByHand(*rollback->plan, *world));
    const Rollout* earlier =
        ChangesAfter(id).empty() ? LastRestorable(/*only_upgrades=*/true) : nullptr;
    return FailedPrecondition("rollout " + id + " was already rolled back by rollback " +
                              rollback->id.str() + ", to " + rollback->plan->Target() +
                              (earlier == nullptr
                                   ? ". To see what runs now: drover status"
                                   : ". To go further back, to " + earlier->plan->from_version +
                                         ": " + printed::RollbackOf(earlier->id.str())));
  }
  std::vector<const Rollout*> changes = ChangesAfter(id);
  // An attempt that has replaced data was in order, and has undone a part of the later ones too.
  const auto attempt = std::ranges::find_if(rollouts_, [&id](const Rollout& one) {
    return one.plan->undo && UpgradeIdOf(one) == id && NewImageRan(one);
  });
  if (attempt != rollouts_.end() && !attempt->plan->Reverts())
    std::erase_if(changes, [&attempt](const Rollout* later) { return later > &*attempt; });
  const auto blocking = std::ranges::find_if(changes, [&](const Rollout* later) {
    const Rollout* upgrade = Find(UpgradeIdOf(*later));
    return upgrade != nullptr && !deleted.contains(upgrade->id.str()) &&
           (world == nullptr ? HasRollback(*upgrade) : UndoRequest(*upgrade, 0, *world).ok());
  });
  if (blocking == changes.end()) return OkStatus();
  const Rollout& later = **blocking;
  const std::string first = UpgradeIdOf(later);
  return FailedPrecondition(
      (later.plan->undo ? "rollback " + later.id.str() + " of " : "") + "rollout " + first +
      " came after " + id + " and changed images: roll back " +
      (later.plan->undo ? first : "that one") + " first: " + printed::RollbackOf(first));
}

bool UpgradeHistory::CanRollBack(const std::string& id) const {
  const Rollout* rollout = Find(id);
  return rollout != nullptr && HasRollback(*rollout) && UndoneBy(id) == nullptr &&
         CheckOrder(id).ok();
}

const Rollout* UpgradeHistory::LastUpgrade() const {
  const Rollout* origin = nullptr;
  std::set<std::string> attempted;  // the owner may have started the new version after their end
  for (const Rollout& one : rollouts_) {
    if (one.plan->undo) attempted.insert(UpgradeIdOf(one));
    // The rollback of an earlier upgrade is not finished.
    const Rollout* undone = one.plan->undo && NewImageRan(one) ? Find(UpgradeIdOf(one)) : nullptr;
    if (undone != nullptr && attempted.size() == 1 && one.phase != Phase::kRolledBack)
      return undone;
    if (one.plan->request.kind != Kind::kUpgrade) continue;
    const bool is_open = !HasEnded(one.phase);
    // An upgrade of mixed versions has only the replicas, and a later one has upgraded those.
    const bool is_overtaken = origin != nullptr && one.plan->mixed_versions && !one.plan->adopted;
    if (&one == origin || attempted.contains(one.id.str()) || (HasRollback(one) && !is_overtaken))
      return &one;
    if (!is_open && !NewImageRan(one) && one.phase != Phase::kSucceeded) continue;
    // An open upgrade that has changed nothing needs only an abort.
    origin = &OriginOf(one);
    if (origin == &one || (is_open && !one.plan->request.repair && !NewImageRan(one))) return &one;
  }
  return nullptr;
}

const Rollout* UpgradeHistory::LastRestorable(bool only_upgrades) const {
  const auto found = std::ranges::find_if(rollouts_, [&](const Rollout& one) {
    return (!only_upgrades || one.plan->ChangesVersion()) && CanRollBack(one.id.str());
  });
  return found == rollouts_.end() ? nullptr : &*found;
}

std::vector<const Rollout*> UpgradeHistory::RollbacksInEffect() const {
  std::vector<const Rollout*> rollbacks;
  std::set<std::string> decided;  // by their newest attempt or revert
  for (const Rollout& one : rollouts_) {
    const bool is_finished = one.phase == Phase::kRolledBack;
    if (!one.plan->undo || (!is_finished && !NewImageRan(one) && !HasReplacedData(one))) continue;
    if (!decided.insert(UpgradeIdOf(one)).second || one.plan->Reverts()) continue;
    if (is_finished || (one.plan->StopsAll() && HasReplacedData(one) && !LacksSnapshotData(one)))
      rollbacks.push_back(&one);
  }
  return rollbacks;
}

const Rollout* UpgradeHistory::LatestRollback() const {
  const std::vector<const Rollout*> rollbacks = RollbacksInEffect();
  if (rollbacks.empty()) return nullptr;
  const bool is_overtaken = std::any_of(rollouts_.data(), rollbacks.front(), HasUpgradedNodes);
  return is_overtaken ? nullptr : rollbacks.front();
}

std::optional<UnfinishedRestore> UpgradeHistory::FindUnfinishedRestore() const {
  const auto last = std::ranges::find_if(rollouts_, [](const Rollout& one) {
    if (one.plan->request.repair)
      return one.plan->request.restored && one.phase == Phase::kSucceeded;
    return HasChangedVersion(one);
  });
  if (last == rollouts_.end() || !LacksSnapshotData(*last)) return std::nullopt;
  return UnfinishedRestore{last->id.str(), last->plan->undo->rollout, HasEnded(last->phase),
                           last->refill.restored_groups > 0};
}

std::map<Version, const Rollout*> UpgradeHistory::RejectedReleases() const {
  std::map<Version, const Rollout*> rejected;
  std::set<Version> decided;
  for (const Rollout& one : rollouts_) {
    if (!InstallsRelease(*one.plan)) continue;
    const bool is_rejected = UndoneBy(one.id.str()) != nullptr || HasFailedOnNode(one);
    if (!is_rejected && one.phase != Phase::kSucceeded) continue;
    const std::optional<Version> release = ReleaseOf(*one.plan);
    if (release && decided.insert(*release).second && is_rejected) rejected[*release] = &one;
  }
  return rejected;
}

Rollout UpgradeHistory::WithLaterChanges(Rollout upgrade) const {
  for (const Rollout* later : ChangesAfter(upgrade.id.str())) {
    upgrade.backups.NodeMayHaveRun();
    std::vector<PlannedMember> changed;
    for (const size_t i : UpgradedMembers(*later, nullptr))
      changed.push_back(later->plan->members[i]);
    for (size_t i = 0; i < upgrade.members.size(); ++i) {
      if (ListsService(changed, upgrade.plan->members[i])) upgrade.members[i].node.NewImageSeen();
    }
  }
  return upgrade;
}

Rollout UpgradeHistory::WithSnapshotInventory(Rollout upgrade) const {
  Plan plan = *upgrade.plan;
  if (!plan.adopted || !upgrade.inventory) return upgrade;
  const Rollout* taker = Find(plan.adopted->rollout);
  const bool is_known =
      taker != nullptr && taker->inventory && taker->SnapshotName() == upgrade.SnapshotName();
  const Inventory recorded = is_known ? *taker->inventory : Inventory();
  Inventory inventory = *upgrade.inventory;
  // Repositories, plugins and services are not restored from the snapshot.
  for (const char* name : {kIndexSection, kMetadataSection, kSettingSection}) {
    if (recorded.sections.contains(name)) {
      inventory.sections[name] = recorded.sections.at(name);
    } else {
      inventory.sections[name].error = "this controller had no inventory of the snapshot";
    }
  }
  inventory.at = upgrade.snapshot.started_at.value_or(inventory.at);
  inventory.documents = recorded.documents;
  inventory.marks = recorded.marks;
  plan.documents = is_known ? taker->plan->documents : recorded.documents;
  upgrade.inventory = std::make_shared<const Inventory>(std::move(inventory));
  upgrade.plan = std::make_shared<const Plan>(std::move(plan));
  return upgrade;
}

std::map<std::string, BackupVerdict> UpgradeHistory::JudgeBackups(
    const std::set<std::string>& owners, uint32_t keep) const {
  std::map<std::string, BackupVerdict> verdicts;
  for (const std::string& id : owners)
    verdicts[id].reason = "this controller has no record of its rollout";
  std::set<const Rollout*> finished;  // by themselves, or by a rollout that continued them
  std::set<const Rollout*> origins;   // of the upgrades that are in effect
  struct Newer {
    uint32_t upgrades = 0;
    std::set<const Rollout*> others;  // their origins
    bool any = false;
  };
  // By cluster UUID: after a volume was removed, backups may be all that is left of its cluster.
  std::map<std::string, Newer> newer_backups;
  std::string uuid;  // a repair of nodes that were all down has none
  for (const Rollout& one : rollouts_) {
    const std::string id = one.id.str();
    if (!one.plan->ClusterUuid().empty()) uuid = one.plan->ClusterUuid();
    const bool is_in_effect = HasUpgradedNodes(one) && !undone_by_.contains(id);
    if (is_in_effect) origins.insert(&OriginOf(one));
    if (is_in_effect && one.phase == Phase::kSucceeded && one.plan->others.empty())
      finished.insert(&OriginOf(one));
    if (!owners.contains(id)) continue;
    if (one.plan->request.backup_only) {
      verdicts[id].reason = "it was taken on request";
      continue;
    }
    Newer& newer = newer_backups[uuid];
    BackupVerdict& verdict = verdicts[id];
    if (newer.upgrades >= keep) {
      verdict = {true, keep == 1 ? "a newer upgrade has a backup"
                                 : std::to_string(keep) + " newer upgrades have backups"};
    } else if (is_in_effect && HasRollback(one)) {
      verdict.reason = "a rollback to " + one.plan->from_version + " needs it";
      if (finished.contains(&one)) ++newer.upgrades;
    } else if (is_in_effect || origins.contains(&one) || one.plan->request.repair) {
      verdict.reason = "it stays until newer upgrades fill --keep-backups";
    } else if (!HasStopped(one) && !NewImageRan(one) && !HasReturned(one)) {
      verdict = {newer.any, newer.any ? "its rollout stopped no node, and a newer backup exists"
                                      : "it is the newest backup"};
    } else if (newer.others.insert(&OriginOf(one)); newer.others.size() > keep) {
      verdict = {true, "no rollback needs it, and newer backups exist"};
    } else {
      verdict.reason = "no rollback needs it, but it is among the newest";
    }
    newer.any = true;
  }
  return verdicts;
}

std::set<std::string> UpgradeHistory::SnapshotsInUse() const {
  std::set<std::string> names;
  bool has_last = false;
  for (const Rollout& one : rollouts_) {
    if (one.plan->snapshot.empty()) continue;
    const bool is_needed = !has_last && HasUpgradedNodes(one) && !undone_by_.contains(one.id.str());
    if (is_needed || !HasEnded(one.phase)) names.insert(one.SnapshotName());
    // Until an upgrade has succeeded, some nodes run the version of the one before it.
    if (is_needed) has_last = one.phase == Phase::kSucceeded && !one.plan->mixed_versions;
  }
  return names;
}

}  // namespace drover::rollout
