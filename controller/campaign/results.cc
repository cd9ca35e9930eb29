// What planning and the rollouts bring back.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "controller/campaign/engine.h"
#include "controller/model/version.h"

namespace drover::campaign {
namespace {

using State = RolloutView::State;

constexpr Millis kBusyRetry{60'000};
// At one a minute.
constexpr int kMostSettling = 10;
// Plans whose cluster has changed by the time they start.
constexpr int kMostAttempts = 30;

bool AcceptsDowntime(const Campaign& c, const ClusterState& cluster) {
  return cluster.downtime_approved || c.wanted.accept_downtime;
}

// Whether its standing follows its rollout.
bool FollowsRollout(const ClusterState& cluster) {
  return cluster.standing == Standing::kStarting || cluster.standing == Standing::kRolling ||
         (cluster.open &&
          (cluster.standing == Standing::kFailed || cluster.standing == Standing::kWaiting));
}

void PutBusy(Engine& e, ClusterState& cluster, Wait wait, const std::string& reason) {
  cluster.retry_at = e.now() + kBusyRetry;
  e.Put(cluster, Standing::kBusy, reason, wait);
}

// A cluster that the campaign has broken stays failed: these states would say that nothing changed.
void PutNotStarted(Engine& e, ClusterState& cluster, Standing standing, const std::string& reason) {
  if (!cluster.damaged) return e.Put(cluster, standing, reason);
  e.Put(cluster, Standing::kFailed, "still failing after a retry: " + reason);
}

// `note` is shown for a host, and for a cluster that needed no rollout.
void PutDone(Engine& e, ClusterState& cluster, const std::string& note) {
  Campaign& c = e.c();
  cluster.accepted = false;
  const std::string reason = cluster.hops > 0 ? ""
                             : note.empty()   ? "already at the target version"
                                              : note;
  e.Put(cluster, Standing::kDone, c.wanted.drain ? note : reason);
  if (cluster.wave != c.wave || !WasChanged(cluster)) return;
  // The soak covers every cluster of the wave in full.
  InterruptSoak(c);
  c.waves[static_cast<size_t>(c.wave)].soaked = {};
  c.passed = std::min(c.passed, c.wave - 1);
}

// Whoever resumed the only rollout meant its campaign too.
void ContinueSingle(Engine& e) {
  if (!e.c().OfOne() || e.c().phase != Phase::kStopped || e.c().hold_all) return;
  e.Enter(Phase::kWave);
}

// Which clusters follow it nobody knows but they: any of a later wave may.
void WarnOfFollowers(Engine& e, const ClusterState& cluster) {
  const auto& all = e.c().clusters;
  const auto later = std::count_if(all.begin(), all.end(), [&cluster](const auto& one) {
    return one.wave > cluster.wave && !HasEnded(one.standing);
  });
  if (later == 0) return;
  e.Say("campaign.cluster",
        cluster.name +
            " is or may be a replication leader (P22): followers in later waves may be unable to "
            "replicate "
            "from it until they are upgraded",
        cluster.name);
}

void OnReady(Engine& e, ClusterState& cluster, const PlanView& plan) {
  cluster.hosts = plan.hosts;
  cluster.accepted = false;
  if (cluster.hops == 0) cluster.from = plan.from;
  if (plan.needs_downtime && !AcceptsDowntime(e.c(), cluster)) {
    return e.Put(cluster, Standing::kAsking,
                 e.c().wanted.drain
                     ? plan.reason
                     : "the cluster is unavailable while its only cluster manager restarts");
  }
  cluster.opens_at = plan.opens_at;
  if (plan.opens_at) return PutBusy(e, cluster, Wait::kWindow, plan.reason);
  cluster.followed = plan.followed;
  if (AwaitsFollowers(e.c(), cluster)) {
    return e.Put(cluster, Standing::kWaiting,
                 "goes last in its wave because it is a replication leader");
  }
  // It was planned before somebody had that one tried again.
  if (AwaitsEarlierWave(e.c(), cluster)) {
    return e.Put(cluster, Standing::kWaiting, "waiting for a cluster of an earlier wave");
  }
  if (!HostsFit(e.c().limits, LoadOf(e.c(), &cluster), cluster)) {
    return e.Put(cluster, Standing::kWaiting, "waiting until fewer hosts are in use");
  }
  if (cluster.hops == 0) cluster.began_at = e.now();
  if (cluster.hops == 0 && cluster.followed) WarnOfFollowers(e, cluster);
  cluster.plan = plan.id;
  e.Put(cluster, Standing::kStarting);
  e.Do(StartRollout{plan.id, cluster.name, PartnersOf(e.c(), cluster)});
}

void OnBlocked(Engine& e, ClusterState& cluster, const PlanView& plan) {
  const bool follows_restart = cluster.hops > 0 || e.c().wanted.drain;
  if (follows_restart && plan.calms_down && ++cluster.settling <= kMostSettling) {
    return PutBusy(e, cluster, Wait::kSettling, plan.reason);
  }
  PutNotStarted(e, cluster, Standing::kBlocked, plan.reason);
}

void OnSucceeded(Engine& e, ClusterState& cluster, const RolloutView& view) {
  const bool moved = view.target != cluster.runs;
  ++cluster.hops;
  cluster.runs = view.target;
  cluster.open = cluster.damaged = cluster.accepted = false;
  ContinueSingle(e);
  cluster.settling = 0;
  if (view.at_last_version) return PutDone(e, cluster, view.reason);
  if (!moved) {
    return e.Put(cluster, Standing::kFailed, "its last hop did not change its version");
  }
  const std::string between = "runs " + view.target + " after hop " + std::to_string(cluster.hops);
  const bool over = IsLeaving(e.c(), cluster);
  if (!over) e.Say("campaign.cluster", cluster.name + " " + between, cluster.name);
  e.Put(cluster, over ? Standing::kLeft : Standing::kWaiting, between);
}

// Its start was refused, or did not happen.
void OnNotStarted(Engine& e, ClusterState& cluster, const RolloutView& view) {
  cluster.open = false;
  if (IsLeaving(e.c(), cluster)) return e.Put(cluster, Standing::kLeft, view.reason);
  switch (view.state) {
    case State::kUnreachable:
      return PutNotStarted(e, cluster, Standing::kUnreachable, view.reason);
    case State::kBusy:
      return PutBusy(e, cluster, view.wait, view.reason);
    case State::kNone:
      return e.Put(cluster, Standing::kWaiting);
    case State::kStale:
      if (++cluster.settling < kMostAttempts) {
        return PutBusy(e, cluster, Wait::kSettling,
                       "the cluster changed after it was planned: " + view.reason);
      }
      break;
    default:
      break;
  }
  PutNotStarted(e, cluster, Standing::kBlocked, view.reason);
}

void OnEnded(Engine& e, ClusterState& cluster, const RolloutView& view) {
  cluster.open = false;
  // What the campaign aborted itself, untouched, is no failure.
  const bool ours = IsLeaving(e.c(), cluster) && !view.touched && view.state == State::kAborted;
  e.Put(cluster, ours || cluster.skipped ? Standing::kLeft : Standing::kFailed, view.reason);
}

// Its rollout stays paused until an operator deals with it.
void LeaveOpen(Engine& e, ClusterState& cluster, const std::string& reason) {
  cluster.open = !cluster.skipped;
  if (cluster.open) return e.Put(cluster, Standing::kFailed, reason);
  e.Put(cluster, Standing::kLeft, "skipped by " + cluster.asked_by + "; its rollout stays paused");
}

void OnGoesOn(Engine& e, ClusterState& cluster, const RolloutView& view) {
  const bool broken = view.state == State::kBroken, paused = view.state == State::kPaused;
  // A failed rollout that cleans up was not resumed, and a retry may not have reached it yet.
  const bool retrying = cluster.standing == Standing::kWaiting ||
                        (cluster.standing == Standing::kStarting && cluster.pending);
  if (cluster.open && (view.settles || (broken && retrying))) return Steer(e, cluster, view);
  cluster.touched = view.touched;
  if (broken) {
    LeaveOpen(e, cluster, view.reason);
    return Steer(e, cluster, view);
  }
  const bool stays = IsLeaving(e.c(), cluster) && paused && cluster.touched;
  if (stays && cluster.standing == Standing::kFailed) return Steer(e, cluster, view);
  // A manual retry: if it fails again, nobody has accepted that the wave is untested.
  if (cluster.open && cluster.wave == e.c().wave)
    e.c().passed = std::min(e.c().passed, e.c().wave - 1);
  cluster.open = cluster.accepted = false;
  ContinueSingle(e);
  cluster.denied_by = view.denied_by;
  std::string reason = view.reason;
  if (!view.denied_by.empty()) {
    const bool says_more = view.operator_pause || view.pause == Pause::kNoReturn;
    reason = "approval denied by " + view.denied_by + (says_more ? "; " + reason : "");
  }
  e.Put(cluster, Standing::kRolling, paused ? reason : "", Wait::kNone,
        paused ? view.pause : Pause::kNone);
  Steer(e, cluster, view);
  if (stays && !cluster.pending)
    LeaveOpen(e, cluster, "the campaign was aborted, and its rollout stays paused partway");
}

// By series. What a cluster was changed to counts before what one has only found.
std::map<std::string, std::string> ReleasesBefore(const Campaign& c, int wave) {
  std::map<std::string, std::pair<bool, std::optional<rollout::Version>>> best;
  std::map<std::string, std::string> releases;
  for (const ClusterState& one : c.clusters) {
    if (one.wave >= wave || one.standing != Standing::kDone) continue;
    const std::pair rank(WasChanged(one), rollout::ParseVersion(one.lookup.release));
    if (!rank.second || rank <= best[one.lookup.series]) continue;
    best[one.lookup.series] = rank;
    releases[one.lookup.series] = one.lookup.release;
  }
  return releases;
}

}  // namespace

bool IsAwaited(const ClusterState& cluster) {
  return FollowsRollout(cluster) || cluster.held || cluster.pending;
}

void Plan(Engine& e, size_t cluster) {
  ClusterState& state = e.c().clusters[cluster];
  ++state.attempt;
  state.touched = state.open = state.held = false;
  state.seen = 0;
  state.opens_at.reset();
  e.Put(state, Standing::kPlanning, state.wait == Wait::kNone ? "" : state.reason, state.wait);
  rollout::PlanRequest request = e.c().wanted;
  request.cluster = state.name;
  request.earlier_releases = ReleasesBefore(e.c(), state.wave);
  request.campaign = e.c().id;
  request.accept_downtime = AcceptsDowntime(e.c(), state);
  PlanCluster action{cluster, state.attempt, std::move(request)};
  if (!state.up_to_date || state.wait == Wait::kPartner) action.partners = PartnersOf(e.c(), state);
  e.Do(std::move(action));
}

void OnPlanned(Engine& e, const Planned& planned) {
  if (planned.cluster >= e.c().clusters.size()) return;
  ClusterState& cluster = e.c().clusters[planned.cluster];
  if (cluster.standing != Standing::kPlanning || cluster.attempt != planned.attempt) return;
  cluster.lookup = planned.plan.lookup;
  switch (planned.plan.verdict) {
    case PlanView::Verdict::kReady:
      return OnReady(e, cluster, planned.plan);
    case PlanView::Verdict::kThere:
      return PutDone(e, cluster, planned.plan.reason);
    case PlanView::Verdict::kBlocked:
      return OnBlocked(e, cluster, planned.plan);
    case PlanView::Verdict::kUnreachable:
      return PutNotStarted(e, cluster, Standing::kUnreachable, planned.plan.reason);
    case PlanView::Verdict::kBusy:
      return PutBusy(e, cluster, planned.plan.wait, planned.plan.reason);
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
  if (found == nullptr) return;
  if (seen.answers) found->pending = false;
  if (seen.rollout.sequence < found->seen) {
    // The newer state was not acted on while the request was in flight.
    if (seen.answers) e.Do(ReadRollout{seen.id});
    return;
  }
  found->seen = seen.rollout.sequence;
  const State state = seen.rollout.state;
  const bool open = state == State::kRuns || state == State::kPaused || state == State::kBroken;
  if (!open) found->held = found->pending = false;
  if (!FollowsRollout(*found)) {
    if (open) Steer(e, *found, seen.rollout);
    return;
  }
  switch (state) {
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
