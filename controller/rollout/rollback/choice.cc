#include "controller/rollout/rollback/choice.h"

#include <algorithm>
#include <memory>

#include "common/base/printed_commands.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/planning/planned_members.h"
#include "controller/rollout/rollback/current_nodes.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/rollback/undo_refusal.h"
#include "controller/rollout/step.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

// After an attempt that has emptied the nodes, their versions no longer say whether they have the
// data.
StatusOr<int> TierAfterAttempts(const UpgradeHistory& history, const std::string& id, int wanted) {
  const auto last = std::ranges::find_if(history.rollouts(), [&id](const Rollout& one) {
    return one.plan->undo && one.plan->undo->rollout == id && NewImageRan(one);
  });
  if (last == history.rollouts().end() || last->plan->Reverts() || wanted > 1) return wanted;
  // B12 decides about what clients have written to a paused one.
  if (!LacksSnapshotData(*last) && (last->plan->undo->tier != 3 || last->phase != Phase::kPaused))
    return wanted;
  if (wanted == 0) return 3;
  return FailedPrecondition("rollback " + last->id.str() +
                            " has started the nodes on empty volumes, so there are no replicas. "
                            "To restore the snapshot: " +
                            printed::Rollback(last->plan->spec.name));
}

bool HasNothingToUndo(const Rollout& upgrade, const World* world) {
  if (world != nullptr) {
    const Rollout now = WithCurrentNodes(upgrade, CurrentFile(*upgrade.plan, *world), *world);
    return UpgradedMembers(now, world->cluster_error.empty() ? &world->cluster : nullptr).empty();
  }
  const bool saw_old_version = upgrade.prospects.rollback_tier == 0;
  return std::ranges::all_of(upgrade.members, [&](const MemberState& node) {
    return !node.NewImageRan() || (saw_old_version && node.version == upgrade.plan->from_version);
  });
}

// The previous version may run only because a rollback has got that far.
Status CheckNoUnfinishedRollback(const UpgradeHistory& history, const std::string& id) {
  const Rollout& newest = history.rollouts().front();
  const std::string& cluster = newest.plan->spec.name;
  if (newest.plan->undo && !newest.plan->Reverts() && !HasEnded(newest.phase) &&
      OwesOpeningOrCopy(newest)) {
    return FailedPrecondition("rollback " + newest.id.str() +
                              " has restored the backup, and has not finished. To continue it: " +
                              printed::Rollback(cluster) + " --continue");
  }
  const Rollout* last = history.LatestRollback();
  if (last == nullptr || last->plan->undo->rollout != id || !HasEnded(last->phase) ||
      !last->writes.AreUnkept())
    return OkStatus();
  return FailedPrecondition("rollback " + last->id.str() +
                            " has restored the backup, but not the writes since. To merge them: " +
                            printed::KeepWrites(cluster));
}

}  // namespace

bool NeedsOnlyAbort(const Rollout& upgrade) {
  const Plan& plan = *upgrade.plan;
  return !HasEnded(upgrade.phase) && plan.ChangesVersion() && !plan.undo && !NewImageRan(upgrade);
}

StatusOr<RollbackChoice> ChooseRollback(const UpgradeHistory& history, const std::string& id,
                                        int wanted, const World* world,
                                        const std::set<std::string>& deleted) {
  const Rollout* stored = history.Find(id);
  if (stored == nullptr) return NotFound("there is no rollout " + id);
  DROVER_RETURN_IF_ERROR(history.CheckOrder(id, world, deleted));
  RollbackChoice choice{history.WithLaterChanges(*stored)};
  Rollout& upgrade = choice.upgrade;
  DROVER_ASSIGN_OR_RETURN(const int tier, TierAfterAttempts(history, id, wanted));
  const auto explained = [&](const Status& status) {
    // A rollout that is still at work is refused for that reason alone.
    const bool rests = HasEnded(stored->phase) || stored->phase == Phase::kPaused;
    if (status.ok() || !rests || !history.FinishesUpgradeByHand(*stored)) return status;
    return FailedPrecondition(
        NoBackupOfUpgradeByHand("the nodes that ran " + stored->plan->Target() + " first") + "; " +
        Message(status));
  };
  DROVER_RETURN_IF_ERROR(explained(CheckUndoable(upgrade)));
  if (tier == 0 && HasNothingToUndo(upgrade, world)) {
    DROVER_RETURN_IF_ERROR(CheckNoUnfinishedRollback(history, id));
    choice.method = RollbackMethod::kNothingToReplace;
  } else if (world == nullptr) {
    const std::optional<int> expected =
        tier > 1 ? FindWayBack(upgrade, nullptr, tier).tier : ExpectedTier(upgrade);
    const bool lacks_snapshot = expected == 3 && upgrade.prospects.rollback_tier == kNoTier;
    if (expected == kNoTier || lacks_snapshot)
      return FailedPrecondition("rollout " + id + " has no rollback");
    if (expected) choice.method = static_cast<RollbackMethod>(*expected);
  } else {
    auto request = UndoRequest(upgrade, tier, *world);
    DROVER_RETURN_IF_ERROR(explained(request.status()));
    choice.request = *std::move(request);
    choice.method = static_cast<RollbackMethod>(choice.request.tier);
    if (choice.method == RollbackMethod::kSnapshot)
      upgrade = history.WithSnapshotInventory(upgrade);
    TakeRepositoriesOfAttempts(history.rollouts(), &upgrade);
  }
  return choice;
}

std::optional<Rollout> UpgradeByHand(const ClusterSpec& spec, const World& world) {
  const std::vector<NodeView>& nodes = world.cluster.nodes;
  const std::optional<Version> oldest = LowestVersion(world.cluster);
  const auto newest = std::ranges::max_element(
      nodes, {}, [](const NodeView& node) { return ParseVersion(node.version); });
  if (!oldest || oldest->ToString() == newest->version) return std::nullopt;
  Plan plan;
  plan.id = PlanId(spec.name);
  plan.spec = spec;
  plan.from_version = oldest->ToString();
  plan.request.cluster = spec.name;
  plan.request.to_version = newest->version;
  plan.request.from_files = spec.external_files;
  plan.backup = Backup::kNone;
  plan.mixed_versions = true;
  plan.observed_nodes = static_cast<int>(spec.members.size());
  plan.fingerprint = Fingerprint(spec, world);
  const std::vector<Match> matches = MatchMembers(spec, world);
  for (const Match& match : matches)
    plan.members.push_back(ToPlanned(match, plan.request, world.cluster));
  Rollout upgrade = NewRollout(std::make_shared<const Plan>(std::move(plan)), world.at);
  upgrade.phase = Phase::kAborted;
  for (size_t i = 0; i < matches.size(); ++i) {
    if (matches[i].node != nullptr && matches[i].node->version != upgrade.plan->from_version)
      upgrade.members[i].node.NewImageSeen();
  }
  return upgrade;
}

}  // namespace drover::rollout
