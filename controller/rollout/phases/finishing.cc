// FINISHING: settings and policies put back, versions and documents checked (opensearch.md M1
// step 19).
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/model/local_host.h"
#include "controller/model/node_files.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/backups/linking.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/repository_state.h"
#include "controller/rollout/drain/draining.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/full_restart/full_stop.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/health/watching.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/node/goals.h"
#include "controller/rollout/phases/cleanup.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/phases/downtime.h"
#include "controller/rollout/phases/snapshotting.h"
#include "controller/rollout/phases/stack.h"
#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/planning/snapshots/own_repository.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/versions/file_downgrade.h"
#include "controller/rollout/rollback/left_to_owner.h"
#include "controller/rollout/rollback/missing_backups.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undone.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

constexpr Millis kFinalRetry{2'000};

bool AnySkipped(const Engine& e) {
  return std::any_of(e.r().members.begin(), e.r().members.end(),
                     [](const MemberState& m) { return m.skipped; });
}

// These run the target, but the operator has skipped them after a `verify` hook failed.
std::string UnverifiedNodes(const Engine& e) {
  std::vector<int> nodes;
  for (int i = 0; i < e.members() && !e.plan().spec.hooks.verify.empty(); ++i) {
    const MemberState& m = e.member(i);
    if (m.skipped && m.failure && m.failure->step >= MemberStep::kThaw) nodes.push_back(i);
  }
  return NamesOf(e, nodes);
}

// Of a cluster that was filled from its snapshot: what did not come back, closed indexes too, whose
// documents nobody counts.
void AddMissing(Engine& e, const World& world) {
  if (!e.plan().undo || !world.way_back || !IsWhole(*world.way_back)) return;
  for (const std::string& name : world.way_back->indices) {
    const auto& indices = world.cluster.indices;
    const bool there = std::any_of(indices.begin(), indices.end(),
                                   [&name](const IndexView& index) { return index.name == name; });
    if (there || std::ranges::count(e.r().writes.copy().finished, name) > 0) continue;
    e.r().outcome.push_back("index " + name +
                            " of the snapshot is not in the new cluster: drover " +
                            "snapshot restore " + e.plan().spec.name + " " + e.plan().snapshot +
                            " " + name + "; if that fails too, " + printed::Revert(e.r().id.str()) +
                            " returns to the data from before");
  }
}

// The files that a restart brings in may be what the repository has waited for.
bool OwesRepositoryLook(const Engine& e) {
  return !e.plan().ChangesVersion() && !e.plan().request.repair && !e.plan().request.backup_only &&
         !e.plan().spec.snapshot.repository.empty();
}

void ReportRepository(Engine& e, const World& world) {
  if (!OwesRepositoryLook(e) || world.repository.name.empty()) return;
  const ClusterSpec& spec = e.plan().spec;
  const std::vector<Match> matches = MatchMembers(spec, world);
  const Finding found = JudgeRepository({e.plan().request, spec, world, matches}).finding;
  const std::string name = "repository " + spec.snapshot.repository;
  if (found.verdict == Verdict::kBlock)
    return e.r().stack.problems.push_back(
        {name + " is not usable: " + found.evidence + "; " + found.remedy});
  const size_t verified = world.repository.verified_node_ids.size();
  const size_t missing = NotVerifiedBy(world.cluster.nodes, world.repository).size();
  e.r().outcome.push_back(name + ": verified by " + std::to_string(verified) + " of " +
                          std::to_string(verified + missing) + " nodes");
}

// Those that the plan promised.
std::string DescribeMissingBackups(const Engine& e) {
  if (e.plan().links) return DescribeMissingLinks(e);
  if (!e.plan().StopsAll() || e.plan().undo || e.plan().request.repair || !NewImageRan(e.r()))
    return "";
  std::vector<int> nodes = NodesWithoutBackup(e.r());
  std::erase_if(nodes, [&e](int i) { return e.planned(i).cold_copy.empty(); });
  if (nodes.empty()) return "";
  return "there is no volume backup of " + NamesOf(e, nodes) +
         ", because the new image had already been started";
}

void AddBackupsInVolumes(Engine& e) {
  std::vector<std::string> names;
  const UsableBackups backups = e.r().backups.ForRollback(e.r().members);
  for (int i = 0; i < e.members(); ++i) {
    if (backups.paths[static_cast<size_t>(i)].contains(kRetainedDirectory))
      names.push_back(e.planned(i).name);
  }
  if (names.empty()) return;
  e.r().outcome.push_back(
      "the backup of " + Join(names) +
      " is inside the data volume, in .drover-kept: removing the volume removes it too. Only root "
      "can read it, so exclude .drover-kept from your own file backups");
}

void AddFilesToCommit(Engine& e) {
  std::map<std::string, std::set<std::string>> hosts_by_file;
  for (const PlannedMember& node : e.plan().members) {
    if (!node.tracked_file.empty()) hosts_by_file[node.tracked_file].insert(node.host);
  }
  if (hosts_by_file.empty() || !e.plan().EditsFiles()) return;
  std::vector<std::string> files;
  files.reserve(hosts_by_file.size());
  for (const auto& [file, hosts] : hosts_by_file)
    files.push_back(file + " on " + Join({hosts.begin(), hosts.end()}));
  e.r().outcome.push_back("commit " + Join(files) +
                          ": otherwise Git may bring back the previous image");
}

void AddFileDowngrades(Engine& e, const World& world) {
  for (const MemberSpec& node : FindFileDowngrades(e.plan().spec, world)) {
    const ProjectView* project = world.Project(node.host, node.project);
    const ServiceView* service = world.Service(node.host, node.project, node.service);
    if (project == nullptr || service == nullptr || !service->container) continue;
    e.r().outcome.push_back("on " + node.host + ", " + DescribeFileDowngrade(*project, *service) +
                            "; " + FileDowngradeRemedy(*service));
  }
}

// Another build of the same version, which AddFileDowngrades does not name.
void AddFilesSetBack(Engine& e, const World& world) {
  if (!e.plan().EditsFiles() || e.plan().ChangesVersion()) return;
  for (const PlannedMember& node : e.plan().members) {
    const ServiceView* service = world.Service(node.host, node.project, node.service);
    if (service == nullptr || !service->container || node.from_image == node.to_image ||
        service->image != node.from_image || service->container->image != node.to_image)
      continue;
    e.r().outcome.push_back("the file of " + node.name + " names " + node.from_image + " again; " +
                            FileDowngradeRemedy(*service));
  }
}

void AddMembershipChanges(Engine& e, const World& world) {
  const MembershipChanges& changes = e.r().membership;
  if (!changes.removed_nodes.empty()) {
    e.r().outcome.push_back("removed from the cluster meanwhile: " + Join(changes.removed_nodes));
  }
  if (changes.added_nodes.empty()) return;
  const bool is_listed = CurrentFile(e.plan(), world).members.size() >= world.cluster.nodes.size();
  e.r().outcome.push_back(
      "joined the cluster after the plan was made: " + Join(changes.added_nodes) +
      (is_listed ? ""
       : IsOnLocalHost(e.plan().spec)
           ? "; list every node under members, and apply the cluster file"
           : "; to add it: drover host add USER@HOST"));
}

void AddRedIndexes(Engine& e, const ClusterObservation& cluster) {
  std::map<std::string, std::set<std::string>> indexes;  // by what is said of them
  for (const HomelessReplicas& shard : FindRedShards(cluster)) {
    const bool was_red = std::ranges::count(e.plan().homeless, shard) > 0;
    indexes[was_red ? "still red" : "red now"].insert(shard.index);
  }
  for (const auto& [state, names] : indexes) {
    e.r().outcome.push_back(state + ": index " + Join({names.begin(), names.end()}, 20) +
                            "; for the reason and the choices: drover cluster check " +
                            e.plan().spec.name);
  }
}

// What has come back with data that a repair has started or a rollback has restored.
void AddRestoredState(Engine& e, const ClusterObservation& cluster) {
  const Plan& plan = e.plan();
  const auto allocation = cluster.persistent_settings.find(kAllocation);
  if ((plan.request.repair || plan.undo) && allocation != cluster.persistent_settings.end() &&
      allocation->second != "all") {
    e.r().outcome.push_back(
        "shard allocation is still restricted to " + allocation->second +
        "; to lift that: " + PutClusterSettings("persistent", {{kAllocation, std::nullopt}}));
    if (plan.undo) {
      e.r().outcome.emplace_back(
          "if you had closed a rollout before that backup, send the requests that it printed "
          "again");
    }
  }
  // The empty cluster has generated a key, which its manager keeps in memory (ml-commons#5166).
  const auto has_credentials = [](const IndexView& index) {
    return index.name == ".plugins-ml-connector" || index.name == ".plugins-ml-model";
  };
  if (plan.undo && plan.undo->tier == 3 && !plan.Reverts() &&
      (!e.r().writes.HasClosedStart() || !PlansClosedStart(plan)) &&
      std::ranges::any_of(cluster.indices, has_credentials)) {
    e.r().outcome.push_back(
        "ML Commons cannot decrypt the credentials of its connectors until the nodes have "
        "restarted, and loses any that you save before. To restart them: " +
        RestartCommand(plan.spec));
  }
}

// `versions` is what is not as it should be.
void SayOutcome(Engine& e, const World& world, const std::string& versions) {
  const std::vector<std::string> earlier = std::exchange(e.r().outcome, {});
  const bool is_mixed = std::ranges::any_of(world.cluster.nodes, [&e](const NodeView& node) {
    return e.plan().ChangesVersion() && node.version != e.plan().Target();
  });
  if (versions.empty() && !is_mixed && !e.plan().Reverts()) {
    const auto is_left = [&e](const PlannedMember& one) { return !e.r().WasRemoved(one); };
    const auto count = e.plan().ChangesVersion() ? std::ssize(world.cluster.nodes)
                                                 : std::ranges::count_if(e.plan().members, is_left);
    const std::string nodes = count == 1 ? "the node" : std::to_string(count) + " nodes";
    const std::string line = !e.plan().ChangesVersion() ? "restarted: " + nodes + ", still at "
                             : count == 1               ? "version: "
                                                        : "versions: all " + nodes + " at ";
    if (count > 0) e.r().outcome.push_back(Routine(e, line + e.plan().Target()));
  } else {
    e.r().outcome = WhoRunsWhat(e, world);
  }
  AddMembershipChanges(e, world);
  AddBackupsInVolumes(e);
  AddFilesToCommit(e);
  AddFileDowngrades(e, world);
  AddFilesSetBack(e, world);
  e.steps().report(e, world);
  AddRestoredState(e, world.cluster);
  e.r().outcome.append_range(earlier);
}

std::string HowToInstall(const Engine& e, int i) {
  const std::string& cluster = e.plan().spec.name;
  if (e.plan().request.from_files) return printed::UpgradeFromFiles(cluster);
  return RestartCommand(e.plan().spec) + " " + ShellOption("--members", e.planned(i).name) + " " +
         ShellOption("--image", e.planned(i).to_image);
}

// Every member is done; what is left to do has a limit.
void OnSilence(Engine& e, const std::string& error, const WaitCondition& ends_when,
               const std::string& awaited = "the cluster") {
  if (e.Stalled(e.rules().recover_stall)) {
    e.r().resume_phase = Phase::kFinishing;
    return Pause(e, "every node is done, but for " + FormatDuration(e.rules().recover_stall) +
                        " the final cleanup and verification failed: " + error);
  }
  e.WaitFor(kOwnSlot, awaited + ": " + error, *e.r().progress_at + e.rules().recover_stall,
            ends_when);
  e.RetryLater(kOwnSlot, kFinalRetry);
}

}  // namespace

Flow AwaitInspection(Engine& e, const UnmetGoals& unmet) {
  if (unmet.unknown.empty() || !unmet.nodes.empty()) {
    e.r().progress_at.reset();
    return Flow::kProceed;
  }
  OnSilence(e, unmet.unknown, {WaitKind::kAgentAnswers}, "the final inspection");
  return Flow::kWait;
}

bool FailsForUnmetGoals(Engine& e, const UnmetGoals& unmet) {
  if (unmet.nodes.empty() && unmet.companions.empty() && !LacksSnapshotData(e.r())) return false;
  const Plan& plan = e.plan();
  std::string& reason = e.r().reason;
  if (unmet.nodes.empty()) {
    reason = unmet.companions.empty() ? "every node was skipped, so the snapshot is not restored"
                                      : "every node is done, but " + unmet.companions;
  } else if (!unmet.other_image.empty()) {
    reason = "not every node runs the planned image: " + unmet.nodes +
             ". If that is intended, keep it; to install the planned image: " +
             HowToInstall(e, unmet.other_image.front());
  } else {
    reason = (plan.ChangesVersion() ? "the change to " + plan.Target() + " is incomplete"
                                    : std::string("not every node was restarted")) +
             ": " + unmet.nodes;
  }
  e.Enter(Phase::kFailed);
  return true;
}

void ReportComparison(Engine& e, const World& world) {
  const Inventory now = TakeInventory(e.plan().spec, world);
  e.r().outcome.push_back(CompareSettings(e, world, now));
  e.r().outcome.append_range(CompareContents(e, world, now));
  AddRedIndexes(e, world.cluster);
  const GateVerdict recovered =
      HasRecovered(world.cluster, e.plan().homeless, Missing(e, world.cluster));
  for (const std::string& why : recovered.explained) {
    const std::string line = "yellow: " + why;
    e.r().outcome.push_back(HasOneDataNode(world.cluster) ? Routine(e, line) : line);
  }
  for (std::string& line : CompareDocuments(e, world)) e.r().outcome.push_back(std::move(line));
  AddMissing(e, world);
  if (!world.cluster.security_upgrade.empty() && !e.plan().undo && e.plan().ChangesVersion()) {
    e.r().outcome.push_back("security: " + world.cluster.security_upgrade);
  }
  const std::string missing_backups = DescribeMissingBackups(e);
  if (!missing_backups.empty()) e.r().outcome.push_back(missing_backups);
  if (!e.plan().snapshot.empty()) {
    e.r().outcome.push_back(
        Routine(e, "snapshot: " + e.r().SnapshotName() + " in " + e.plan().SnapshotRepository()));
    ReportSnapshot(e, world);
  } else if (!e.plan().undo && missing_backups.empty()) {
    e.r().outcome.push_back(Routine(e, "backup: " + DescribeBackup(e.plan())));
  }
  ReportStack(e, world);
  ReportRepository(e, world);
  ReportLeftToOwner(e, world);
  ReportEmptiedCluster(e, world);
  ReportRefusedWrites(e, world, now);
  // A rollback has replaced the data that the inventory has marked.
  if (!e.plan().undo) NoteWrittenIndexes(e, world);
  ReportHealth(e, world);
}

void AdvanceFinishing(Engine& e) {
  if (PauseIfDoneNodeFailed(e) == Flow::kWait) return;
  if (e.Busy(kOwnSlot) || AdvanceCleanup(e) || AwaitsUndo(e) || AdvanceMerge(e) == Flow::kWait ||
      AwaitHealthyEnd(e) == Flow::kWait)
    return;
  e.WaitFor(kOwnSlot, "versions and documents to be checked", std::nullopt, {WaitKind::kCluster});
  // The hosts show the images, and how a member stands that was left out.
  const bool repository = OwesRepositoryLook(e);
  ObserveWorld look = ObserveWorld::ForOutcome();
  look.with_hosts = e.plan().ChangesImages() || AnySkipped(e) || repository;
  look.with_repository = repository;
  look.with_operations = e.plan().StopsAll();
  look.with_way_back = e.plan().undo ? e.plan().undo->tier == 3 : NeedsSnapshotToGoBack(e.r());
  // The owner may have fixed the Compose files since the plan.
  if (look.with_way_back && !e.plan().restore_obstacles.empty()) look.with_hosts = true;
  e.Do(kOwnSlot, "verify", look);
}

void OnFinishingCallEnded(Engine& e, const Action& action, const std::string& error) {
  if (!error.empty()) {
    NoteFailedCleanup(e, action);
    return OnSilence(e, error, {WaitKind::kRefusedRequest});
  }
  e.r().progress_at.reset();
}

void OnFinishingObserved(Engine& e, const Observed& seen) {
  const ClusterObservation& cluster = seen.world.cluster;
  if (WatchNodes(e, NodeObservation(seen.world))) return;
  if (!seen.world.cluster_error.empty()) {
    return OnSilence(e, seen.world.cluster_error, {WaitKind::kCluster});
  }
  NoteMembership(e, seen.world);
  const UnmetGoals unmet = FindUnmetGoals(e, seen.world);
  if (AwaitInspection(e, unmet) == Flow::kWait) return;
  if (AwaitHealthyEnd(e) == Flow::kWait) return;
  NoteOperations(e, seen.world);
  NoteWayBack(e, seen.world);
  if (MarkLate(e, cluster) || MarkLateExclusions(e, cluster)) return;
  const std::string& versions = unmet.nodes;
  const std::string settings = ForeignSettings(e, cluster);
  if ((!versions.empty() || !settings.empty()) && ++e.r().attempts < kMaxAttempts) {
    return e.RetryLater(kOwnSlot, kFinalRetry);
  }
  if (ReviveServices(e, seen.world) == Flow::kWait) return;
  SayOutcome(e, seen.world, versions);
  const std::string left = CompanionsLeft(e);
  if (!left.empty()) e.r().outcome.push_back("companions left as they were (skipped): " + left);
  AddUndone(e, seen.world);
  if (const std::string unverified = UnverifiedNodes(e); versions.empty() && !unverified.empty()) {
    e.r().reason = "these nodes were skipped, and have not passed the verify hooks: " + unverified;
    return e.Enter(Phase::kFailed);
  }
  if (FailsForUnmetGoals(e, unmet)) return;
  if (!left.empty()) {
    e.r().reason = "every node is done, but these companions were skipped: " + left;
    return e.Enter(Phase::kFailed);
  }
  CheckReturnedHost(e, seen.world);
  e.plan().undo ? e.Enter(Phase::kRolledBack) : EndWithNodesDone(e);
}

}  // namespace drover::rollout
