#include "controller/rollout/rollback/revert_plan.h"
#include <algorithm>
#include <set>
#include <utility>
#include "common/base/printed_commands.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/snapshot_loss.h"
#include "controller/rollout/rollback/undo_files.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

std::set<std::string> NodesWithReplacedData(const Rollout& rollback) {
  std::set<std::string> names;
  for (size_t i = 0; i < rollback.members.size(); ++i) {
    if (rollback.members[i].node.volume_changed()) names.insert(rollback.plan->members[i].name);
  }
  return names;
}

// A repair or the owner may have upgraded the node since, so what the rollback has found counts.
std::string VersionForRevert(const Rollout& upgrade, size_t i, const PlannedMember& member,
                             const std::string& newest) {
  const Plan& plan = *upgrade.plan;
  const bool was_upgraded = upgrade.members[i].NewImageRan();
  const std::optional<Version> found = ParseVersion(member.data_version);
  // Nodes that share an image line are all recreated from it, and only the newest version reads all
  // data.
  if (!plan.members[i].along.empty() || member.had_no_data) return newest;
  if (!found)
    return was_upgraded || member.to_image == plan.members[i].to_image ? newest : plan.from_version;
  return was_upgraded && found < ParseVersion(plan.Target()) ? plan.Target() : member.data_version;
}

// `member->to_image` is what its file named before the rollback, perhaps a fixed build.
void ChooseImage(const Rollout& upgrade, size_t i, const std::string& newest,
                 PlannedMember* member) {
  const std::string version = VersionForRevert(upgrade, i, *member, newest);
  const std::string& planned = upgrade.plan->members[i].to_image;
  if (version != newest) member->to_version = version;
  if (version == upgrade.plan->from_version) {
    member->to_image = member->from_image;
  } else if (VersionOfTag(member->to_image) != ParseVersion(version)) {
    member->to_image = version == upgrade.plan->Target() ? planned : WithTag(planned, version);
  }
}

// The member of a rollback, on its way to the image and the data that it had before. `version` ran
// on that data last.
PlannedMember Reversed(PlannedMember member, bool data_replaced, const Rollout& upgrade,
                       const std::string& version) {
  std::swap(member.from_image, member.to_image);
  if (member.added && member.from_image == member.to_image) {
    member.to_version = upgrade.plan->from_version;
  }
  for (size_t i = 0; i < upgrade.members.size(); ++i) {
    if (upgrade.plan->members[i].name == member.name) ChooseImage(upgrade, i, version, &member);
  }
  member.volume = data_replaced ? VolumeChange::kRestore : VolumeChange::kNone;
  member.note = data_replaced ? "gets its data from before the rollback" : "keeps its data";
  if (data_replaced && member.had_no_data) {
    member.volume = VolumeChange::kSetAside;
    member.note = "starts on an empty volume, as it had before the rollback";
  }
  return member;
}

// The retained data has the settings that the upgrade had not restored.
Undo ReversedUndo(const Rollout& rollback) {
  const Undo& before = *rollback.plan->undo;
  Undo undo;
  undo.rollout = before.rollout;
  undo.reverts = rollback.id.str();
  undo.tier = 2;
  undo.copies = RetainedName(rollback.id);
  undo.lossy = rollback.plan->StopsAll();
  undo.loss =
      undo.lossy ? "loses what was written since the rollback replaced the data" : "no loss";
  // The rollback has left the data as the backups or the snapshot had it.
  const bool is_filled = before.tier == 3 || rollback.writes.HasClosedStart();
  undo.operations = is_filled && rollback.phase == Phase::kRolledBack
                        ? rollback.backups.operations()
                        : before.operations;
  undo.settings = rollback.cleanup.SettingsToRestore();
  undo.settings.insert(before.settings.begin(), before.settings.end());
  // Those of a closed cluster cannot be read again.
  undo.transient =
      IsClosed(rollback) ? rollback.cleanup.transient() : rollback.cleanup.LostTransient();
  undo.policies = rollback.cleanup.policies();
  for (const VotingExclusion& one : rollback.cleanup.exclusions())
    undo.exclusions.push_back(one.node);
  if (rollback.inventory) undo.expected = *rollback.inventory;
  return undo;
}

// Each has retained the data of the attempt before it.
std::string DescribeLaterAttempts(const Rollout& first, const std::vector<Rollout>& newest) {
  std::vector<std::string> retained;
  for (const Rollout& later : newest) {
    if (later.id == first.id) break;
    if (IsRevertible(later)) retained.push_back(RetainedName(later.id));
  }
  if (retained.empty()) return "";
  return "; it returns the data from before the first attempt, rollback " + first.id.str() +
         "; what was written between the attempts stays only in the leftover " + Join(retained);
}

}  // namespace

std::string RetainedName(const RolloutId& rollback) { return "drover-" + rollback.str(); }

bool HasReplacedData(const Rollout& rollout) {
  return rollout.plan->undo && !rollout.plan->Reverts() && !UndoesUpgradeByHand(*rollout.plan) &&
         !NodesWithReplacedData(rollout).empty();
}

bool HasNoData(const ServiceView* service) {
  if (service == nullptr || service->node == nullptr) return false;
  const NodeFacts& facts = *service->node;
  return !facts.has_data && !facts.directory.empty() && facts.unreadable.empty() &&
         facts.mounted_directory.empty();
}

bool IsRevertible(const Rollout& rollout) {
  if (!HasReplacedData(rollout)) return false;
  const Plan& plan = *rollout.plan;
  const auto is_empty_manager = [](const PlannedMember& node) {
    return IsManager(node) && node.had_no_data;
  };
  // Those would form a new cluster, or none.
  const bool lacks_quorum = 2 * std::ranges::count_if(plan.members, is_empty_manager) >
                                std::ranges::count_if(plan.members, IsManager) ||
                            std::ranges::all_of(plan.members, &PlannedMember::had_no_data);
  return !lacks_quorum || !plan.StopsAll() || !plan.undo->first_attempt.empty();
}

StatusOr<const Rollout*> FindRollbackToRevert(const RolloutId& named,
                                              const std::vector<Rollout>& newest) {
  const auto found = std::find_if(newest.begin(), newest.end(),
                                  [&named](const Rollout& one) { return one.id == named; });
  if (found != newest.end() && HasReplacedData(*found) && !IsRevertible(*found)) {
    return FailedPrecondition(
        "there is nothing to revert to: the cluster had lost its data before rollback " +
        named.str() + ", because too many volumes were empty");
  }
  if (found == newest.end() || !IsRevertible(*found)) {
    return FailedPrecondition("rollout " + named.str() +
                              " is not a recent rollback that has replaced data, so there is "
                              "nothing to revert; see drover rollout show " +
                              named.str());
  }
  const Rollout* first = nullptr;
  std::set<std::string> replaced;
  for (auto it = newest.begin(); it != newest.end(); ++it) {
    if (!it->plan->ChangesVersion() || !NewImageRan(*it)) continue;
    if (!IsRevertible(*it) || it->plan->undo->rollout != found->plan->undo->rollout) {
      if (it > found) break;
      return FailedPrecondition("rollback " + named.str() + " cannot be reverted: rollout " +
                                it->id.str() + " has changed the cluster since");
    }

    first = &*it;
    replaced.merge(NodesWithReplacedData(*it));
  }
  if (first != nullptr && replaced == NodesWithReplacedData(*first)) return first;
  return FailedPrecondition("several rollbacks each retained a part of the data; finish with " +
                            printed::RollbackOf(found->plan->undo->rollout));
}

Plan DraftRevert(const PlanId& id, const Rollout& rollback, const Rollout& upgrade,
                 const ClusterSpec& spec) {
  Plan plan = *rollback.plan;
  plan.id = id;
  plan.spec = spec;
  plan.undo = ReversedUndo(rollback);
  plan.request.tier = plan.undo->tier;
  plan.request.target_notes.clear();
  plan.request.takeover.reset();
  plan.request.discard_writes = plan.request.accept_loss = false;
  std::swap(plan.from_version, plan.request.to_version);
  plan.fingerprint["cluster uuid"] = UuidAtStart(*rollback.plan);
  plan.members.clear();
  for (size_t i = 0; i < rollback.members.size(); ++i) {
    const bool replaced = rollback.members[i].node.volume_changed();
    PlannedMember member = Reversed(rollback.plan->members[i], replaced, upgrade, plan.Target());
    if (!plan.StopsAll() && !replaced) {
      plan.others.push_back(std::move(member));
    } else {
      // The last one that the rollback reached may be down, so it goes first.
      plan.members.insert(plan.members.begin(), std::move(member));
    }
  }
  if (!plan.StopsAll()) {
    plan.batches = 0;
    for (PlannedMember& member : plan.members) member.batch = plan.batches++;
  }
  for (PlannedMember& one : plan.companions) std::swap(one.from_image, one.to_image);
  plan.request.from_files = plan.request.from_files || spec.external_files;
  for (auto* planned : {&plan.members, &plan.companions}) {
    for (PlannedMember& one : *planned) {
      one.restores_image = one.retains_image ? RetainedName(rollback.id) : "";
    }
  }
  return plan;
}

void CompleteRevert(const Rollout& rollback, const World& world, Plan* plan,
                    const std::vector<Rollout>& newest) {
  plan->created_at = world.at;
  plan->undo->start_uuid = UuidIfRunBy(plan->members, world);
  std::set<std::string> confirmed;  // nodes whose agents reported the move
  for (size_t i = 0; i < rollback.members.size(); ++i) {
    if (!rollback.members[i].aside.empty()) confirmed.insert(rollback.plan->members[i].name);
  }
  for (auto* planned : {&plan->members, &plan->companions}) {
    for (PlannedMember& one : *planned) {
      const ServiceView* service = world.Service(one.host, one.project, one.service);
      if (service != nullptr && !service->image.empty()) one.from_image = service->image;
      one.image_id = service != nullptr && service->container ? service->container->image_id : "";
      if (plan->request.from_files) PlanReturnFromFiles(plan->TargetOf(one), world, &one);
      const bool never_moved = !confirmed.contains(one.name) &&
                               world.hosts_with_copies_told.contains(one.host) &&
                               !world.cold_copies.contains(CopyName(one, plan->undo->copies));
      if (one.volume == VolumeChange::kRestore && never_moved) {
        one.volume = VolumeChange::kNone;
        one.note = "keeps its data";
      }
    }
  }
  Undo& undo = *plan->undo;
  const auto is_replaced = [&world](const PlannedMember& one) {
    return one.volume != VolumeChange::kNone &&
           !HasNoData(world.Service(one.host, one.project, one.service));
  };
  const auto may_have_served = [&](const Rollout& one) {
    return HasReplacedData(one) && one.created_at >= rollback.created_at &&
           MayHaveServed(one, world);
  };
  if (std::ranges::none_of(plan->members, is_replaced) ||
      (!may_have_served(rollback) && std::ranges::none_of(newest, may_have_served))) {
    undo.lossy = false;
    undo.loss = "no loss";
  }
  const Inventory now = TakeInventory(plan->spec, world);
  if (undo.lossy && undo.operations && world.cluster_error.empty()) {
    if (const auto written = WrittenSince(*undo.operations, world.cluster))
      undo.loss += " (operations so far: " + std::to_string(*written) + ")";
  } else if (undo.lossy && rollback.plan->undo->tier == 3 && !WasCopiedTo(rollback) &&
             !now.documents.empty()) {
    undo.loss += " (documents so far: about " +
                 std::to_string(DocumentsAdded(rollback.plan->undo->expected, now)) + ")";
  }
  const std::vector<std::string> newer = NewerObjects(undo.expected, now);
  if (undo.lossy && !newer.empty()) undo.loss += "; not kept: " + Join(newer, 20);
  undo.loss += DescribeLaterAttempts(rollback, newest);
  plan->checks = RunUndoChecks(*plan, world);
}

Finding CheckRetainedData(const Plan& plan, const World& world) {
  for (const PlannedMember& member : plan.members) {
    if (member.volume != VolumeChange::kRestore) continue;
    const HostView* host = world.Host(member.host);
    if (host == nullptr || !world.hosts_with_copies_told.contains(member.host)) {
      return Block(member.host + " did not list its retained data",
                   "check its agent, then try again");
    }
    if (!world.cold_copies.contains(CopyName(member, plan.undo->copies))) {
      return Block("the retained data " + plan.undo->copies + " of " + member.name +
                       " is no longer on " + member.host,
                   "see what is left: drover leftovers " + plan.spec.name);
    }
  }
  if (!plan.undo->lossy) return Pass("each host has the retained data");
  return Warn(plan.undo->loss,
              "continue only if you accept this loss; the current data is retained");
}

}  // namespace drover::rollout
