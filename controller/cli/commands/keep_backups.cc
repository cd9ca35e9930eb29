#include "controller/cli/commands/keep_backups.h"

#include <string>

#include "controller/cli/older_history.h"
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

// False if an old backup may remain.
bool RemoveExpiredBackups(Session& session, const std::string& cluster, uint32_t keep) {
  bool complete = true;
  const auto fail = [&](const std::string& why) {
    session.Say("error: old backups of " + Sanitize(cluster) + " may remain: " + Sanitize(why),
                Tone::kBad);
    complete = false;
  };
  v1::ListExpiredBackupsRequest request;
  request.set_cluster(cluster);
  request.set_keep(keep);
  v1::ListExpiredBackupsResponse listed;
  grpc::Status status =
      session.Call(session.connection().fleet(), &v1::FleetService::Stub::ListExpiredBackups,
                   request, listed, kObserveTimeout);
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    status = older::ListExpiredBackups(session, request, listed);
  if (!status.ok()) fail(status.error_message());
  for (const auto& unseen : listed.unseen()) fail(unseen.what() + ": " + unseen.reason());
  for (const v1::JudgedBackup& expired : listed.expired()) {
    const v1::Leftover& one = expired.backup();
    const bool is_snapshot = one.kind() == v1::LEFTOVER_KIND_SNAPSHOT;
    if (const grpc::Status removed = RemoveBackup(session, one); !removed.ok()) {
      fail(removed.error_message());
    } else if (one.missing()) {
      session.Say(Sanitize("removed only the record of " + one.name() +
                           ": no files were found in " + one.path() + " on " + one.host()),
                  Tone::kWarn);
    } else {
      session.Say(Sanitize(is_snapshot ? "removed snapshot " + one.name() + " of " + cluster
                                       : "removed volume backup " + one.name() + " of " +
                                             one.service() + " on " + one.host()) +
                  (expired.reason().empty() ? "" : ": " + Sanitize(expired.reason())));
    }
  }
  return complete;
}

}  // namespace

Exit KeepNewestBackups(Session& session, const PlanArgs& args, Exit upgraded) {
  // One cluster that a campaign cannot upgrade must not fill the disks of the others.
  const bool campaign_finished =
      !args.choice.empty() &&
      (upgraded == Exit::kRefused || upgraded == Exit::kFailed ||
       upgraded == Exit::kHostsUnreachable || upgraded == Exit::kPartlyUpgraded);
  if (args.keep_backups == 0 || (upgraded != Exit::kOk && !campaign_finished)) return upgraded;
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
    if (!status.ok()) return session.Fail(status);
  }
  bool complete = true;
  for (const v1::Cluster& cluster : selected.clusters()) {
    complete = RemoveExpiredBackups(session, cluster.name(), args.keep_backups) && complete;
  }
  return complete || upgraded != Exit::kOk ? upgraded : Exit::kError;
}

}  // namespace drover::cli
