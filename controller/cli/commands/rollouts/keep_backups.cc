#include "controller/cli/commands/rollouts/keep_backups.h"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>

#include "controller/cli/render/format.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr Millis kBackupRemovalTimeout{600'000};

grpc::Status RemoveBackup(Session& session, const v1::Leftover& backup) {
  if (backup.kind() == v1::LEFTOVER_KIND_SNAPSHOT) {
    v1::DeleteSnapshotsRequest request;
    request.set_cluster(backup.cluster());
    request.add_names(backup.name());
    v1::DeleteSnapshotsResponse response;
    return session.Call(session.connection().snapshots(),
                        &v1::SnapshotService::Stub::DeleteSnapshots, request, response,
                        kBackupRemovalTimeout);
  }
  v1::RemoveLeftoverRequest request;
  request.set_host(backup.host());
  request.set_project(backup.project());
  request.set_service(backup.service());
  request.set_name(backup.name());
  request.set_kind(backup.kind());
  v1::RemoveLeftoverResponse response;
  return session.Call(session.connection().fleet(), &v1::FleetService::Stub::RemoveLeftover,
                      request, response, kBackupRemovalTimeout);
}

std::string DescribeJudged(const v1::JudgedBackup& judged, const std::string& cluster) {
  const v1::Leftover& one = judged.backup();
  std::string text = "volume backup " + one.name() + " of " + one.service() + " on " + one.host();
  if (one.pulled()) text = "image " + one.path() + " of " + one.service() + " on " + one.host();
  if (one.kind() == v1::LEFTOVER_KIND_SNAPSHOT) text = "snapshot " + one.name() + " of " + cluster;
  return Sanitize(text + (judged.reason().empty() ? "" : ": " + judged.reason()));
}

class BackupRemoval {
 public:
  BackupRemoval(Session& session, const PlanArgs& args, const std::string& cluster)
      : session_(session), unattended_(args.unattended) {
    request_.set_cluster(cluster);
    request_.set_keep(args.keep_backups);
    request_.set_backup_only(args.backup_only);
    request_.set_below_watermark(args.unattended);
    if (const auto age = ParseDuration(args.max_backup_age))
      request_.mutable_max_age()->set_seconds(age->count() / 1000);
  }

  // False if an old backup may remain.
  bool Run() {
    v1::ListExpiredBackupsResponse listed;
    // Backups share files, so only the next listing shows how much space a removal has freed.
    for (bool again = true; again && complete_;) {
      const size_t before = tried_.size();
      listed = List();
      for (const v1::JudgedBackup& one : listed.expired()) {
        if (!one.backup().pulled()) Remove(one);
      }
      // A backup that could not be removed still needs its image.
      const bool backups_are_gone = complete_;
      for (const v1::JudgedBackup& one : listed.expired()) {
        if (one.backup().pulled() && backups_are_gone) Remove(one);
      }
      again = tried_.size() > before;
    }
    for (const v1::JudgedBackup& one : listed.kept()) {
      if (session_.options().verbose)
        session_.Say("kept " + DescribeJudged(one, request_.cluster()));
    }
    const size_t kept = std::ranges::count_if(
        listed.kept(), [](const auto& one) { return !one.backup().pulled(); });
    if (unattended_ && !session_.options().verbose && kept > 0)
      session_.Say("kept " + Count(kept, "backup") + "; --verbose says why");
    return complete_;
  }

 private:
  void Fail(const std::string& why) {
    session_.Say(
        "error: old backups of " + Sanitize(request_.cluster()) + " may remain: " + Sanitize(why),
        Tone::kBad);
    complete_ = false;
  }

  v1::ListExpiredBackupsResponse List() {
    v1::ListExpiredBackupsResponse listed;
    const grpc::Status status =
        session_.Call(session_.connection().fleet(), &v1::FleetService::Stub::ListExpiredBackups,
                      request_, listed, kObserveTimeout);
    if (!status.ok()) Fail(status.error_message());
    for (const auto& unseen : listed.unseen()) Fail(unseen.what() + ": " + unseen.reason());
    return listed;
  }

  void Remove(const v1::JudgedBackup& expired) {
    const v1::Leftover& one = expired.backup();
    if (!tried_.emplace(one.kind(), one.host(), one.project(), one.service(), one.name()).second)
      return;
    const grpc::Status removed = RemoveBackup(session_, one);
    if (!removed.ok() && one.pulled() && !unattended_) {
      // A host that has only snapshots has never needed RemoveLeftover in its policy.
      session_.Say(
          Sanitize("warning: image " + one.path() + " remains: " + removed.error_message()),
          Tone::kWarn);
    } else if (!removed.ok()) {
      Fail(removed.error_message());
    } else if (one.missing()) {
      session_.Say(Sanitize("removed only the record of " + one.name() +
                            ": no files were found in " + one.path() + " on " + one.host()),
                   Tone::kWarn);
    } else {
      session_.Say("removed " + DescribeJudged(expired, request_.cluster()));
    }
  }

  Session& session_;
  const bool unattended_;
  v1::ListExpiredBackupsRequest request_;
  std::set<std::tuple<int, std::string, std::string, std::string, std::string>> tried_;
  bool complete_ = true;
};

}  // namespace

Exit KeepNewestBackups(Session& session, const PlanArgs& args, Exit upgraded) {
  // The plan was declined, or refused before the question.
  const bool unconfirmed =
      !args.yes && !args.unattended &&
      (upgraded == Exit::kError || (upgraded == Exit::kRefused && args.choice.empty()));
  if ((args.keep_backups == 0 && args.max_backup_age.empty()) || unconfirmed ||
      upgraded == Exit::kWatchEnded || !CheckCommand(args).ok())
    return upgraded;
  v1::ListClustersResponse selected;
  if (args.choice.empty()) {
    selected.add_clusters()->set_name(args.cluster);
  } else {
    v1::ListClustersRequest request;
    request.set_selector(args.choice.selector);
    request.set_files_only(true);
    const grpc::Status status =
        session.Call(session.connection().clusters(), &v1::ClusterService::Stub::ListClusters,
                     request, selected);
    if (!status.ok()) return upgraded == Exit::kOk ? session.Fail(status) : upgraded;
  }
  bool complete = true;
  for (const v1::Cluster& cluster : selected.clusters()) {
    complete = BackupRemoval(session, args, cluster.name()).Run() && complete;
  }
  return complete || upgraded != Exit::kOk ? upgraded : Exit::kError;
}

}  // namespace drover::cli
