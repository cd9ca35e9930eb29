#include "controller/rollout/route/advice.h"

#include <algorithm>

#include "controller/rollout/control.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {

LastWork FindLastWork(const UpgradeHistory& history) {
  using enum Progress;
  if (history.rollouts().empty()) return {};
  const Rollout& newest = history.rollouts().front();
  const Plan& plan = *newest.plan;
  if (newest.phase == Phase::kPaused) return {kPaused, &newest};
  if (newest.phase == Phase::kRestoring)
    return {CanAsk(newest, Request::kHandOver).ok() ? kRunning : kStartingNodes, &newest};
  const auto is_changing = [](const MemberState& node) {
    return node.node.stopped() || node.step == MemberStep::kFailed ||
           (node.step >= MemberStep::kStop && node.step <= MemberStep::kJoined);
  };
  if (newest.phase == Phase::kRolling && !plan.StopsAll() && !plan.request.repair &&
      !plan.request.drain && std::ranges::none_of(newest.members, is_changing))
    return {kBetweenStops, &newest};
  if (!HasEnded(newest.phase))
    return {plan.HasDowntime() && newest.phase != Phase::kFinishing ? kStartingNodes : kRunning,
            &newest};
  if (const auto restore = history.FindUnfinishedRestore(); restore && plan.undo)
    return {kPaused, history.Find(restore->rollback)};
  if (HasStoppedShort(newest)) return {plan.ChangesVersion() ? kStoppedUpgrade : kStopped, &newest};
  // A repair of some nodes may have left an upgrade unfinished.
  const Rollout* upgrade = history.LastUpgrade();
  if (upgrade == nullptr || history.UndoneBy(upgrade->id.str()) != nullptr) return {};
  if (HasStoppedShort(*upgrade) && !plan.others.empty()) return {kStoppedUpgrade, upgrade};
  return upgrade == &newest ? LastWork{kUpgraded, upgrade} : LastWork();
}

ClusterCondition ReportedCondition(const ClusterSpec& spec, const std::vector<HostView>& hosts,
                                   Time now) {
  ClusterCondition condition;
  for (const MemberSpec& member : spec.members) {
    const auto host = std::ranges::find(hosts, member.host, &HostView::name);
    if (host != hosts.end() && (host->connected || (host->known && now < host->awaited_until)))
      continue;
    return {.lost_host = member.host, .is_enrolled = host != hosts.end() && host->known};
  }
  ContainerReports reports;
  for (const HostView& host : hosts) AddReports(spec, host, &reports);
  for (const auto& [place, container] : reports) {
    const health::NodeHealth health = HealthOf(container, now);
    condition.has_node_down = condition.has_node_down || health.needs_start;
    condition.has_crashed = condition.has_crashed || (container && container->restart_count > 0 &&
                                                      health::IsFaultOfContainer(health.cause));
  }
  return condition;
}

Advised ChooseAdvice(Progress progress, const ClusterCondition& condition) {
  using enum Progress;
  if (condition.is_cut_off) return Advised::kAccess;
  if (!condition.lost_host.empty()) return Advised::kHost;
  if ((progress == kBetweenStops || (progress == kRunning && condition.is_search_down)) &&
      condition.has_node_down)
    return Advised::kRepair;
  if (progress == kRunning || progress == kBetweenStops || progress == kStartingNodes)
    return Advised::kLastWork;
  if (condition.has_node_starting && !condition.has_node_down) return Advised::kWait;
  const bool is_upgraded = progress == kUpgraded || progress == kStoppedUpgrade;
  if (progress == kPaused || (is_upgraded && condition.has_crashed)) return Advised::kLastWork;
  if (condition.has_node_down) return Advised::kRepair;
  if (progress == kStoppedUpgrade) return Advised::kLastWork;
  if (!condition.newest_of_mixed_versions.empty()) return Advised::kOneVersion;
  return progress == kStopped ? Advised::kLastWork : Advised::kNothing;
}

}  // namespace drover::rollout
