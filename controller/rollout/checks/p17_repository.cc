#include <string>

#include "controller/model/local_host.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/repository_state.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/planning/snapshots/own_repository.h"

namespace drover::rollout {
namespace {

// The ways on without a repository, where the operator wants none.
std::string OtherBackups(const CheckInput& in) {
  if (in.request.adopt) return "";
  const std::string own = "--own-backup NAME --reason TEXT relies on an external backup";
  if (in.request.strategy == Strategy::kFull) {
    return ". Alternatively, set snapshot.use: optional in the cluster file to rely on the "
           "volume backups; " +
           own;
  }
  return ". To upgrade without a snapshot, --strategy full backs up every volume while all nodes "
         "are stopped; " +
         own;
}

// Discovery has picked one of them by its name.
std::string OtherRepositories(const CheckInput& in) {
  if (!in.spec.snapshot.is_optional || JudgeRepository(in).Usable()) return "";
  std::vector<std::string> names;
  for (const RepositoryView& one : in.world.contents.repositories) {
    if (one.name != in.spec.snapshot.repository) names.push_back(one.name);
  }
  if (names.empty()) return "";
  return ". The cluster also has " + Join(names) +
         "; to use another repository, set snapshot.repository in " +
         (IsOnLocalHost(in.spec) ? "a cluster file, and add --cluster-file FILE"
                                 : "the cluster file");
}

Finding JudgeOwnBackup(const CheckInput& in) {
  const rollout::OwnBackup& own = *in.request.own_backup;
  const std::string text =
      "no snapshot is taken: " + own.by + " relies on the external backup '" + own.name + "'";
  // A full-cluster restart also backs up the volumes.
  if (in.request.kind == Kind::kRestart || in.request.strategy == Strategy::kFull)
    return Pass(text);
  return Warn(text,
              "make sure that the backup is complete and recent: once every node is upgraded, "
              "restoring it is the only way to roll back");
}

// The repository works. A rollback, and a repository for the upgrade alone, have to register it
// from the settings that the cluster shows.
Finding JudgeStoredSettings(const CheckInput& in, Finding usable) {
  const Status probed = in.world.restore_validation.value_or(OkStatus());
  if (probed.ok()) return usable;
  if (probed.code() != StatusCode::kFailedPrecondition) {
    usable.evidence += "; not tried whether a new cluster could register it: " + Message(probed);
    return usable;
  }
  const std::string problem = "repository " + in.spec.snapshot.repository +
                              " works, but not with the settings that the cluster shows (" +
                              Message(probed) + "), so ";
  if (UsesOwnRepository(in.request, in.spec, in.world)) {
    return Block(problem + "no repository can be created for this upgrade", kMoveKeysToKeystore);
  }
  return Warn(problem + "a rollback from the snapshot (tier 3) could not register it",
              kMoveKeysToKeystore);
}

Finding RunP17(const CheckInput& in) {
  const bool restart = in.request.kind == Kind::kRestart;
  if (in.world.cluster.snapshot_running) {
    return Block(
        "a snapshot is running (GET _snapshot/_status): it would miss the shards of a node that "
        "stops",
        std::string("wait until it finishes") +
            (restart ? "; if it is stuck: --waive P17 --reason TEXT" : ""));
  }
  if (in.stop != nullptr) return Pass("no snapshot is running");  // the backup was made before
  if (const std::vector<std::string> remote = RemoteBackedIndexes(in.world.cluster);
      !remote.empty() && in.request.strategy == Strategy::kFull &&
      (!restart || in.request.backup_only)) {
    return Block("index " + Join(remote) +
                     " uses remote-backed storage, which a volume backup cannot restore",
                 restart ? "use snapshots: drover snapshot setup " + in.spec.name
                         : "use a snapshot repository and --strategy rolling",
                 "the node would load the present data from that storage");
  }
  if (in.request.backup_only) return Pass("no snapshot is taken");
  if (in.request.own_backup) return JudgeOwnBackup(in);
  if (const std::string why = WhyNoLinks(in); !why.empty() && !restart &&
                                              in.request.strategy == Strategy::kRolling &&
                                              ChooseBackup(in) == Backup::kColdCopies) {
    // The coordinator has looked for those.
    if (RunsSeveralVersions(in.world.cluster))
      return Pass("it relies on the volume backups of the upgrade that it finishes");
    return Block(
        "there is no snapshot repository, and the volumes of the running nodes cannot be backed "
        "up: " +
            why,
        "set one up: drover snapshot setup " + in.spec.name + OtherBackups(in));
  }
  if (const std::string why = WhyRepositoryIsSkipped(in); !why.empty()) {
    return Warn("repository " + in.spec.snapshot.repository + " is not used: " + why,
                "the volume backup is enough to roll back" + OtherRepositories(in));
  }
  RepositoryState state = JudgeRepository(in);
  const bool taken = ChooseBackup(in) == Backup::kSnapshot;
  if (state.Usable() && taken) return JudgeStoredSettings(in, state.finding);
  if (state.Usable()) {
    if (const auto red = RedIndexes(in.world.cluster); !red.empty()) {
      return Pass("no snapshot is taken: index " + Join(red) +
                  " is red and cannot be included in one");
    }
    return Pass("no snapshot is taken: index " + Join(SearchOnlyIndices(in.world.cluster)) +
                " is search-only and cannot be included in one");
  }
  if (!taken) {
    const bool comes = restart && state.in_the_files;
    if (restart && !comes && !in.request.backup_only && !in.spec.snapshot.repository.empty())
      return Warn("no snapshot is taken: " + state.finding.evidence, state.finding.remedy);
    return Pass("no snapshot is taken: " + state.finding.evidence +
                (comes ? "; this restart applies the change" : ""));
  }
  if (in.spec.snapshot.repository.empty() && !in.request.adopt) {
    if (RunsSeveralVersions(in.world.cluster)) {
      return Block(state.finding.evidence,
                   "decide on a backup, since only a rolling upgrade can finish one that has "
                   "begun: drover snapshot setup " +
                       in.spec.name + ", or add --own-backup NAME --reason TEXT");
    }
    return Block(
        state.finding.evidence,
        "an upgrade needs a backup. Choose one:\n"
        "1. A short stop of the whole cluster, with a backup of every volume: add --strategy full\n"
        "2. A rolling upgrade, with a backup of every volume on its own disk: add --strategy "
        "rolling\n"
        "3. A rolling upgrade with a snapshot, once all hosts share storage such as NFS or S3: "
        "drover snapshot "
        "setup " +
            in.spec.name +
            "\n"
            "If you have a backup elsewhere, add --own-backup NAME --reason TEXT");
  }
  state.finding.remedy += OtherRepositories(in) + OtherBackups(in);
  return state.finding;
}

}  // namespace

Check P17() {
  return {.id = "P17",
          .title = "Backup and snapshot repository",
          .asks =
              "GET _snapshot/NAME, POST _snapshot/NAME/_verify, GET _snapshot/_status; path.repo "
              "and mounts in each container and its Compose file",
          .not_waivable =
              "an upgrade needs a backup: a snapshot, volume backups (--strategy) or "
              "an external backup (--own-backup)",
          .repeat = Repeat::kEachStop,
          .run = &RunP17};
}

}  // namespace drover::rollout
