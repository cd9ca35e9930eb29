// Requests from a campaign to its rollouts. Each follows from the rollout's current state, and only
// one per rollout is in flight, so that requests can be lost but cannot overtake each other.
#include <utility>

#include "controller/campaign/engine.h"

namespace drover::campaign {
namespace {

AskRollout RequestTo(const Campaign& c, const ClusterState& cluster, rollout::Request request) {
  const std::string campaign = "campaign " + c.id;
  const std::string& by = cluster.skipped ? cluster.asked_by : c.asked_by;
  AskRollout ask{cluster.plan, {request, by.empty() ? campaign : by, campaign}};
  ask.asked.campaign = c.id;
  return ask;
}

void Send(Engine& e, ClusterState& cluster, AskRollout ask) {
  cluster.pending = true;
  e.Do(std::move(ask));
}

// A rollout that has stopped a node normally finishes, to avoid leaving mixed versions.
bool MustPause(const Campaign& campaign, const ClusterState& cluster) {
  if (cluster.skipped) return true;
  return IsClosed(campaign.phase) && (!cluster.touched || campaign.hold_all);
}

}  // namespace

bool IsLeaving(const Campaign& campaign, const ClusterState& cluster) {
  return campaign.phase == Phase::kAborting || cluster.skipped;
}

void Steer(Engine& e, ClusterState& cluster, const RolloutView& view) {
  using enum rollout::Request;
  if (cluster.pending) return;
  const Campaign& c = e.c();
  const bool rolls = !cluster.open && IsActive(cluster.standing);
  const bool pause = rolls && MustPause(c, cluster);
  const bool leave_paused = pause && IsLeaving(c, cluster);
  cluster.held = view.held || (cluster.held && view.anonymous_pause && !leave_paused);
  if (view.ending) return;
  if (leave_paused && !cluster.touched) return Send(e, cluster, RequestTo(c, cluster, kAbort));
  if (leave_paused && !view.operator_pause) {
    // This pause outlasts the campaign, so an operator must be able to release it.
    AskRollout ask = RequestTo(c, cluster, kPause);
    ask.asked.campaign.clear();
    return Send(e, cluster, std::move(ask));
  }
  const bool hold = pause && !leave_paused;
  // Releasing a hold would also release an anonymous pause, which here is an operator's.
  if (hold && !cluster.held && !view.anonymous_pause) {
    cluster.held = true;
    Send(e, cluster, RequestTo(c, cluster, kPause));
  } else if (!hold && cluster.held) {
    AskRollout ask = RequestTo(c, cluster, kResume);
    if (rolls && !cluster.touched) ask.partners = PartnersOf(c, cluster);
    Send(e, cluster, std::move(ask));
  }
}

void RetryRollout(Engine& e, ClusterState& cluster) {
  AskRollout ask = RequestTo(e.c(), cluster, rollout::Request::kResume);
  ask.asked.only_failure = true;
  if (!cluster.asked_by.empty()) ask.asked.by = cluster.asked_by;
  if (!cluster.touched) ask.partners = PartnersOf(e.c(), cluster);
  Send(e, cluster, std::move(ask));
}

void ReadRollouts(Engine& e) {
  for (const ClusterState& cluster : e.c().clusters) {
    if (cluster.standing == Standing::kRolling) e.Do(ReadRollout{cluster.plan});
  }
}

}  // namespace drover::campaign
