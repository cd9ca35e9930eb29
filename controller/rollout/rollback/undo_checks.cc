// The checks of a rollback. Those of an upgrade ask for a healthy cluster, and one that is to be
// undone may be down.
#include <algorithm>
#include <set>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/model/local_host.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/demo_certificates.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/checks/recreate.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/snapshots/restore_obstacles.h"
#include "controller/rollout/rollback/left_to_owner.h"
#include "controller/rollout/rollback/restore_check.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_files.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/rollback/undo_validation.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

CheckResult Result(const char* id, const char* title, const Finding& finding) {
  return Judge({.id = id, .title = title, .repeat = Repeat::kOnce}, finding, {});
}

Finding AgentsConnected(const Plan& plan, const World& world) {
  if (auto block = BlockOfProtocol(plan.spec, world, !plan.companions.empty())) return *block;
  std::vector<std::string> lost;
  for (const PlannedMember& member : plan.members) {
    const HostView* host = world.Host(member.host);
    if (host != nullptr && host->connected) continue;
    if (std::find(lost.begin(), lost.end(), member.host) == lost.end()) lost.push_back(member.host);
  }
  if (lost.empty()) return Pass("the agents of all hosts are connected");
  return Block("not connected: " + Join(lost), "start drover-agent there, or the host");
}

std::vector<Problem> UnreachableData(const Plan& plan, const World& world) {
  std::vector<Problem> problems;
  for (const PlannedMember& member : plan.members) {
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    if (member.volume == VolumeChange::kNone || service == nullptr) continue;
    const ProjectView* project = world.Project(member.host, member.project);
    const HostView* host = world.Host(member.host);
    const bool is_found_by_file = service->node != nullptr && service->node->has_data;
    if (!service->container && project->error.empty() && !is_found_by_file) {
      problems.push_back(
          {member.name + " has no container, so Drover cannot tell where its data is",
           "create one without starting it: run " + ComposeCommand(host) + " up --no-start " +
               ShellWord(member.service) + " in " + project->working_dir + " on " + member.host +
               ". If its volume was anonymous or another one, mount that again instead: " +
               printed::Repair(plan.spec.name)});
    }
    if (!service->container || !service->comparison) continue;
    const MountView* mount = MountOf(*service->container, member.data_path);
    const auto& unreachable = service->comparison->unreachable_mounts;
    if (mount == nullptr || !unreachable.contains(mount->destination)) continue;
    problems.push_back({"the data of " + member.name +
                            " cannot be replaced: " + unreachable.at(mount->destination),
                        kShowHostToAgent});
  }
  return problems;
}

CheckResult CheckForegroundCompose(const Plan& plan, const World& world) {
  const Check& check = *std::ranges::find(AllChecks(), std::string("P44"), &Check::id);
  const std::vector<Match> matches = MatchMembers(plan.spec, world);
  return Judge(check, check.run({plan.request, plan.spec, world, matches}), plan.request);
}

// A hook does not keep a cluster from being rolled back.
CheckResult CheckRollbackHooks(const Plan& plan, const World& world) {
  const Check& check = *std::ranges::find(AllChecks(), std::string("P48"), &Check::id);
  Finding finding = check.run({plan.request, plan.spec, world, {}});
  if (finding.verdict == Verdict::kBlock) finding.verdict = Verdict::kWarn;
  return Result(check.id, check.title, finding);
}

// A follower asks for its next sequence number, and the restored index gives those out again.
std::optional<CheckResult> CheckFollowers(const Plan& plan, const World& world) {
  const int followed = world.cluster.replicated_indices.value_or(0);
  if (!plan.StopsAll() || followed == 0) return std::nullopt;
  return Result("P22", "Cross-cluster replication",
                Warn("other clusters follow " + Count(followed, "index") +
                         " of this one, and would miss later writes without an error",
                     "GET _plugins/_replication/leader_stats names them. On each follower, stop "
                     "their replication now; afterwards, delete its copy and start it again"));
}

Finding HostsAllow(const Plan& plan, const World& world) {
  if (const auto unreachable = UnreachableData(plan, world); !unreachable.empty())
    return BlockOf(unreachable);
  std::set<std::string> said;
  for (const PlannedMember& member : plan.members) {
    const ProjectView* project = world.Project(member.host, member.project);
    if (project == nullptr) continue;
    if (!project->error.empty()) {
      return Block(member.host + ": " + project->error,
                   "restore the project's files and directory, then create a new plan");
    }
    for (const std::string& denial : project->denials) said.insert(member.host + ": " + denial);
    const ImageEdit* edit = project->Edit(member.service, member.to_image);
    if (edit != nullptr && !edit->error.empty() && plan.EditsFiles()) {
      return Block(member.host + ": " + edit->error,
                   "change the file so that Drover can set its image, then try again");
    }
  }
  if (said.empty()) return Pass("every host's policy allows the rollback's operations");
  return Block(Join({said.begin(), said.end()}), "allow it in the host's policy file");
}

Finding NoOtherRollout(const World& world) {
  if (world.other_rollout.empty()) return Pass("no other rollout of this cluster is under way");
  return Block(
      "rollout " + world.other_rollout + " has not ended",
      "wait for its end, or see how to end it: drover rollout show " + world.other_rollout);
}

// Copies that are not on their hosts any more: somebody has removed them.
std::string MissingCopies(const Plan& plan, const World& world) {
  std::vector<std::string> missing;
  for (const PlannedMember& member : plan.members) {
    if (member.volume != VolumeChange::kRestore) continue;
    if (!world.hosts_with_copies_told.contains(member.host)) continue;
    if (!world.cold_copies.contains(CopyName(member, CopiesOf(plan)))) {
      missing.push_back(member.name + " on " + member.host);
    }
  }
  return missing.empty() ? "" : Join(missing);
}

// The cluster that took the snapshot, and not one that an earlier rollback has begun anew.
bool IsSameCluster(const Plan& plan, const World& world) {
  return !plan.ClusterUuid().empty() && plan.ClusterUuid() == world.cluster.cluster_uuid;
}

// A fresh cluster holds what its snapshot does: without it the old data would be gone from the
// cluster. One that is down cannot say, and is no reason not to go back; neither can one that began
// anew. The cluster that took the snapshot knows its repository as long as there is something in
// it.
Finding SnapshotHolds(const Plan& plan, const World& world) {
  const std::string what = "snapshot " + plan.snapshot;
  const std::string where = "repository " + plan.repository.name;
  if (world.way_back_unregistered && IsSameCluster(plan, world)) {
    return Block(what + " is gone: " + where + " is not registered any more, as after its deletion",
                 "if its files still exist, register " + where +
                     " again (PUT _snapshot, read only), then create a new plan");
  }
  if (!world.way_back && !world.way_back_error.empty() && IsSameCluster(plan, world)) {
    return Block("the cluster cannot read " + where + ": " + world.way_back_error,
                 "make the repository readable, then create a new plan. If you know that only " +
                     plan.from_version + " cannot read it, stop the nodes and create a new plan");
  }
  if (!world.way_back) {
    const std::string& why =
        world.way_back_error.empty() ? world.cluster_error : world.way_back_error;
    return Warn((plan.undo->KeepsWrites() ? "" : plan.undo->loss + "; and ") + "whether " + what +
                    " is still in " + where + " could not be asked" +
                    (why.empty() ? "" : ": " + why),
                "make sure that it is there: without it the fresh cluster stays empty");
  }
  const std::string remedy =
      "restore the files of " + where + "; without the snapshot this rollback is impossible";
  if (world.way_back->state.empty()) return Block(what + " is gone from " + where, remedy);
  if (!IsWhole(*world.way_back)) {
    return Block(what + " in " + where + " is " + DescribeState(*world.way_back) +
                     ": that is not a usable backup",
                 remedy);
  }
  if (plan.undo->KeepsWrites()) return Pass(what + " is in " + where);
  return Warn(plan.undo->loss, "continue only if you accept this loss");
}

Finding WayHolds(const Plan& plan, const World& world) {
  const Undo& undo = *plan.undo;
  if (plan.Reverts()) return CheckRetainedData(plan, world);
  if (undo.tier == 3) return SnapshotHolds(plan, world);
  const bool answers = world.cluster_error.empty();
  if (undo.tier == 1) {
    if (!answers) {
      return Block("the cluster does not answer: " + world.cluster_error,
                   "see the plan of a rollback from a backup: " +
                       printed::RollbackOf(undo.rollout) + " --plan");
    }
    std::set<std::string> ids;
    for (const PlannedMember& member : plan.members) ids.insert(member.node_id);
    const std::string obstacle = RebuildObstacle(world.cluster, ids, plan.request.to_version);
    if (obstacle.empty()) return Pass("every shard is started, its primary too, on an old node");
    return Block(obstacle, "finish the upgrade, or create a new plan: " + CommandToRepeat(plan));
  }
  if (const std::string missing = MissingCopies(plan, world); !missing.empty()) {
    return Block("the volume backup of " + missing + " is gone (" + CopiesOf(plan) + ")",
                 plan.snapshot.empty()
                     ? "put it back if you have a copy; the upgrade made no other backup"
                     : "see the plan of a rollback from the snapshot: " +
                           printed::RollbackOf(undo.rollout) + " --tier 3 --plan");
  }
  if (undo.KeepsWrites()) return Pass("each host has its volume backup");
  if (const std::string why = WhyNotLossless(plan, {}, world); !why.empty()) {
    return Block(why, "create a new plan, which shows the loss: " + CommandToRepeat(plan));
  }
  if (undo.lossy) return Warn(undo.loss, "continue only if you accept this loss");
  return Pass(undo.loss);
}

// An empty node that is told to make a cluster with itself alone would not look for the old one.
Finding JoinsTheOldCluster(const Plan& plan, const World& world) {
  for (const PlannedMember& member : plan.members) {
    if (!IsManager(member) || BootstrapOf(member, world) != member.name) continue;
    return Block(
        member.name +
            " would bootstrap a cluster of its own (cluster.initial_cluster_manager_nodes)",
        "take that setting out of its Compose file: it is for the first start only");
  }
  return Pass("no node would bootstrap a cluster of its own");
}

Finding LackOfAdminCertificate(const Plan& plan, const World& world) {
  std::string remedy =
      "add --admin-certificate FILE --admin-key FILE, or run the command on a terminal. Its "
      "subject is in plugins.security.authcz.admin_dn";
  const bool is_demo = ServesDemoCertificates(world.cluster);
  for (const PlannedMember& member : plan.members) {
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    if (!is_demo || service == nullptr || !service->container) continue;
    const std::string config = service->container->name + ":/usr/share/opensearch/config/";
    remedy += ". To copy the files of the demo configuration, run on " + member.host +
              ": docker cp " + ShellWord(config + "kirk.pem") + " . && docker cp " +
              ShellWord(config + "kirk-key.pem") + " .";
    break;
  }
  Finding finding = Block(kNeedsAdminCertificate, remedy);
  finding.needs_admin_certificate = true;
  return finding;
}

Finding NodesMatchTheCluster(const Plan& plan, const World& world) {
  if (const auto conflicts = MembershipConflicts(plan, {}, world); !conflicts.empty()) {
    return BlockOf(conflicts);
  }
  Plan added = plan;
  std::erase_if(added.members, [](const PlannedMember& member) { return !member.added; });
  const bool joins_others = !plan.Reverts() && added.members.size() < plan.members.size();
  if (Finding joins = JoinsTheOldCluster(added, world);
      joins_others && joins.verdict == Verdict::kBlock) {
    return joins;
  }
  if (world.cluster_error.empty()) return Pass("the plan has every node of the cluster");
  return NotChecked("the plan has every node of the cluster file, but the cluster does not answer",
                    "if you have added a node that the file does not list, stop it first");
}

Finding NewClusterForms(const Plan& plan, const World& world) {
  for (const PlannedMember& member : plan.members) {
    if (world.Service(member.host, member.project, member.service) == nullptr) {
      return Block("the Compose configuration of " + member.name + " could not be read",
                   "see drover host show " + member.host);
    }
  }
  if (PlansClosedStart(plan)) return Pass("the closed nodes get what a new cluster needs");
  if (const Problem problem = BootstrapProblem(plan, world); !problem.empty()) {
    return Block(problem.what, problem.remedy);
  }
  const auto from = ParseVersion(plan.from_version), to = ParseVersion(plan.Target());
  if (from && to && ReplacesDemoCa(*from, *to, plan.spec, world)) {
    return Block("the nodes use the demo certificates, and " + plan.Target() +
                     " rejects the admin certificate of " + plan.from_version +
                     " (security#3268), so it could not restore the snapshot",
                 "roll back from the volume backups with --tier 2, or first mount certificates "
                 "that both versions use");
  }
  if (LacksAdminCertificate(plan.spec)) return LackOfAdminCertificate(plan, world);
  return Pass("every cluster manager can bootstrap a new cluster");
}

Finding SourceHolds(const Plan& plan, const World& world) {
  const std::vector<std::string> remote = RemoteBackedIndexes(world.cluster);
  if (plan.undo->tier != 2 || remote.empty()) return WayHolds(plan, world);
  return Block(
      "index " + Join(remote) + " uses remote-backed storage, which a volume backup cannot restore",
      "roll back from the snapshot, with --tier 3");
}

// The checks that ask the cluster accept less of one that is down. This one may be running.
void RefuseWithoutAccess(const ClusterSpec& spec, const World& world,
                         std::vector<CheckResult>* results) {
  std::erase_if(*results, [](const CheckResult& one) {
    return one.id == "B4" || one.id == "B5" || one.id == "B7" || one.id == "B9";
  });
  const bool is_local = world.cluster_fault == AccessFault::kLocalFile;
  results->insert(results->begin() + 3,
                  Result("B5", "Cluster access",
                         Block("Drover cannot access the cluster: " + world.cluster_error,
                               (IsCutOff(world.cluster_fault) ? HowToRenewAccess(spec)
                                                              : "fix that, then try again") +
                                   (is_local ? ""
                                             : ". If the new version has broken the login or the "
                                               "certificates, stop the nodes first"))));
}

}  // namespace

std::string DescribeRollbackObstacles(const Rollout& upgrade, const World& world) {
  Plan plan = *upgrade.plan;
  plan.spec = CurrentFile(plan, world);
  plan.snapshot = upgrade.SnapshotName();
  plan.repository = StoredRepository(*upgrade.plan);
  plan.checks = upgrade.checks;
  plan.undo.emplace();
  std::vector<std::string> obstacles = FindRestoreObstacles(plan, world);
  if (const Finding held = SnapshotHolds(plan, world); held.verdict == Verdict::kBlock)
    obstacles.push_back(held.evidence);
  if (obstacles.empty()) return "";
  return "a rollback from the snapshot is not possible until this is fixed: " +
         Joined(obstacles, "; ");
}

std::vector<CheckResult> RunUndoChecks(const Plan& plan, const World& world) {
  std::vector<CheckResult> results = {
      Result("B1", "Agent connections", AgentsConnected(plan, world)),
      Result("B2", "Host policies", HostsAllow(plan, world)),
      Result("B3", "Other rollouts", NoOtherRollout(world)),
      Result("B4", "Rollback source", SourceHolds(plan, world)),
  };
  if (plan.undo->tier == 1) {
    results.push_back(
        Result("B5", "Rejoining with an empty volume", JoinsTheOldCluster(plan, world)));
  } else if (plan.undo->tier == 3) {
    results.push_back(Result("B5", "Cluster bootstrap", NewClusterForms(plan, world)));
  }
  results.push_back(CheckRecreated(plan, world));
  results.push_back(CheckForegroundCompose(plan, world));
  results.push_back(CheckRollbackImages(plan, world));
  if (const auto plugins = CheckRollbackPlugins(plan, world)) results.push_back(*plugins);
  if (!plan.spec.hooks.empty()) results.push_back(CheckRollbackHooks(plan, world));
  if (plan.undo->tier == 3) results.push_back(CheckRestoreRequests(plan, world));
  if (const auto followers = CheckFollowers(plan, world)) results.push_back(*followers);
  if (plan.request.from_files) results.push_back(CheckRevertedFiles(plan, world));
  results.push_back(Result("B9", "Node membership", NodesMatchTheCluster(plan, world)));
  results.push_back(CheckFilesAndSpace(plan, world));
  if (plan.Reverts() && plan.StopsAll()) results.push_back(CheckRevertLoss(plan, world));
  if (const auto left = CheckLeftToOwner(plan, world)) results.push_back(*left);
  AddSharedNetworks(plan, world, &results);
  if (IsOwnFault(world.cluster_fault)) RefuseWithoutAccess(plan.spec, world, &results);
  return results;
}

}  // namespace drover::rollout
