#include "controller/cli/commands/keep_backups.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr Millis kBackupRemovalTimeout{600'000};

struct EndedRollout {
  std::string id;
  std::string cluster_uuid;  // empty for a repair of nodes that were all down
  bool upgraded = false;     // it changed the version, and has not been rolled back
};

// Newest first, by the controller's order and not by the hosts' clocks. None while one is open.
grpc::Status ListEndedRollouts(Session& session, const std::string& cluster,
                               std::vector<EndedRollout>& ended) {
  v1::ListRolloutsRequest request;
  request.set_cluster(cluster);
  std::map<std::string, bool> undone;  // by upgrade; its newest rollback or revert decides
  while (true) {
    v1::ListRolloutsResponse page;
    grpc::Status status = session.Call(session.connection().rollouts(),
                                       &v1::RolloutService::Stub::ListRollouts, request, page);
    for (const v1::Rollout& rollout : page.rollouts()) {
      if (!rollout.has_ended_at()) {
        ended.clear();  // it may need any of them
        return status;
      }
      if (rollout.state() == v1::ROLLOUT_STATE_ROLLED_BACK)
        undone.emplace(rollout.undoes(), rollout.reverts().empty());
      const bool only_repaired = rollout.repair() && rollout.from_version() == rollout.to_version();
      ended.push_back({rollout.id(), rollout.cluster_uuid(),
                       rollout.kind() == v1::ROLLOUT_KIND_UPGRADE &&
                           rollout.state() == v1::ROLLOUT_STATE_SUCCEEDED && !only_repaired &&
                           !undone[rollout.id()]});
    }
    if (!status.ok() || page.next_page_token().empty()) return status;
    request.set_page_token(page.next_page_token());
  }
}

// Those before the newest `keep` successful upgrades of the same data. After a volume was removed,
// the earlier cluster's backups may be all that is left of it.
std::set<std::string> ExpiredRollouts(const std::vector<EndedRollout>& ended, uint32_t keep) {
  std::set<std::string> expired;
  std::map<std::string, uint32_t> upgrades;  // by cluster UUID
  std::string uuid;
  for (const EndedRollout& rollout : ended) {
    if (!rollout.cluster_uuid.empty()) uuid = rollout.cluster_uuid;
    if (upgrades[uuid] >= keep) expired.insert(rollout.id);
    if (rollout.upgraded) ++upgrades[uuid];
  }
  return expired;
}

bool IsListedBackup(const v1::Leftover& one) {
  return one.kind() == v1::LEFTOVER_KIND_SNAPSHOT || one.kind() == v1::LEFTOVER_KIND_COLD_COPY;
}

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
  std::vector<EndedRollout> ended;
  grpc::Status status = ListEndedRollouts(session, cluster, ended);
  v1::ListLeftoversResponse listed;
  if (status.ok() && !ExpiredRollouts(ended, keep).empty()) {
    v1::ListLeftoversRequest request;
    request.set_cluster(cluster);
    status = session.Call(session.connection().fleet(), &v1::FleetService::Stub::ListLeftovers,
                          request, listed, kObserveTimeout);
  }
  if (!status.ok()) fail(status.error_message());
  for (const auto& unseen : listed.unseen()) fail(unseen.what() + ": " + unseen.reason());
  // An upgrade without a backup must not push out one that has a backup.
  std::erase_if(ended, [&listed](const EndedRollout& rollout) {
    return std::ranges::none_of(listed.leftovers(), [&rollout](const v1::Leftover& one) {
      return IsListedBackup(one) && one.rollout() == rollout.id;
    });
  });
  const std::set<std::string> expired = ExpiredRollouts(ended, keep);
  for (const v1::Leftover& one : listed.leftovers()) {
    const bool is_snapshot = one.kind() == v1::LEFTOVER_KIND_SNAPSHOT;
    if (!IsListedBackup(one) || !expired.contains(one.rollout())) continue;
    if (const grpc::Status removed = RemoveBackup(session, one); !removed.ok()) {
      fail(removed.error_message());
    } else {
      session.Say(Sanitize(is_snapshot ? "removed snapshot " + one.name() + " of " + cluster
                                       : "removed volume backup " + one.name() + " of " +
                                             one.service() + " on " + one.host()));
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
