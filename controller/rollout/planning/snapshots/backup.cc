#include "controller/rollout/planning/snapshots/backup.h"

#include <algorithm>
#include <set>
#include <vector>

#include "controller/model/local_host.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/checks/repository_state.h"
#include "controller/rollout/planning/shard_copies.h"

namespace drover::rollout {
namespace {

std::string HostsOfCopies(const Plan& plan) {
  std::set<std::string> hosts;
  for (const PlannedMember& member : plan.members) {
    if (plan.links || !member.cold_copy.empty()) hosts.insert(member.host);
  }
  return Join({hosts.begin(), hosts.end()});
}

bool HasEarlierSnapshot(const PlanRequest& request) {
  return request.drain && !request.drain->earlier_snapshot.empty();
}

std::string Describe(const Plan& plan) {
  if (const auto& drain = plan.request.drain; drain && HasEarlierSnapshot(plan.request)) {
    return "snapshot " + drain->earlier_snapshot +
           ", from the campaign's first host of the cluster";
  }
  const std::string copies = plan.request.strategy == Strategy::kFull || plan.links
                                 ? "volume backups of every node, on " + HostsOfCopies(plan)
                                 : "";
  const std::string with_copies = !copies.empty()         ? "; and " + copies
                                  : plan.no_links.empty() ? ""
                                                          : "; " + plan.no_links;
  switch (plan.backup) {
    case Backup::kSnapshot:
      return "snapshot " + plan.snapshot + " of the whole cluster, in repository " +
             plan.SnapshotRepository() + with_copies;
    case Backup::kColdCopies:
      return (copies.empty() ? "" : copies + "; ") + WhyNoSnapshot(plan.checks);
    case Backup::kElsewhere:
      return "the external backup '" + plan.request.own_backup->name + "' (named by " +
             plan.request.own_backup->by + "; reason: " + plan.request.own_backup->reason +
             "), which Drover cannot restore; no snapshot is taken" + with_copies;
    case Backup::kNone:
      return std::string("none is needed, because the ") +
             (plan.ChangesImages() ? "version" : "image") + " and data do not change; " +
             WhyNoSnapshot(plan.checks);
  }
  return "";
}

}  // namespace

std::string WhyRepositoryIsSkipped(const CheckInput& in) {
  if (!in.spec.snapshot.is_optional || in.request.kind != Kind::kUpgrade ||
      !in.request.MayRelyOnVolumes() || in.request.adopt)
    return "";
  if (const RepositoryState state = JudgeRepository(in); !state.Usable())
    return state.finding.evidence;
  if (const auto indexes = SearchOnlyIndices(in.world.cluster); !indexes.empty())
    return "index " + Join(indexes) + " is search-only";
  for (const PermissionView& one : in.world.permissions) {
    if (one.denied && one.use == PermissionUse::kSnapshot) return one.action + " is denied";
  }
  const Status probed = in.world.restore_validation.value_or(OkStatus());
  return probed.code() == StatusCode::kFailedPrecondition ? Message(probed) : "";
}

Backup ChooseBackup(const CheckInput& in) {
  if (in.request.adopt) return Backup::kSnapshot;  // the one that is there
  if (in.request.backup_only) return Backup::kColdCopies;
  if (in.request.own_backup) return Backup::kElsewhere;
  if (HasEarlierSnapshot(in.request)) return Backup::kNone;
  const bool restart = in.request.kind == Kind::kRestart;
  // A snapshot fails if a primary is unassigned.
  if (!FindRedShards(in.world.cluster).empty()) {
    if (restart) return Backup::kNone;
    if (in.request.strategy == Strategy::kFull) return Backup::kColdCopies;
  }
  if (!WhyRepositoryIsSkipped(in).empty()) return Backup::kColdCopies;
  const bool usable = JudgeRepository(in).Usable();
  // Of some indexes there can be no snapshot (P35): a restart does without.
  if (usable && (!restart || SearchOnlyIndices(in.world.cluster).empty())) return Backup::kSnapshot;
  if (restart) return Backup::kNone;
  // One that is there and does not work is mended first.
  const bool there = !in.spec.snapshot.repository.empty() && IsRegistered(in.world.repository);
  const bool copies = in.request.MayRelyOnVolumes() && !there;
  return copies ? Backup::kColdCopies : Backup::kSnapshot;
}

bool RunsSeveralVersions(const ClusterObservation& cluster) {
  return std::ranges::any_of(cluster.nodes, [&cluster](const NodeView& one) {
    return one.version != cluster.nodes[0].version;
  });
}

std::string WhyNoLinks(const CheckInput& in) {
  if (RunsSeveralVersions(in.world.cluster)) return "the nodes already run different versions";
  if (const auto remote = RemoteBackedIndexes(in.world.cluster); !remote.empty())
    return "index " + Join(remote) + " uses remote-backed storage";
  for (const Match& match : in.matches) {
    if (match.node == nullptr) return match.Name() + " is not in the cluster";
    if (DataPaths(*match.node).size() > 1) return match.Name() + " has several data paths";
    if (match.service == nullptr || !match.service->backup)
      return "the agent cannot read the data of " + match.Name();
    if (!match.service->backup->links)
      return "the data of " + match.Name() + " allows no hard links";
    if (!match.service->return_obstacle.empty())
      return match.Name() + ": " + match.service->return_obstacle;
  }
  return "";
}

void PlanLinks(const CheckInput& in, Plan* plan) {
  const bool has_own = plan->members.size() == 1 && !plan->members.front().cold_copy.empty();
  if (!plan->ChangesVersion() || plan->StopsAll() || plan->OfService() || plan->request.adopt ||
      has_own)
    return;
  std::string why = WhyNoLinks(in);
  if (why.empty() && !plan->snapshot.empty() && IsOnLocalHost(plan->spec))
    why = "nothing watches their disk between two commands";
  plan->links = why.empty();
  if (plan->links || plan->mixed_versions) return;
  plan->no_links =
      "no volume backups, because " + why +
      (plan->snapshot.empty() ? "" : ", so search is down until a rollback has restored all data");
}

std::string WhyNoSnapshot(const std::vector<CheckResult>& checks) {
  const auto found = std::find_if(checks.begin(), checks.end(),
                                  [](const CheckResult& check) { return check.id == "P17"; });
  return found == checks.end() ? "no snapshot is taken" : found->evidence;
}

std::string Name(Backup backup) {
  switch (backup) {
    case Backup::kSnapshot:
      return "snapshot";
    case Backup::kColdCopies:
      return "volume backups";
    case Backup::kElsewhere:
      return "elsewhere";
    case Backup::kNone:
      return "none";
  }
  return "unknown";
}

std::string DescribeBackup(const Plan& plan) {
  if (plan.undo || plan.OfService()) return "";
  const bool older = plan.backup == Backup::kElsewhere && plan.hops.size() > 1;
  return Describe(plan) + (older ? ". All hops rely on this backup: restoring it returns to the "
                                   "state before the first hop"
                                 : "");
}

std::string OwnBackupOf(const Plan& plan) {
  if (plan.backup != Backup::kElsewhere || !plan.request.own_backup) return "";
  return "'" + plan.request.own_backup->name + "' of " + plan.request.own_backup->by;
}

Status CheckOwnBackup(const PlanRequest& request) {
  if (!request.own_backup) return OkStatus();
  if (request.own_backup->name.empty()) {
    return InvalidArgument("--own-backup requires the name of the backup");
  }
  if (request.own_backup->reason.empty()) {
    return InvalidArgument("relying on the backup '" + request.own_backup->name +
                           "' requires a reason: add --reason TEXT");
  }
  if (!request.adopt) return OkStatus();
  return InvalidArgument("an adopted upgrade already has a snapshot: omit --own-backup");
}

std::vector<std::string> RemoteBackedIndexes(const ClusterObservation& cluster) {
  std::vector<std::string> names;
  for (const IndexView& index : cluster.indices) {
    if (IsTrue(index.settings, "index.remote_store.enabled")) names.push_back(index.name);
  }
  return names;
}

}  // namespace drover::rollout
