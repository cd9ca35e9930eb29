#include "controller/rollout/rollback/rollback.h"

#include <algorithm>
#include <utility>

#include "common/base/words.h"
#include "controller/model/version.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/planning/services.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/late_count.h"
#include "controller/rollout/rollback/missing_backups.h"
#include "controller/rollout/rollback/undo_files.h"

namespace drover::rollout {
namespace {

// An index with a shard that could not be rebuilt from the old nodes alone; empty where none.
std::string Stranded(const ClusterObservation& cluster, const std::set<std::string>& upgraded) {
  for (const ShardCopies& shard : CopiesIn(cluster)) {
    const ShardView* primary = shard.Primary();
    const bool on_old = primary != nullptr && !upgraded.contains(primary->node_id);
    if (!on_old && !shard.data.empty()) return shard.index;
  }
  return "";
}

std::string Names(const Plan& plan, const std::vector<size_t>& members) {
  return Joined(members, ", ", [&plan](size_t i) { return plan.members[i].name; });
}

std::string Stopped(const Rollout& rollout, const UsableBackups& backups) {
  // The nodes may have been stopped again since, without another backup.
  if (const auto& at = backups.taken_at) {
    return (backups.linked ? "the backup at " : "the stop at ") + FormatTime(*at);
  }
  std::optional<Time> last;
  for (const MemberState& m : rollout.members) {
    const auto& at = m.cells[static_cast<size_t>(Cell::kStop)].ended_at;
    if (at && (!last || *at > *last)) last = at;
  }
  return last ? "the stop at " + FormatTime(*last) : std::string("the stop");
}

WayBack Rebuild(const Rollout& rollout, const ClusterObservation* cluster) {
  WayBack way;
  const std::vector<size_t> upgraded = UpgradedMembers(rollout, cluster);
  if (rollout.plan->StopsAll()) {
    way.because = "all nodes were stopped together";
  } else if (upgraded.size() == rollout.members.size()) {
    way.because = "every node has run the new image";
  } else if (cluster == nullptr) {
    way.because = "the cluster does not answer";
  } else {
    std::set<std::string> ids;
    for (const size_t i : upgraded) {
      const PlannedMember& planned = rollout.plan->members[i];
      ids.insert(planned.node_id);
      // A node that was down when the plan was made has no ID in it.
      if (const NodeView* node = NodeOf(planned, cluster->nodes, rollout.members[i].container))
        ids.insert(node->id);
    }
    way.because = RebuildObstacle(*cluster, ids, rollout.plan->from_version);
  }
  if (!way.because.empty()) return way;
  way.tier = 1;
  way.does =
      "rebuild " + Names(*rollout.plan, upgraded) + " from the copies on old nodes, one at a time";
  way.loss = "no loss";
  return way;
}

// No node of the new version was seen in the cluster, and too few of its cluster managers can run
// to elect one without being seen.
bool NeverServed(const Rollout& rollout, const ClusterObservation* cluster) {
  if (cluster != nullptr) return false;
  size_t managers = 0, may_run = 0;
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    const MemberState& m = rollout.members[i];
    if (!m.version.empty()) return false;
    if (!MayBeManager(rollout.plan->members[i])) continue;
    if (IsManager(rollout.plan->members[i])) ++managers;
    if (m.NewImageRan() && !m.crashed) ++may_run;
  }
  return may_run < managers / 2 + 1;
}

void CountLoss(const Rollout& rollout, const UsableBackups& backups,
               const ClusterObservation* cluster, WayBack* way) {
  const bool never_served = !backups.outdated && NeverServed(rollout, cluster);
  std::optional<LostWrites> lost;
  if (never_served) lost.emplace();
  if (cluster != nullptr && backups.operations)
    lost = FindLostWrites(*backups.operations, *cluster);
  way->lossy = !lost || lost->count > 0;
  const std::string since = " since " + Stopped(rollout, backups);
  if (!lost) {
    way->loss = "loses every write" + since + "; " +
                (backups.outdated ? "a node may have run since, and " : "") +
                "Drover could not count them";
    return;
  }
  if (lost->count == 0) {
    way->loss = "no loss of documents in open indexes: no client has written" + since +
                "; any later change to mappings, settings or closed indexes is lost";
  } else if (!lost->details.empty()) {
    way->loss = "loses " + lost->CountInWords() + since + ", and any that follow; that includes " +
                lost->details;
  } else {
    way->loss = "loses " + lost->CountInWords() +
                (lost->count == 1 ? " that a client has made" : " that clients have made") + since +
                ", and any that follow";
  }
  if (!lost->not_compared.empty())
    way->loss += "; not compared, and lost if it has changed: any " + lost->not_compared;
}

// A rolling major upgrade backs up each cluster manager, which may be the only node.
bool BacksUpAllAtOnce(const Rollout& rollout) {
  return rollout.plan->StopsAll() || (rollout.members.size() == 1 && rollout.plan->others.empty() &&
                                      rollout.members.front().backup.taken());
}

WayBack FromCopies(const Rollout& rollout, const ClusterObservation* cluster) {
  WayBack way;
  if (!BacksUpAllAtOnce(rollout) && !rollout.backups.ForRollback(rollout.members).linked) {
    way.because = "the upgrade has no volume backups of all nodes";
    return way;
  }
  if (const auto& removed = rollout.membership.removed_nodes; !removed.empty()) {
    way.because =
        "the volume backups need every node, and the cluster file no longer lists " + Join(removed);
    return way;
  }
  if (const std::vector<int> nodes = NodesWithoutBackup(rollout); !nodes.empty()) {
    way.because = "there is no volume backup of " +
                  rollout.plan->members[static_cast<size_t>(nodes.front())].name;
    return way;
  }
  way.tier = 2;
  way.does = "restore the volume backup of every node";
  CountLoss(rollout, rollout.backups.ForRollback(rollout.members), cluster, &way);
  return way;
}

std::string WhyNoTierThree(const Plan& plan) {
  return "some nodes ran " + plan.Target() +
         " before the snapshot, so it can be restored only into " + plan.Target() + " or newer; " +
         plan.from_version + " needs a backup of your own from before that";
}

// The only warning of P17 for a plan with a snapshot.
bool CannotRegisterRepository(const std::vector<CheckResult>& checks) {
  const CheckResult* check = FindCheck(checks, "P17");
  return check != nullptr && check->verdict == Verdict::kWarn;
}

WayBack Fresh(const Rollout& rollout) {
  WayBack way;
  const std::string own = OwnBackupOf(*rollout.plan);
  if (!own.empty()) {
    way.because = "no snapshot was taken; your own backup " + own + " is restored by hand";
    return way;
  }
  if (!rollout.snapshot_done || rollout.plan->snapshot.empty()) {
    way.because = "there is no finished snapshot";
    return way;
  }
  if (rollout.plan->mixed_versions) {
    way.because = WhyNoTierThree(*rollout.plan);
    return way;
  }
  way.tier = 3;
  way.does = "a fresh cluster of " + rollout.plan->from_version +
             " on empty volumes, filled from " + rollout.SnapshotName();
  way.lossy = true;
  way.loss = "loses what was written since " + (rollout.snapshot.started_at
                                                    ? FormatTime(*rollout.snapshot.started_at)
                                                    : std::string("the snapshot"));
  if (CannotRegisterRepository(rollout.checks)) {
    way.loss += "; it cannot finish unless the warning of P17 about the repository is fixed";
  }
  return way;
}

WayBack OfTier(const Rollout& rollout, const ClusterObservation* cluster, int tier) {
  if (tier == 1) return Rebuild(rollout, cluster);
  if (tier == 2) return FromCopies(rollout, cluster);
  if (tier == 3) return Fresh(rollout);
  WayBack none;
  none.because = "there are tiers 0 to 3";
  return none;
}

}  // namespace

std::string WayBack::ToString() const {
  if (tier == kNoTier) return "none: finish the upgrade (" + because + ")";
  // `loss` is that of --discard-writes.
  return drover::RollbackMethod(tier) + ", " + does + ", " +
         (lossy ? "and then the writes since" : loss) +
         (because.empty() ? "" : " (" + because + ")");
}

std::string NewerIndex(const ClusterObservation& cluster, const std::string& from) {
  const auto old = ParseVersion(from);
  for (const IndexView& index : cluster.indices) {
    const auto created = ParseVersion(index.created_version);
    if (old && created && *created > *old) return index.name;
  }
  return "";
}

bool OldQuorum(const ClusterObservation& cluster, const std::set<std::string>& upgraded) {
  const std::vector<std::string>& voters = cluster.last_committed_config;
  const auto old_voters = std::count_if(voters.begin(), voters.end(), [&](const std::string& id) {
    return !upgraded.contains(id) && cluster.NodeWithId(id) != nullptr;
  });
  return static_cast<size_t>(old_voters) >= voters.size() / 2 + 1;
}

std::string RebuildObstacle(const ClusterObservation& cluster,
                            const std::set<std::string>& upgraded, const std::string& old_version) {
  if (const std::string index = Stranded(cluster, upgraded); !index.empty()) {
    return "index " + index + " has its primary, or its only copy, on a new node";
  }
  if (const std::string index = NewerIndex(cluster, old_version); !index.empty()) {
    return "index " + index + " was created by the new version";
  }
  if (!OldQuorum(cluster, upgraded))
    return "the cluster managers on the old version have no quorum";
  return "";
}

bool NewImageRan(const Rollout& rollout) {
  return std::any_of(rollout.members.begin(), rollout.members.end(),
                     [](const MemberState& m) { return m.NewImageRan(); });
}

std::vector<size_t> UpgradedMembers(const Rollout& rollout, const ClusterObservation* cluster) {
  std::vector<size_t> upgraded;
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    if (!rollout.members[i].NewImageRan()) continue;
    const NodeView* node = cluster == nullptr ? nullptr
                                              : NodeOf(rollout.plan->members[i], cluster->nodes,
                                                       rollout.members[i].container);
    const bool runs_old = node != nullptr && node->version == rollout.plan->from_version;
    if (runs_old && !rollout.plan->request.repair) continue;
    upgraded.push_back(i);
  }
  return upgraded;
}

bool AwaitsReplacement(const PlannedMember& node, const MemberState& state) {
  return node.volume != VolumeChange::kNone && state.aside.empty();
}

bool PromisesNoLoss(const Plan& plan) {
  return plan.undo && plan.undo->tier == 2 && !plan.undo->lossy && !plan.Reverts();
}

std::string WhyNotLossless(const Plan& plan, const std::vector<MemberState>& states,
                           const World& world) {
  if (!PromisesNoLoss(plan) || (states.empty() && AwaitsCountOfWrites(plan, world))) return "";
  if (world.cluster_error.empty()) {
    const auto& operations = plan.undo->operations;
    const auto lost = operations ? FindLostWrites(*operations, world.cluster) : std::nullopt;
    if (!lost) return "the cluster serves, and its writes since the backup cannot be counted";
    if (lost->count == 0) return "";
    return "clients have written since the plan was made: " + lost->CountInWords() +
           " would be lost" + (lost->details.empty() ? "" : "; that includes " + lost->details);
  }
  for (size_t i = 0; i < plan.members.size(); ++i) {
    const PlannedMember& member = plan.members[i];
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    if (service == nullptr || !service->container) continue;
    if (i < states.size() && states[i].NewImageRan() && !AwaitsReplacement(member, states[i]))
      continue;
    const std::optional<Time> stopped = i < states.size() ? states[i].operated_at : std::nullopt;
    const ContainerView& container = *service->container;
    // After a failure, the rollback itself starts the nodes again.
    const bool restarted = stopped && states[i].container == container.id;
    Time ran_at = stopped && !restarted ? container.started_at
                                        : std::max(container.started_at, container.finished_at);
    if (restarted && container.state == "running") ran_at = Time::max();
    // One that keeps exiting takes no writes.
    if (ran_at <= stopped.value_or(plan.created_at) || (container.restart_count > 0 && !restarted))
      continue;
    return member.name + " has run since the plan was made, and its writes cannot be counted";
  }
  return "";
}

std::string ShardWithoutCopy(const ClusterObservation& cluster) {
  const std::vector<ShardCopies> shards = CopiesIn(cluster);
  const auto lost = std::find_if(shards.begin(), shards.end(),
                                 [](const ShardCopies& shard) { return shard.IsLost(); });
  return lost == shards.end() ? "" : lost->Name();
}

WayBack FindWayBack(const Rollout& rollout, const ClusterObservation* cluster, int tier) {
  if (tier > 0) return OfTier(rollout, cluster, tier);
  WayBack way;
  if (UpgradedMembers(rollout, cluster).empty()) {
    way.tier = 0;
    way.does = "the old image starts again";
    way.loss = "no loss";
    return way;
  }
  WayBack first = OfTier(rollout, cluster, BacksUpAllAtOnce(rollout) ? 2 : 1);
  if (first.tier == kNoTier && rollout.backups.ForRollback(rollout.members).linked)
    first = FromCopies(rollout, cluster);
  if (first.tier != kNoTier) return first;
  way = Fresh(rollout);
  // If no method is left, the reason is that of the backup which the plan provided for.
  if (way.tier != kNoTier || rollout.plan->backup == Backup::kColdCopies)
    way.because = first.because;
  return way;
}

std::vector<std::string> WaysBackAhead(const Plan& plan) {
  if (!plan.ChangesImages() || plan.undo || plan.request.repair) return {};
  if (!plan.ChangesVersion())
    return {"the version stays, so without loss: " + HowToReturnToImage(plan)};
  if (plan.OfService()) return {WayBackOfService(plan)};
  const std::string& old = plan.from_version;
  std::vector<std::string> ways;
  // One that goes on with another's upgrade finds members that have left the old version.
  if (!plan.adopted && !plan.mixed_versions) {
    ways.push_back("until a node starts " + plan.Target() + ": abort, no loss (tier 0)");
  }
  if (plan.returns_to_service) {
    ways.push_back("if " + plan.Target() + " does not start: Drover returns " +
                   (plan.StopsAll() ? "" : "that node ") + "to " + old + " by itself");
  }
  if (plan.StopsAll()) {
    ways.emplace_back(
        "from then on: the volume backups of all nodes, with the writes since (tier 2)");
  } else if (plan.members.size() + plan.others.size() > 1) {
    ways.push_back("while most cluster managers and a copy of every shard are on " + old +
                   ", and no index is newer: the upgraded nodes are rebuilt from the others, no "
                   "loss (tier 1)");
  }
  if (plan.links)
    ways.emplace_back(
        "after that: the volume backups of all nodes, with the writes since (tier 2)");
  if (!plan.snapshot.empty() && plan.mixed_versions) {
    ways.push_back("after that: none, as " + WhyNoTierThree(plan));
  } else if (!plan.snapshot.empty()) {
    const std::string when =
        plan.restore_obstacles.empty()
            ? "at any time"
            : "not until this is fixed (" + Joined(plan.restore_obstacles, "; ") + ")";
    ways.push_back(when + ": a fresh cluster of " + old +
                   " from the snapshot, with the writes since (tier 3)");
  }
  if (const std::string own = OwnBackupOf(plan); !own.empty()) {
    ways.push_back("at any time: your own restore of " + own +
                   ", by hand, loses what was written since it was made");
  }
  if (plan.request.from_files) ways.emplace_back("before a rollback, revert the Compose files");
  return ways;
}

void NoteWayBack(Engine& e, const World& world) {
  // There is nothing to go back to, or no cluster to ask.
  if (!e.plan().ChangesVersion() || e.plan().undo || e.plan().OfService()) return;
  const bool answers = world.cluster_error.empty();
  const WayBack way = FindWayBack(e.r(), answers ? &world.cluster : nullptr);
  const bool is_gone = way.tier == 3 && world.way_back && world.way_back->state.empty();
  e.r().prospects.rollback_tier = is_gone ? kNoTier : way.tier;
  if (answers) e.r().rollback = way.ToString();
  // The cluster has shown it, even if the node's host could not be inspected.
  for (MemberState& m : e.r().members) {
    if (way.tier == 0 && m.NewImageRan()) m.version = e.plan().from_version;
  }
}

}  // namespace drover::rollout
