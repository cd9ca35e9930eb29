// The diagnosis and the plan of a repair.
#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/driver/await_agent.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/live_coordinator.h"
#include "controller/driver/new_id.h"
#include "controller/driver/repair/disk_advice.h"
#include "controller/driver/repair/repair_search.h"
#include "controller/driver/repair/volume_advice.h"
#include "controller/model/agent_protocol.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/planning/health/dependencies.h"
#include "controller/rollout/planning/snapshots/unfinished_restore.h"
#include "controller/rollout/planning/unattended/checks.h"
#include "controller/rollout/planning/unkept_advice.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/versions/file_downgrade.h"
#include "controller/rollout/repair/repair_plan.h"
#include "controller/rollout/repair/serving_advice.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/route/situation.h"
#include "controller/rollout/writes/unkept_history.h"

namespace drover::driver {
namespace {

constexpr size_t kRolloutsWithBackups = 10;

void AddVolumeBackups(fleet::Leftovers& leftovers, const rollout::MemberSpec& member,
                      RepairReport* report) {
  const auto found = AwaitAgent<std::vector<fleet::Leftover>>(
      [&](const auto& done) { leftovers.ListLeftovers(member.host, kListTagsTimeout, done); });
  if (!found.ok())
    return report->Advise({"The backups cannot be listed: " + Message(found.status())});
  for (const fleet::Leftover& one : *found) {
    if (one.project != member.project || one.service != member.service ||
        one.kind == fleet::LeftoverKind::kImage || one.missing || one.temporary)
      continue;
    report->Advise({"A backup of " + FormatTime(one.created_at) + " is in " + one.path});
  }
}

void AddKnownBackups(fleet::Leftovers& leftovers, const rollout::UpgradeHistory& history,
                     RepairReport* report) {
  const size_t before = report->advice.size();
  const bool all_run = std::ranges::none_of(report->nodes, &rollout::DiagnosedNode::down);
  for (const rollout::DiagnosedNode& node : report->nodes) {
    if (node.down || all_run) AddVolumeBackups(leftovers, node.member, report);
  }
  size_t snapshots = 0;
  for (const rollout::Rollout& one : history.rollouts()) {
    if (!one.snapshot_done || one.plan->undo || one.SnapshotName().empty()) continue;
    if (++snapshots > kRolloutsWithBackups) break;
    report->Advise({"Snapshot " + one.SnapshotName() + " was taken at " +
                    FormatTime(one.snapshot.started_at.value_or(one.created_at)) +
                    " in repository " + one.plan->SnapshotRepository() + "."});
  }
  if (report->advice.size() == before)
    return report->Advise({"Drover knows no backup and no snapshot of this cluster."});
  const rollout::Rollout* last = history.LastRestorable(/*only_upgrades=*/false);
  if (!history.rollouts().empty() && !all_run &&
      rollout::IsRevertible(history.rollouts().front())) {
    report->Advise({"To get the data from before the last rollback:",
                    printed::Revert(history.rollouts().front().id.str())});
  }
  if (last == nullptr) return;
  report->Advise({all_run ? "To restore the newest one, stop the nodes with Compose, and then run:"
                          : "To restore the newest one, after seeing what that loses:",
                  printed::RollbackOf(last->id.str())});
}

// The ID of the upgrade that has installed the version of the failed nodes; empty if none.
std::string LastUpgrade(const rollout::UpgradeHistory& history, const RepairReport& report) {
  const rollout::Rollout* last = history.LastRestorable(/*only_upgrades=*/true);
  if (last == nullptr) return "";
  const auto target = rollout::ParseVersion(last->plan->Target());
  const auto has_its_version = [&target](const rollout::DiagnosedNode& node) {
    return node.down && (node.data_version == target || node.image_version == target);
  };
  return std::ranges::any_of(report.nodes, has_its_version) ? last->id.str() : "";
}

bool LacksPort(const RepairReport& report) {
  return std::ranges::any_of(report.nodes, [](const rollout::DiagnosedNode& node) {
    return node.down && rollout::PortObstacle(node);
  });
}

// Whether that explains why the cluster does not answer.
bool AdviseOnRunningNodes(const rollout::ClusterSpec& spec, const rollout::World& world,
                          RepairReport* report) {
  const size_t before = report->advice.size();
  for (const rollout::DiagnosedNode& node : report->nodes) {
    if (const auto advice = rollout::AdviceForRunningNode(node, spec, world))
      report->Advise(*advice);
  }
  return report->advice.size() > before &&
         (!world.cluster_error.empty() || !world.cluster.rejections.empty());
}

void AdviseFromLogs(const rollout::ClusterSpec& spec, const rollout::World& world,
                    bool diagnose_only, RepairReport* report) {
  const auto targets = rollout::RepairTargets(report->nodes, spec, world, std::nullopt);
  for (const rollout::DiagnosedNode& node : report->nodes) {
    if (!node.down) continue;
    // The owner may have fixed what the log says, which a trial shows.
    const bool by_log = node.HasFailed() && (diagnose_only || targets.empty());
    const auto of_exit = by_log ? rollout::AdviceForLastRun(node) : std::nullopt;
    if (of_exit) report->Advise(*of_exit);
    if (const auto obstacle = rollout::DataObstacle(node)) report->Advise(*obstacle);
    if (const auto obstacle = rollout::PortObstacle(node)) report->Advise(*obstacle);
  }
  if (targets.empty() && report->advice.empty()) {
    report->Advise(
        {"No one version can open the data of all nodes. Start those that were not upgraded with "
         "Compose; Drover can then rebuild another from their replicas.",
         "", true});
  }
  if (!diagnose_only || targets.empty() || LacksPort(*report)) return;
  for (const rollout::DiagnosedNode& node : report->nodes) {
    const std::string note = rollout::DescribeDependencies(
        node.service, *world.Project(node.member.host, node.member.project));
    if (node.down && !note.empty())
      report->Advise({"A repair of " + node.name + " would " + note + "."});
  }
  report->Advise(
      {"To try " + targets.front().version.ToString() + ", and start it after a confirmation:",
       printed::Repair(spec.name)});
}

bool HasLostData(const rollout::DiagnosedNode& node) {
  return node.down && !node.facts().has_data &&
         (!node.service.container || !node.facts().directory.empty());
}

void AdviseOnPausedNodes(RepairReport* report) {
  for (const rollout::DiagnosedNode& node : report->nodes) {
    const std::optional<rollout::ContainerView>& container = node.service.container;
    if (!container || container->state != "paused") continue;
    report->Advise({"To let " + node.name + " continue, run on " + node.member.host + ":",
                    "docker unpause " + ShellWord(container->name)});
  }
}

// A node that has started on an empty volume is healthy, as a new cluster.
bool AdviseIfNewCluster(const rollout::UpgradeHistory& history, const rollout::World& world,
                        RepairReport* report) {
  const std::vector<rollout::Rollout>& newest = history.rollouts();
  const auto last = std::ranges::find_if(
      newest, [](const rollout::Rollout& one) { return !one.plan->ClusterUuid().empty(); });
  if (last == newest.end() || rollout::CheckKnownCluster(*last, newest, world).ok()) return false;
  report->Advise({"The nodes have formed a new cluster since rollout " + last->id.str() +
                  ". If its data is missing, check whether the project, a volume or a "
                  "directory was renamed."});
  return true;
}

void AdviseOnCertificates(const rollout::ClusterSpec& spec, const rollout::World& world,
                          RepairReport* report) {
  for (const rollout::EndpointView& endpoint : world.cluster.endpoints) {
    if (endpoint.certificate_ends.value_or(Time::max()) > world.at) continue;
    report->Advise({"The certificate of " +
                        (endpoint.node_name.empty() ? endpoint.url : endpoint.node_name) +
                        " expired " + FormatTime(*endpoint.certificate_ends) +
                        ". After you have renewed its files:",
                    rollout::RestartCommand(spec)});
    return;
  }
}

void AdviseOnDashboards(const rollout::ClusterSpec& spec, const rollout::World& world,
                        RepairReport* report) {
  for (const auto& mismatch : rollout::FindDashboardsMismatches(spec, world)) {
    if (!mismatch.only_patch) report->Advise({mismatch.text + ". To fix it:", mismatch.command});
  }
  for (const rollout::DashboardsFault& fault : rollout::FindDashboardsFaults(spec, world))
    report->Advise({fault.Text() + ". " + fault.remedy, fault.command});
}

// Starting its nodes would not bring the data back.
void AdviseOnUnfinishedRestore(const rollout::UnfinishedRestore& restore,
                               const std::string& cluster, RepairReport* report) {
  const rollout::UnfinishedRestoreText text = rollout::TextOf(restore, cluster);
  report->Advise({"After rollback " + restore.rollback + ", " + text.problem + ". To finish it:",
                  text.finish});
  report->Advise({"To get the data from before it back:", text.revert});
}

std::vector<rollout::CheckResult> HealthProblems(std::vector<rollout::CheckResult> checks,
                                                 bool with_files) {
  std::erase_if(checks, [with_files](const rollout::CheckResult& check) {
    const bool of_shards = check.id == "P2" || check.id == "P19";
    const bool of_nodes = check.id == "P1" || check.id == "P4" || check.id == "P6" ||
                          (with_files && check.id == "P23");
    return check.verdict == rollout::Verdict::kBlock
               ? !of_shards && !of_nodes
               : !of_shards || check.verdict != rollout::Verdict::kWarn;
  });
  return checks;
}

}  // namespace

StatusOr<RepairReport> LiveCoordinator::PlanRepair(const rollout::PlanRequest& request,
                                                   bool diagnose_only, const std::string& by) {
  DROVER_RETURN_IF_ERROR(rollout::CheckWaivers(request.waivers));
  rollout::Plan draft;
  DROVER_ASSIGN_OR_RETURN(draft.spec, find_spec_(request.cluster));
  if (draft.spec.service)
    return InvalidArgument(request.cluster + " is a service; Drover repairs only OpenSearch");
  draft.id = PlanId(NewId());
  draft.created_by = by;
  draft.request.cluster = request.cluster;
  draft.request.kind = rollout::Kind::kRestart;
  const rollout::PlanRequest restart = draft.request;
  draft.request.waivers = request.waivers;
  draft.request.repair = true;
  draft.request.restored = request.restored;
  ObserveOptions options{.gate = true,
                         .reconnected = true,
                         .images = true,
                         .preflight = !diagnose_only,
                         .request = draft.request};
  const rollout::World world = observer_.Observe(draft.spec, options);
  draft.request.image = request.image;
  draft.request.takeover = request.takeover;
  DROVER_RETURN_IF_ERROR(CompleteTakeover(&draft.request));
  RepairReport report;
  auto nodes = rollout::Diagnose(draft.spec, world);
  if (nodes.ok()) report.nodes = std::move(*nodes);
  draft.others = rollout::SelectForRepair(request.members, &report.nodes);
  AdviseOnPausedNodes(&report);
  DROVER_ASSIGN_OR_RETURN(const auto open, OpenRollouts(store_, request.cluster));
  DROVER_ASSIGN_OR_RETURN(const auto restore, UnfinishedRestoreOf(request.cluster));
  const bool is_restoring = !open.empty() && open.front().phase != rollout::Phase::kPaused;
  if (restore && !is_restoring && !request.restored && request.members.empty()) {
    AdviseOnUnfinishedRestore(*restore, request.cluster, &report);
    return report;
  }
  DROVER_ASSIGN_OR_RETURN(const auto history, LoadHistory(store_, request.cluster));
  if (!draft.request.takeover && (request.members.empty() || !open.empty())) {
    const rollout::Route route =
        rollout::FindRoute(rollout::FindSituation(history, draft.spec, world), draft.request, by);
    const bool is_decision = route.step == rollout::RouteStep::kDecision;
    if (!open.empty() || (is_decision && !request.restored)) {
      report.Advise({route.text, is_decision ? ""
                                             : printed::Repair(request.cluster) +
                                                   (route.needs_continue ? " --continue" : "")});
      report.route = route;
      return report;
    }
  }
  // Trial starts and data moves precede the plan and its checks.
  DROVER_RETURN_IF_ERROR(rollout::CheckProtocol(rollout::HostsOfNodes(draft.spec, world)));
  DROVER_RETURN_IF_ERROR(nodes.status());
  const auto advise_on_volumes = [&](bool is_new_cluster) {
    AdviseOnVolumes(request.cluster, world, is_new_cluster, &report);
    if (report.volume_needs.empty()) return;
    options.preflight = true;
    const rollout::World compared = diagnose_only ? observer_.Observe(draft.spec, options) : world;
    for (VolumeNeed& need : report.volume_needs)
      need.check = rollout::CheckBeforeMove(report.nodes[need.node], draft, compared);
  };
  if (std::ranges::none_of(report.nodes, &rollout::DiagnosedNode::down)) {
    if (AdviseOnRunningNodes(draft.spec, world, &report)) return report;
    if (!world.cluster_error.empty() && !IsCutOff(world.cluster_fault))
      AdviseOnSilentNodes(&report);
    // The checks would only wait for the same silent cluster.
    if (AdviseOnFullDisks(leftovers_, &report) && !world.cluster_error.empty()) return report;
    const bool is_new_cluster = AdviseIfNewCluster(history, world, &report);
    advise_on_volumes(is_new_cluster);
    if (is_new_cluster) AddKnownBackups(leftovers_, history, &report);
    AdviseOnCertificates(draft.spec, world, &report);
    AdviseOnDashboards(draft.spec, world, &report);
    for (const rollout::UnkeptWrites& writes : FindUnkeptWrites(history)) {
      report.afterwards.push_back(
          {"The cluster " + DescribeLack(writes) + ":", CommandFor(writes, request.cluster)});
    }
    DROVER_ASSIGN_OR_RETURN(report.checks, Check(restart));
    report.checks = HealthProblems(std::move(report.checks),
                                   !rollout::FindFileDowngrades(draft.spec, world).empty());
    return report;
  }
  if (!request.restored) draft.last_upgrade = LastUpgrade(history, report);
  AdviseFromLogs(draft.spec, world, diagnose_only, &report);
  advise_on_volumes(false);
  AdviseOnFullDisks(leftovers_, &report);
  if (!diagnose_only && !LacksPort(report))
    DROVER_RETURN_IF_ERROR(
        SearchRepair(agents_, draft, world, rollout::ParseVersion(request.to_version), &report));
  TryTargetOfUpgrade(agents_, draft, world, request, &report);
  if (report.plan) {
    CheckUnkeptWrites(*report.plan, FindUnkeptWrites(history), &report.plan->checks);
    DROVER_RETURN_IF_ERROR(store_.SavePlan(*report.plan));
  } else if (std::ranges::any_of(report.advice, &rollout::Advice::data_is_unusable) ||
             std::ranges::any_of(report.nodes, HasLostData)) {
    if (rollout::ServesEveryShard(world) && !AdviseIfNewCluster(history, world, &report)) {
      report.Advise(
          {"The other nodes serve every shard, so no backup is needed: a node that joins with an "
           "empty volume recovers from them."});
    } else {
      AddKnownBackups(leftovers_, history, &report);
    }
  } else if (report.advice.empty() && !draft.last_upgrade.empty()) {
    report.Advise({"Drover knows no fix. To roll back the last upgrade, after seeing its plan:",
                   printed::RollbackOf(draft.last_upgrade)});
  }
  return report;
}

}  // namespace drover::driver
