// The plans of rollbacks and reverts.
#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/live_coordinator.h"
#include "controller/driver/new_id.h"
#include "controller/rollout/control.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/planning/safeguards.h"
#include "controller/rollout/planning/snapshots/unfinished_restore.h"
#include "controller/rollout/planning/unattended/checks.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/rollback/choice.h"
#include "controller/rollout/rollback/deleted_backups.h"
#include "controller/rollout/rollback/restore_check.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_basis.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/rollback/undo_refusal.h"
#include "controller/rollout/rollback/undo_validation.h"
#include "controller/rollout/rollback/unmoved_data.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::driver {
namespace {

// Earlier attempts of a rollback are among these.
constexpr size_t kEarlierRollouts = 100;

StatusOr<rollout::UpgradeHistory> HistorySince(store::RolloutStore& store,
                                               const rollout::Rollout& since) {
  return LoadHistory(store, since.plan->spec.name, since.id.str(), kEarlierRollouts);
}

Status SetRollbackWaivers(const std::vector<rollout::Waiver>& waivers,
                          rollout::PlanRequest* request) {
  for (const rollout::Waiver& waiver : waivers) {
    if (waiver.check == "P31" || waiver.check == "P42" || waiver.check == "P44" ||
        waiver.check == "P12" || waiver.check == "B10" || waiver.check == "B13" ||
        waiver.check == rollout::kTrialCheck)
      continue;
    return InvalidArgument("a rollback can waive only P12, P31, P42, P44, B10, B13 and T1, not " +
                           waiver.check);
  }
  request->waivers = waivers;
  return OkStatus();
}

ObserveOptions RollbackOptions(const rollout::PlanRequest& request,
                               std::vector<rollout::PlannedMember> returning) {
  return {.repository = false,
          .reconnected = true,
          .images = true,
          .preflight = true,
          .operations = true,
          .request = request,
          .inventory = true,
          .returning = std::move(returning)};
}

std::string RolloutInTheWay(const std::vector<rollout::Rollout>& rollouts,
                            const rollout::PlanRequest& request) {
  for (const rollout::Rollout& rollout : rollouts) {
    if (rollout::HasEnded(rollout.phase)) continue;
    if (!rollout::Ends(request, rollout) ||
        !rollout::CanAsk(rollout, rollout::Request::kHandOver).ok())
      return rollout.id.str();
  }
  return "";
}

// The upgrades after `id` whose backups somebody has deleted.
std::set<std::string> FindDeletedBackups(WorldObserver& observer, const rollout::ClusterSpec& spec,
                                         const rollout::UpgradeHistory& history,
                                         const std::string& id) {
  std::set<std::string> deleted;
  for (const rollout::Rollout* later : history.ChangesAfter(id)) {
    if (!rollout::HasRollback(*later)) continue;
    ObserveOptions options{.repository = false, .reconnected = true, .operations = true};
    options.request.tier = 2;  // lists the volume backups
    options.way_back = {later->plan->SnapshotRepository(), later->SnapshotName(),
                        rollout::StoredRepository(*later->plan)};
    if (!rollout::HasLostItsBackups(*later, observer.Observe(spec, options))) break;
    deleted.insert(later->id.str());
  }
  return deleted;
}

// The owner has asked for one upgrade, and each hop has its own rollback.
void NoteEarlierHop(const rollout::UpgradeHistory& history, const rollout::Plan& undone,
                    rollout::PlanRequest* request) {
  const auto hop = std::ranges::find_if(history.rollouts(), [&](const rollout::Rollout& one) {
    return one.plan->request.kind == rollout::Kind::kUpgrade && !one.plan->request.repair &&
           one.plan->Target() == undone.from_version && rollout::HasRollback(one) &&
           history.UndoneBy(one.id.str()) == nullptr;
  });
  if (hop == history.rollouts().end() || hop->plan->request.final_version.empty()) return;
  request->target_notes.push_back("it stops at the intermediate version " + undone.from_version +
                                  "; to go on to " + hop->plan->from_version +
                                  " afterwards: " + printed::RollbackOf(hop->id.str()));
}

// Of a cluster without an upgrade in effect.
StatusOr<rollout::RollbackChoice> ChooseWithoutUpgrade(const rollout::UpgradeHistory& history,
                                                       const rollout::ClusterSpec& spec,
                                                       const rollout::World& world) {
  if (std::optional<rollout::Rollout> by_hand = rollout::UpgradeByHand(spec, world)) {
    const auto request = rollout::UndoRequest(*by_hand, 1, world);
    if (request.ok())
      return rollout::RollbackChoice{*std::move(by_hand), rollout::RollbackMethod::kReplicas,
                                     *request};
    const std::string& newest = by_hand->plan->Target();
    return FailedPrecondition(
        rollout::NoBackupOfUpgradeByHand("the nodes that run " + newest) +
        ", and they cannot be rebuilt from replicas: " +
        rollout::FindWayBack(*by_hand, &world.cluster, 1).because +
        ". To upgrade the other nodes: " + printed::Upgrade(spec.name, newest));
  }
  if (const rollout::Rollout* last = history.LastUpgrade())
    return rollout::ChooseRollback(history, last->id.str(), 0, &world);
  return FailedPrecondition("Drover has not upgraded " + spec.name +
                            ", so there is nothing to roll back");
}

}  // namespace

StatusOr<std::optional<rollout::UnfinishedRestore>> LiveCoordinator::UnfinishedRestoreOf(
    const std::string& cluster) {
  DROVER_ASSIGN_OR_RETURN(auto restore, FindUnfinishedRestore(store_, cluster));
  if (!restore || dismissals_ == nullptr) return restore;
  DROVER_ASSIGN_OR_RETURN(const auto dismissed,
                          dismissals_->ListKeys(store::AttentionSet::kClosed));
  if (dismissed.contains(rollout::TextOf(*restore, cluster).subject)) restore.reset();
  return restore;
}

StatusOr<rollout::Rollout> LiveCoordinator::GetInspected(const std::string& rollout_id) {
  DROVER_ASSIGN_OR_RETURN(rollout::Rollout paused, Get(rollout_id));
  if (paused.phase != rollout::Phase::kPaused || !paused.plan->ChangesVersion()) return paused;
  const rollout::World world =
      observer_.Observe(paused.plan->spec, {.repository = false,
                                            .reconnected = true,
                                            .identity = rollout::IdentityOf(paused),
                                            .data_versions = true});
  const auto apply = [&] {
    // It may have been resumed, and paused again, during the observation.
    const rollout::Rollout* now = driver_->Find(paused.id);
    if (now == nullptr || now->sequence != paused.sequence) return OkStatus();
    return Handle(paused.id, rollout::Observed{{}, world});
  };
  DROVER_RETURN_IF_ERROR(loop_.Call<Status>(apply, Unavailable("the controller is stopping")));
  return Get(paused.id.str());
}

// An abort depends on which of them run now, and a resume on which version wrote their data last.
Status LiveCoordinator::InspectUnfinishedNodes(const RolloutId& id) {
  DROVER_ASSIGN_OR_RETURN(const rollout::Rollout known, Get(id.str()));
  if (std::ranges::none_of(known.members, rollout::IsUnfinished)) return OkStatus();
  return GetInspected(id.str()).status();
}

StatusOr<std::shared_ptr<const rollout::Plan>> LiveCoordinator::PlanRollback(
    const rollout::PlanRequest& wanted, const std::string& by) {
  const std::string& cluster = wanted.cluster;
  const std::string& id = wanted.undoes;
  DROVER_ASSIGN_OR_RETURN(const rollout::UpgradeHistory upgrades,
                          LoadHistory(store_, cluster, id, kEarlierRollouts));
  const std::vector<rollout::Rollout>& newest = upgrades.rollouts();
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec, find_spec_(cluster));
  const rollout::World seen = observer_.Observe(
      spec, {.repository = false, .reconnected = true, .operations = true, .data_versions = true});
  DROVER_ASSIGN_OR_RETURN(
      rollout::RollbackChoice choice,
      id.empty() ? ChooseWithoutUpgrade(upgrades, spec, seen)
                 : rollout::ChooseRollback(upgrades, id, wanted.tier, &seen,
                                           FindDeletedBackups(observer_, spec, upgrades, id)));
  const rollout::Rollout& undone = choice.upgrade;
  if (choice.method == rollout::RollbackMethod::kNothingToReplace)
    return rollout::UndoRequest(undone, 0, seen).status();
  if (id.empty() && wanted.tier > 1)
    return FailedPrecondition(rollout::NoBackupOfUpgradeByHand("these nodes"));
  rollout::PlanRequest& request = choice.request;
  if (!wanted.target_notes.empty()) request.target_notes = wanted.target_notes;
  DROVER_RETURN_IF_ERROR(SetRollbackWaivers(wanted.waivers, &request));
  request.unattended = wanted.unattended;
  request.discard_writes = wanted.discard_writes;
  request.accept_loss = wanted.accept_loss;
  request.takeover = wanted.takeover;
  DROVER_RETURN_IF_ERROR(CompleteTakeover(&request));
  request.from_files = request.from_files || spec.external_files;
  const auto later = upgrades.ChangesAfter(id);
  const auto release = rollout::ReleaseOf(later.empty() ? *undone.plan : *later.front()->plan);
  if (release && !id.empty() && undone.plan->ChangesVersion() && !spec.external_files) {
    const rollout::Plan& plan = *undone.plan;
    const auto back = rollout::ReleaseIn(
        plan.members.empty() ? "" : plan.members.front().from_image, plan.from_version);
    const rollout::Version first = rollout::FirstSkipped(back.value_or(*release), *release);
    request.target_notes.push_back(
        "timers and version ranges skip " + (first < *release ? first.ToString() + " to " : "") +
        release->ToString() +
        (back && back->major == release->major && back->minor == release->minor
             ? "; status reminds you"
             : ""));
  }
  NoteEarlierHop(upgrades, *undone.plan, &request);
  ObserveOptions options = RollbackOptions(request, rollout::ReturningMembers(undone, seen));
  options.backup = undone.backups.ForRollback(undone.members).name;
  options.data_versions = seen.cluster.nodes.size() < spec.members.size();
  if (request.tier == 3) {
    options.count = true;
    options.way_back = {undone.plan->SnapshotRepository(), undone.SnapshotName(),
                        rollout::StoredRepository(*undone.plan)};
  }
  rollout::World world = observer_.Observe(spec, options);
  DROVER_RETURN_IF_ERROR(rollout::CheckKnownCluster(undone, newest, world));
  DROVER_ASSIGN_OR_RETURN(const std::vector<rollout::Rollout> now, OpenRollouts(store_, cluster));
  world.other_rollout = RolloutInTheWay(now, request);
  DROVER_ASSIGN_OR_RETURN(const rollout::History history, store_.TimingsOf(cluster));
  DROVER_ASSIGN_OR_RETURN(
      rollout::Plan plan,
      rollout::MakeUndoPlan(PlanId(NewId()), request, undone, spec, world, history, newest));
  if (const std::string why = rollout::WhyLinksAreUnusable(plan);
      !why.empty() && wanted.tier == 0 && !plan.snapshot.empty()) {
    rollout::PlanRequest from_snapshot = wanted;
    from_snapshot.tier = 3;
    from_snapshot.target_notes = {"it needs the snapshot, because " + why};
    return PlanRollback(from_snapshot, by);
  }
  plan.created_by = by;
  if (plan.undo->CopiesWrites() && copier_ != nullptr)
    plan.checks.push_back(rollout::CheckCopy(plan, copier_->Preview(plan, world), world,
                                             newest.empty() ? undone : newest.front()));
  if (wanted.unattended)
    plan.checks.insert(plan.checks.begin(), rollout::CheckNothingIsLost(plan, *plan.undo, world));
  rollout::AddUnattendedChecks(plan, world, &plan.checks);
  // As they were before the look, which takes its time: what goes on meanwhile makes it stale.
  if (!id.empty()) plan.undo->basis = rollout::BasisOf(*upgrades.Find(id), newest);
  plan.undo->nothing_pending = rollout::LeftNothingPending(plan.undo->rollout, newest);
  DROVER_RETURN_IF_ERROR(store_.SavePlan(plan));
  return std::make_shared<const rollout::Plan>(std::move(plan));
}

StatusOr<std::shared_ptr<const rollout::Plan>> LiveCoordinator::PlanRevert(
    const rollout::PlanRequest& wanted, const std::string& by) {
  DROVER_ASSIGN_OR_RETURN(const rollout::Rollout named, Get(wanted.undoes));
  const std::string& cluster = named.plan->spec.name;
  DROVER_ASSIGN_OR_RETURN(const rollout::UpgradeHistory upgrades, HistorySince(store_, named));
  const std::vector<rollout::Rollout>& newest = upgrades.rollouts();
  DROVER_ASSIGN_OR_RETURN(const rollout::Rollout* rollback,
                          rollout::FindRollbackToRevert(named.id, newest));
  DROVER_ASSIGN_OR_RETURN(const rollout::Rollout upgrade, Get(rollback->plan->undo->rollout));
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec, find_spec_(cluster));
  rollout::Plan plan = rollout::DraftRevert(PlanId(NewId()), *rollback, upgrade, spec);
  DROVER_RETURN_IF_ERROR(SetRollbackWaivers(wanted.waivers, &plan.request));
  plan.request.discard_writes = wanted.discard_writes;
  ObserveOptions options = RollbackOptions(plan.request, plan.members);
  options.backup = plan.undo->copies;
  options.count = rollback->plan->undo->tier == 3;
  rollout::World world = observer_.Observe(spec, options);
  DROVER_RETURN_IF_ERROR(rollout::CheckKnownCluster(upgrade, newest, world));
  world.other_rollout = RolloutInTheWay(newest, plan.request);
  rollout::CompleteRevert(*rollback, world, &plan, newest);
  plan.created_by = by;
  plan.undo->basis = rollout::BasisOf(upgrade, newest);
  plan.undo->nothing_pending = rollout::LeftNothingPending(plan.undo->rollout, newest);
  DROVER_RETURN_IF_ERROR(store_.SavePlan(plan));
  return std::make_shared<const rollout::Plan>(std::move(plan));
}

// A plan may have been saved for long, and what it undoes has gone on since or was undone.
Status LiveCoordinator::CheckStillFits(const rollout::Plan& plan, Refusal* refusal) {
  if (const auto& takeover = plan.request.takeover) {
    const rollout::Rollout* open = driver_->Find(RolloutId(takeover->rollout));
    const auto is_known = [&](const auto& one) { return takeover->settings.contains(one.first); };
    if (open != nullptr && (!std::ranges::all_of(open->cleanup.SettingsToRestore(), is_known) ||
                            (rollout::AwaitsApproval(*open) && !plan.undo))) {
      refusal->reason = RefusalReason::kStale;
      return FailedPrecondition("the plan is stale: rollout " + takeover->rollout +
                                " has continued since; run the command again");
    }
  }
  if (!plan.undo || rollout::UndoesUpgradeByHand(plan)) return OkStatus();
  const RolloutId id(plan.undo->rollout);
  DROVER_ASSIGN_OR_RETURN(rollout::Rollout undone, store_.LoadRollout(id));
  if (const rollout::Rollout* active = driver_->Find(id)) undone = *active;
  DROVER_ASSIGN_OR_RETURN(const rollout::UpgradeHistory upgrades, HistorySince(store_, undone));
  const std::vector<rollout::Rollout>& newest = upgrades.rollouts();
  const std::vector<std::string> changes = rollout::ChangedSince(plan, undone, newest);
  Status status;
  if (plan.Reverts()) {
    status = rollout::FindRollbackToRevert(RolloutId(plan.undo->reverts), newest).status();
  } else if (!changes.empty() || upgrades.UndoneBy(id.str()) != nullptr) {
    // Otherwise the plan has judged the same later rollouts, and with an observation.
    status = upgrades.CheckOrder(id.str());
  }
  if (!status.ok()) {
    refusal->reason = RefusalReason::kStale;
    refusal->changes = {Message(status)};
    return FailedPrecondition("the plan is stale: " + Message(status));
  }
  if (changes.empty()) return OkStatus();
  refusal->reason = RefusalReason::kStale;
  refusal->changes = changes;
  return FailedPrecondition(
      "the plan is stale: rollout " + id.str() +
      " has changed since this plan was created; plan again: " +
      (plan.Reverts() ? printed::Revert(plan.undo->reverts) : printed::RollbackOf(id.str())));
}

}  // namespace drover::driver
