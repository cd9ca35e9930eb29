#include "controller/cli/older_history.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "controller/cli/render/format.h"

namespace drover::cli::older {
namespace {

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

// False if it ended before it changed anything.
bool HasEffect(const v1::Rollout& upgrade) {
  return !HasEnded(upgrade.state()) || upgrade.state() == v1::ROLLOUT_STATE_SUCCEEDED ||
         std::ranges::count(upgrade.actions(), v1::ACTION_KIND_ROLL_BACK, &v1::Action::kind) > 0;
}

}  // namespace

grpc::Status FindLastUpgrade(Session& session, const std::string& cluster, std::string& id) {
  v1::ListRolloutsRequest request;
  request.set_cluster(cluster);
  std::set<std::string> undone;
  do {
    v1::ListRolloutsResponse page;
    grpc::Status status = session.Call(session.connection().rollouts(),
                                       &v1::RolloutService::Stub::ListRollouts, request, page);
    if (!status.ok()) return status;
    for (const v1::Rollout& rollout : page.rollouts()) {
      undone.insert(rollout.undoes());
      if (rollout.kind() != v1::ROLLOUT_KIND_UPGRADE) continue;
      // The controller says so if it was rolled back already. An earlier one is not meant.
      if (!undone.contains(rollout.id()) && !HasEffect(rollout)) continue;
      id = rollout.id();
      return status;
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return {grpc::StatusCode::FAILED_PRECONDITION,
          "Drover has not upgraded " + cluster + ", so there is nothing to roll back"};
}

grpc::Status ListExpiredBackups(Session& session, const v1::ListExpiredBackupsRequest& request,
                                v1::ListExpiredBackupsResponse& response) {
  std::vector<EndedRollout> ended;
  grpc::Status status = ListEndedRollouts(session, request.cluster(), ended);
  if (!status.ok() || ExpiredRollouts(ended, request.keep()).empty()) return status;
  v1::ListLeftoversRequest listing;
  listing.set_cluster(request.cluster());
  v1::ListLeftoversResponse listed;
  status = session.Call(session.connection().fleet(), &v1::FleetService::Stub::ListLeftovers,
                        listing, listed, kObserveTimeout);
  *response.mutable_unseen() = listed.unseen();
  // An upgrade without a backup must not push out one that has a backup.
  std::erase_if(ended, [&listed](const EndedRollout& rollout) {
    return std::ranges::none_of(listed.leftovers(), [&rollout](const v1::Leftover& one) {
      return IsListedBackup(one) && one.rollout() == rollout.id;
    });
  });
  const std::set<std::string> expired = ExpiredRollouts(ended, request.keep());
  for (const v1::Leftover& one : listed.leftovers()) {
    if (IsListedBackup(one) && expired.contains(one.rollout()))
      *response.add_expired()->mutable_backup() = one;
  }
  return status;
}

}  // namespace drover::cli::older
