#include "controller/driver/releases/rejections.h"

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "common/base/version_range.h"
#include "controller/driver/find_rollout.h"

namespace drover::driver {

rollout::Rejections RejectedIn(const rollout::UpgradeHistory& history) {
  rollout::Rejections rejected;
  for (const auto& [release, upgrade] : history.RejectedReleases()) {
    const std::string id = upgrade->id.str();
    const auto from = rollout::ParseVersion(upgrade->plan->from_version);
    const auto to = rollout::ParseVersion(upgrade->plan->Target());
    const bool is_patch = from && to && from->major == to->major && from->minor == to->minor &&
                          !upgrade->plan->OfService();
    rejected[release] = {.what = history.UndoneBy(id) == nullptr ? "failed" : "was rolled back",
                         .rollout = id,
                         .is_paused = rollout::IsPausedAfterReturn(*upgrade),
                         .patch = is_patch ? upgrade->plan->Target() : ""};
  }
  return rejected;
}

StatusOr<rollout::Rejections> FindRejected(store::RolloutStore& store, const std::string& cluster) {
  using enum rollout::Phase;
  // Of each outcome, so that months of refused nights do not push a rollback out.
  constexpr size_t kRolloutsSearched = 100;
  std::map<int64_t, std::string, std::greater<>> ids;
  const auto add = [&](const store::EntryQuery& query) -> Status {
    DROVER_ASSIGN_OR_RETURN(const auto entries, store.FindEntries(query));
    for (const store::Entry& entry : entries) ids.emplace(entry.number, entry.id);
    return OkStatus();
  };
  DROVER_RETURN_IF_ERROR(add({.open = true, .cluster = cluster}));
  for (const rollout::Phase phase : {kRolledBack, kAborted, kFailed, kSucceeded}) {
    if (phase == kSucceeded && ids.empty()) break;
    DROVER_RETURN_IF_ERROR(
        add({.cluster = cluster, .ended_as = {phase}, .limit = kRolloutsSearched}));
  }
  std::vector<rollout::Rollout> newest;
  for (const auto& [number, id] : ids) {
    StatusOr<rollout::Rollout> one = store.LoadRollout(RolloutId(id));
    if (one.status().code() == StatusCode::kNotFound) continue;  // it has just expired
    DROVER_RETURN_IF_ERROR(one.status());
    newest.push_back(*std::move(one));
  }
  // Nightly backups succeed too, and would push the upgrades out.
  if (ids.size() > kRolloutsSearched &&
      std::ranges::any_of(newest, [](const auto& one) { return one.plan->request.backup_only; })) {
    DROVER_ASSIGN_OR_RETURN(const auto whole, LoadHistory(store, cluster));
    return RejectedIn(whole);
  }
  return RejectedIn(rollout::UpgradeHistory(std::move(newest)));
}

bool MayEndReturnedRollout(Coordinator& coordinator, const rollout::PlanRequest& request,
                           const std::string& cluster) {
  if (!request.unattended || !IsVersionRange(request.to_version)) return false;
  const auto newest = coordinator.List(cluster, 1);
  return newest.ok() && !newest->empty() && rollout::IsPausedAfterReturn(newest->front());
}

Status ShareRejections(store::RolloutStore& store, const std::string& cluster,
                       rollout::PlanRequest* request) {
  if (!IsVersionRange(request->to_version)) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const auto rejected, FindRejected(store, cluster));
  for (const auto& [release, rejection] : rejected)
    request->rejected_elsewhere.emplace(release.ToString(), cluster);
  return OkStatus();
}

}  // namespace drover::driver
