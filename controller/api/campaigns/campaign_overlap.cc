#include "controller/api/campaigns/campaign_overlap.h"

#include <algorithm>

#include "common/base/version_range.h"
#include "controller/driver/find_rollout.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::api {
namespace {

bool HasCluster(const campaign::Campaign& campaign, const std::string& name) {
  return std::ranges::count(campaign.clusters, name, &campaign::ClusterState::name) > 0;
}

bool IsRepetition(const campaign::Campaign& a, const campaign::Campaign& b) {
  const auto shared =
      std::ranges::count_if(a.clusters, [&b](const auto& one) { return HasCluster(b, one.name); });
  const bool same_clusters = shared == std::ssize(a.clusters) && shared == std::ssize(b.clusters);
  return shared > 0 && (same_clusters || a.selector == b.selector) && !a.OfOne() && !b.OfOne() &&
         a.wanted.kind == b.wanted.kind && a.wanted.to_version == b.wanted.to_version &&
         a.wanted.image == b.wanted.image && a.wanted.from_files == b.wanted.from_files &&
         a.wanted.drain == b.wanted.drain;
}

bool CanTryNewerRelease(const jobs::Parts& parts, rollout::PlanRequest request,
                        const campaign::ClusterState& cluster) {
  const auto history = driver::LoadHistory(*parts.rollouts, cluster.name, cluster.plan);
  const rollout::Rollout* tried = history.ok() ? history->Find(cluster.plan) : nullptr;
  if (tried == nullptr) return false;
  const bool is_back = rollout::IsPausedAfterReturn(*tried) ||
                       history->UndoneBy(cluster.plan) != nullptr ||
                       (HasEnded(tried->phase) && !rollout::NewImageRan(*tried));
  if (!is_back) return false;
  request.cluster = cluster.name;
  const StatusOr<rollout::Plan> next = parts.coordinator->Draft(request);
  return next.ok() && !next->members.empty() &&
         rollout::ReleaseOf(*next) > rollout::ReleaseOf(*tried->plan);
}

}  // namespace

Status CheckOverlap(const campaign::Campaign& draft, const campaign::Campaign& other,
                    std::vector<std::string>* warnings) {
  const bool repeats = IsRepetition(draft, other);
  const bool is_paused = other.phase == campaign::Phase::kPaused;
  if (repeats && (is_paused || other.phase == campaign::Phase::kStopped)) {
    return FailedPrecondition("campaign " + other.id + " makes the same change, and is " +
                              (is_paused ? "paused" : "stopped (" + other.reason + ")") +
                              "; resume or abort it first. To see it: drover rollout show " +
                              other.id);
  }
  const auto shared = std::ranges::find_if(other.clusters, [&draft](const auto& one) {
    return !HasEnded(one.standing) && HasCluster(draft, one.name);
  });
  if (shared == other.clusters.end()) return OkStatus();
  const std::string text = "campaign " + other.id + " has not finished with " + shared->name;
  if (repeats && !IsClosed(other.phase)) {
    return FailedPrecondition(text +
                              " and makes the same change; follow it with drover rollout watch " +
                              other.id + ", or abort it first");
  }
  warnings->push_back(text + "; its soaks and approvals do not apply to this campaign");
  return OkStatus();
}

bool Supersedes(const jobs::Parts& parts, const campaign::Campaign& draft,
                const campaign::Campaign& other) {
  if (!draft.wanted.unattended || !IsVersionRange(draft.wanted.to_version) ||
      other.phase != campaign::Phase::kStopped || other.hold_all || !IsRepetition(draft, other))
    return false;
  bool has_failure = false;
  for (const campaign::ClusterState& cluster : other.clusters) {
    if (IsActive(cluster.standing) && cluster.touched) return false;
    const bool has_failed = cluster.standing == campaign::Standing::kFailed;
    const bool was_refused =
        cluster.standing == campaign::Standing::kBlocked && !cluster.plan.empty();
    if (!has_failed && !was_refused) continue;
    const bool has_newer = CanTryNewerRelease(parts, draft.wanted, cluster);
    if (has_failed && !has_newer) return false;
    has_failure |= has_newer;
  }
  return has_failure;
}

}  // namespace drover::api
