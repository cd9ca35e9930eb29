// What planning and the rollouts bring back.
#include <algorithm>

#include "controller/campaign/engine.h"

namespace drover::campaign {
namespace {

using State = RolloutView::State;

// At one a minute.
constexpr int kMostSettling = 10;
// Plans whose cluster has changed by the time they start, in all.
constexpr int kMostAttempts = 30;

bool IsApproved(const Campaign& c, const ClusterState& cluster, const std::string& need) {
  return cluster.approved.contains(need) || (need == kDowntime && c.wanted.accept_downtime);
}

// Which clusters follow it nobody knows but they: any of a later wave may.
void WarnOfFollowers(Engine& e, const ClusterState& cluster) {
  const auto& all = e.c().clusters;
  const auto later = std::count_if(all.begin(), all.end(), [&cluster](const auto& one) {
    return one.wave > cluster.wave && !HasEnded(one.standing);
  });
  if (later == 0) return;
  e.Say("campaign.cluster",
        "others follow " + cluster.name +
            " (P22): one of a later wave runs an older version than " + cluster.name +
            " until its turn, and may not read what it gets",
        cluster.name);
}

void OnReady(Engine& e, ClusterState& cluster, const PlanView& plan) {
  cluster.hosts = plan.hosts;
  cluster.accepted = false;
  if (cluster.hops == 0) cluster.from = plan.from;
  cluster.needs.clear();
  std::string asks;
  for (const std::string& need : plan.needs) {
    if (IsApproved(e.c(), cluster, need)) continue;
    cluster.needs.insert(need);
    asks += (asks.empty() ? "" : "; ") + need;
  }
  if (!asks.empty()) return e.Put(cluster, Standing::kAsking, asks);
  cluster.opens_at = plan.opens_at;
  if (plan.opens_at) return e.Put(cluster, Standing::kBusy, plan.reason);
  cluster.followed = plan.followed;
  if (AwaitsFollowers(e.c(), cluster)) {
    return e.Put(cluster, Standing::kWaiting, "goes last in its wave, as others follow it");
  }
  // It was planned before somebody had that one tried again.
  if (AwaitsEarlierWave(e.c(), cluster)) {
    return e.Put(cluster, Standing::kWaiting, "waits for a cluster of an earlier wave");
  }
  if (!HostsFit(e.c().limits, LoadOf(e.c(), &cluster), cluster)) {
    return e.Put(cluster, Standing::kWaiting, "waits for hosts");
  }
  if (cluster.hops == 0) cluster.began_at = e.now();
  if (cluster.hops == 0 && cluster.followed) WarnOfFollowers(e, cluster);
  cluster.plan = plan.id;
  e.Put(cluster, Standing::kStarting);
  e.Do(StartRollout{plan.id});
}

void OnBlocked(Engine& e, ClusterState& cluster, const PlanView& plan) {
  if (cluster.hops > 0 && plan.calms_down && ++cluster.settling <= kMostSettling) {
    return e.Put(cluster, Standing::kBusy, plan.reason);
  }
  e.Put(cluster, Standing::kBlocked, plan.reason);
}

void OnSucceeded(Engine& e, ClusterState& cluster, const RolloutView& view) {
  const bool moved = view.target != cluster.runs;
  ++cluster.hops;
  cluster.runs = view.target;
  cluster.open = cluster.held = cluster.accepted = false;
  cluster.settling = 0;
  if (view.at_last_version) return e.Put(cluster, Standing::kDone);
  if (!moved) {
    return e.Put(cluster, Standing::kFailed, "its last hop has not changed its version");
  }
  const std::string between = "runs " + view.target + " after hop " + std::to_string(cluster.hops);
  const bool over = e.c().phase == Phase::kAborting;
  if (!over) e.Say("campaign.cluster", cluster.name + " " + between, cluster.name);
  e.Put(cluster, over ? Standing::kLeft : Standing::kWaiting, between);
}

// Its start was refused, or did not happen.
void OnNotStarted(Engine& e, ClusterState& cluster, const RolloutView& view) {
  cluster.held = false;
  if (e.c().phase == Phase::kAborting) return e.Put(cluster, Standing::kLeft, view.reason);
  switch (view.state) {
    case State::kUnreachable:
      return e.Put(cluster, Standing::kUnreachable, view.reason);
    case State::kBusy:
      return e.Put(cluster, Standing::kBusy, view.reason);
    case State::kNone:
      return e.Put(cluster, Standing::kWaiting);
    case State::kStale:
      if (cluster.attempt < kMostAttempts) {
        return e.Put(cluster, Standing::kBusy, "it changed after it was planned: " + view.reason);
      }
      break;
    default:
      break;
  }
  e.Put(cluster, Standing::kBlocked, view.reason);
}

void OnEnded(Engine& e, ClusterState& cluster, const RolloutView& view) {
  cluster.open = false;
  // What the campaign aborted itself, untouched, is no failure.
  const bool ours = cluster.held && !view.touched && view.state == State::kAborted;
  e.Put(cluster, ours ? Standing::kLeft : Standing::kFailed, view.reason);
  cluster.held = false;
}

void OnGoesOn(Engine& e, ClusterState& cluster, const RolloutView& view) {
  // A cluster that could not take its settings back takes them now; nobody had the rollout go on.
  if (cluster.open && view.settles) return;
  cluster.touched = view.touched;
  cluster.open = view.state == State::kBroken;
  if (cluster.open) {
    cluster.held = false;
    return e.Put(cluster, Standing::kFailed, view.reason);
  }
  // Whoever paused it himself may take his time: the campaign ends without it.
  const bool stays = e.c().phase == Phase::kAborting && (e.c().hold_all || !cluster.held);
  if (stays && cluster.touched && view.state == State::kPaused) {
    cluster.open = true;
    return e.Put(cluster, Standing::kFailed, "paused half way, as the campaign was aborted");
  }
  cluster.accepted = false;
  // Whoever had the only rollout go on meant its campaign too.
  if (e.c().OfOne() && e.c().phase == Phase::kStopped) e.Enter(Phase::kWave);
  const bool ours = cluster.held && !view.touched;
  e.Put(cluster, Standing::kRolling,
        view.state != State::kPaused ? ""
        : ours                       ? "has stopped nothing, and waits until the campaign goes on"
                                     : "paused: " + view.reason);
  Steer(e, cluster, view);
}

}  // namespace

bool IsAwaited(const ClusterState& cluster) {
  return cluster.standing == Standing::kStarting || cluster.standing == Standing::kRolling ||
         (cluster.standing == Standing::kFailed && cluster.open);
}

void Plan(Engine& e, size_t cluster) {
  ClusterState& state = e.c().clusters[cluster];
  ++state.attempt;
  state.touched = state.open = state.held = false;
  state.seen = state.held_at = 0;
  state.opens_at.reset();
  e.Put(state, Standing::kPlanning);
  rollout::PlanRequest request = e.c().wanted;
  request.cluster = state.name;
  request.accept_downtime = IsApproved(e.c(), state, kDowntime);
  e.Do(PlanCluster{cluster, state.attempt, std::move(request)});
}

void OnPlanned(Engine& e, const Planned& planned) {
  if (planned.cluster >= e.c().clusters.size()) return;
  ClusterState& cluster = e.c().clusters[planned.cluster];
  if (cluster.standing != Standing::kPlanning || cluster.attempt != planned.attempt) return;
  switch (planned.plan.verdict) {
    case PlanView::Verdict::kReady:
      return OnReady(e, cluster, planned.plan);
    case PlanView::Verdict::kThere:
      return e.Put(cluster, Standing::kDone, cluster.hops == 0 ? "ran it before" : "");
    case PlanView::Verdict::kBlocked:
      return OnBlocked(e, cluster, planned.plan);
    case PlanView::Verdict::kUnreachable:
      return e.Put(cluster, Standing::kUnreachable, planned.plan.reason);
    case PlanView::Verdict::kBusy:
      return e.Put(cluster, Standing::kBusy, planned.plan.reason);
  }
}

// A cluster on two versions is the worst place to stay.
bool WaitsWithTheLine(const Campaign& campaign, const ClusterState& cluster) {
  return IsClosed(campaign.phase) && (!cluster.touched || campaign.hold_all);
}

void HoldBack(Engine& e, ClusterState& cluster) {
  cluster.held = true;
  cluster.held_at = kNotYet;
  const bool aborts = e.c().phase == Phase::kAborting && !cluster.touched;
  e.Do(AskRollout{cluster.plan, aborts ? rollout::Request::kAbort : rollout::Request::kPause});
}

void Steer(Engine& e, ClusterState& cluster, const RolloutView& view) {
  const bool hold = WaitsWithTheLine(e.c(), cluster);
  if (hold && !cluster.held && view.state == State::kRuns && !view.pausing) {
    HoldBack(e, cluster);
  } else if (!hold && view.awaits_approval) {
    cluster.held = false;
  } else if (!hold && cluster.held && view.state == State::kPaused) {
    e.Do(AskRollout{cluster.plan, rollout::Request::kResume});
  } else if (!hold && cluster.held && !view.pausing && view.sequence >= cluster.held_at) {
    cluster.held = false;
  }
}

ClusterState* WhoAwaits(Engine& e, const std::string& rollout) {
  std::vector<ClusterState>& all = e.c().clusters;
  const auto found = std::find_if(all.begin(), all.end(), [&rollout](const ClusterState& one) {
    return one.plan == rollout && IsAwaited(one);
  });
  return found == all.end() ? nullptr : &*found;
}

void OnRolloutSeen(Engine& e, const RolloutSeen& seen) {
  ClusterState* const found = WhoAwaits(e, seen.id);
  if (found == nullptr || seen.rollout.sequence < found->seen) return;
  found->seen = seen.rollout.sequence;
  if (seen.answers && found->held_at == kNotYet) found->held_at = found->seen;
  switch (seen.rollout.state) {
    case State::kRuns:
    case State::kPaused:
    case State::kBroken:
      return OnGoesOn(e, *found, seen.rollout);
    case State::kSucceeded:
      found->touched = true;
      return OnSucceeded(e, *found, seen.rollout);
    case State::kFailed:
    case State::kAborted:
      found->touched = seen.rollout.touched;
      return OnEnded(e, *found, seen.rollout);
    case State::kNone:
    case State::kRefused:
    case State::kUnreachable:
    case State::kStale:
    case State::kBusy:
      return OnNotStarted(e, *found, seen.rollout);
  }
}

}  // namespace drover::campaign
