#include "controller/driver/drains.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "controller/driver/open_times.h"
#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/planning/same_members.h"
#include "controller/rollout/planning/windows.h"

namespace drover::driver {
namespace {

// The snapshot that the campaign took when it drained another host of the cluster.
StatusOr<std::string> SnapshotOfCampaign(Coordinator& coordinator, const std::string& cluster,
                                         const std::string& campaign) {
  if (campaign.empty()) return std::string();
  DROVER_ASSIGN_OR_RETURN(const auto newest, coordinator.List(cluster, 1));
  const rollout::DrainRequest* drain = newest.empty() ? nullptr : DrainOf(newest.front());
  if (drain == nullptr || drain->campaign != campaign) return std::string();
  const rollout::Rollout& last = newest.front();
  return last.snapshot_done && !last.SnapshotName().empty() ? last.SnapshotName()
                                                            : drain->earlier_snapshot;
}

rollout::OpenTimes Overlap(const rollout::OpenTimes& a, const rollout::OpenTimes& b) {
  rollout::OpenTimes both{{}, a.error.empty() ? b.error : a.error};
  for (const rollout::OpenTime& one : a.times) {
    for (const rollout::OpenTime& other : b.times) {
      const rollout::OpenTime& opens_last = one.from < other.from ? other : one;
      const rollout::OpenTime& closes_first = one.until < other.until ? one : other;
      if (opens_last.from >= closes_first.until) continue;
      both.times.push_back(
          {opens_last.from, closes_first.until, opens_last.opens, closes_first.closes});
    }
  }
  return both;
}

}  // namespace

std::vector<rollout::ClusterSpec> ClustersOn(const std::string& host,
                                             const std::vector<rollout::ClusterSpec>& all) {
  std::vector<rollout::ClusterSpec> clusters;
  std::ranges::copy_if(all, std::back_inserter(clusters), [&host](const auto& spec) {
    return std::ranges::count(spec.members, host, &rollout::MemberSpec::host) > 0;
  });
  return clusters;
}

StatusOr<std::vector<rollout::Plan>> DraftDrain(Coordinator& coordinator,
                                                const std::vector<rollout::ClusterSpec>& clusters,
                                                const rollout::PlanRequest& wanted,
                                                const std::string& by) {
  std::vector<rollout::Plan> plans;
  std::vector<std::string> ids;
  for (const rollout::ClusterSpec& spec : clusters) {
    for (const rollout::Plan& other : plans) {
      const std::string node = rollout::MemberOfBoth(other.spec, spec);
      if (node.empty()) continue;
      return FailedPrecondition("the cluster files " + other.spec.name + " and " + spec.name +
                                " both list " + node + "; remove or correct one of them");
    }
    rollout::PlanRequest request = wanted;
    request.cluster = spec.name;
    rollout::DrainRequest drain = wanted.drain.value_or(rollout::DrainRequest());
    DROVER_ASSIGN_OR_RETURN(drain.earlier_snapshot,
                            SnapshotOfCampaign(coordinator, spec.name, drain.campaign));
    request.drain = std::move(drain);
    DROVER_ASSIGN_OR_RETURN(rollout::Plan plan, coordinator.Draft(request));
    plan.created_by = by;
    ids.push_back(plan.id.str());
    plans.push_back(std::move(plan));
  }
  for (rollout::Plan& plan : plans) {
    if (plan.request.drain) plan.request.drain->rollouts = ids;
  }
  return plans;
}

std::optional<rollout::OpenTimes> CommonOpenTimes(const std::vector<rollout::ClusterSpec>& clusters,
                                                  const rollout::PlanRequest& request, Time now) {
  std::optional<rollout::OpenTimes> common;
  for (const rollout::ClusterSpec& spec : clusters) {
    if (spec.windows.empty() || request.Waives(rollout::kWindowCheck)) continue;
    const rollout::OpenTimes open = OpenTimesOf(spec.windows, now);
    common = common ? Overlap(*common, open) : open;
  }
  return common;
}

void DrainList::Update(const rollout::Rollout& rollout) {
  if (DrainOf(rollout) == nullptr) return;
  const std::lock_guard lock(mutex_);
  if (HasEnded(rollout.phase)) {
    open_.erase(rollout.id);
  } else {
    open_.insert_or_assign(rollout.id, rollout);
  }
}

std::vector<rollout::Rollout> DrainList::All() const {
  const std::lock_guard lock(mutex_);
  std::vector<rollout::Rollout> all;
  all.reserve(open_.size());
  for (const auto& [id, rollout] : open_) all.push_back(rollout);
  return all;
}

}  // namespace drover::driver
