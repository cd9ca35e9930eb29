// The line: which cluster begins next, and when a wave, its soak and the campaign end.
#include <algorithm>

#include "common/base/words.h"
#include "controller/campaign/engine.h"

namespace drover::campaign {
namespace {

bool InLastRound(const Campaign& c) { return c.wave >= static_cast<int>(c.waves.size()); }

// Clusters of waves before this one come again where they were retried.
bool HasItsTurn(const Campaign& c, const ClusterState& cluster) { return cluster.wave <= c.wave; }

template <typename Predicate>
bool Any(const Campaign& c, Predicate&& predicate) {
  return std::any_of(c.clusters.begin(), c.clusters.end(), predicate);
}

// What two clusters have in common that are to be kept apart; empty: nothing.
std::string Shared(const ClusterState& a, const ClusterState& b) {
  for (const std::string& label : a.apart) {
    if (std::find(b.apart.begin(), b.apart.end(), label) != b.apart.end()) return label;
  }
  return "";
}

// Whether it is not its turn yet, whatever place is free.
bool AwaitsOthers(const Campaign& c, const ClusterState& cluster) {
  return AwaitsEarlierWave(c, cluster) || AwaitsFollowers(c, cluster);
}

// A cluster waits while its partner is worked on. One that was left broken may stay so for days:
// then the partner, which still serves, is left alone by name.
bool PartnerAllows(Engine& e, ClusterState& cluster) {
  if (cluster.apart.empty()) return true;
  for (const ClusterState& other : e.c().clusters) {
    if (&other == &cluster) continue;
    // A damaged partner that is retried goes first, unless it has to wait for this cluster.
    const bool first = other.damaged && !cluster.damaged && !cluster.open;
    const bool broken = HasEnded(other.standing)
                            ? other.damaged || other.open
                            : first && !IsActive(other.standing) && AwaitsOthers(e.c(), other);
    if (!broken && !first && !other.open && !IsActive(other.standing)) continue;
    const std::string label = Shared(cluster, other);
    if (label.empty()) continue;
    if (broken) {
      e.Put(cluster, Standing::kBlocked,
            "its partner " + other.name + " (" + label + ") has failed");
    }
    return false;
  }
  return true;
}

// A rollout that has paused by a failure goes on; every other cluster gets a plan.
void Begin(Engine& e, size_t i) {
  ClusterState& cluster = e.c().clusters[i];
  if (!cluster.open) return Plan(e, i);
  e.Put(cluster, Standing::kStarting);
  RetryRollout(e, cluster);
}

// When a cluster that is busy, or whose maintenance window is closed, is planned again.
Time DueAt(const ClusterState& cluster) {
  return cluster.opens_at.value_or(cluster.retry_at.value_or(cluster.since));
}

// The campaign has not yet released its rollout.
bool IsHeld(const ClusterState& cluster) { return cluster.held || cluster.pending; }

// False if a cluster could begin, but earlier waves are being checked.
bool Launch(Engine& e) {
  Campaign& c = e.c();
  const int most = std::max(c.limits.clusters, 1);
  Load load = LoadOf(c);
  for (size_t i = 0; i < c.clusters.size() && load.clusters < most; ++i) {
    ClusterState& cluster = c.clusters[i];
    const bool again = cluster.standing == Standing::kBusy && e.now() >= DueAt(cluster);
    if ((cluster.standing != Standing::kWaiting && !again) || IsHeld(cluster)) continue;
    if (!HasItsTurn(c, cluster) || !HostsFit(c.limits, load, cluster)) continue;
    if (AwaitsOthers(c, cluster) || !PartnerAllows(e, cluster)) continue;
    if (!cluster.open && cluster.wave > 0 && ChecksEarlierWaves(e)) return false;
    Begin(e, i);
    ++load.clusters;
    load.hosts += cluster.hosts;
  }
  return true;
}

// Empty: within the budget.
std::string Beyond(const Campaign& c, Standing standing, const Amount& most) {
  const auto count = std::count_if(c.clusters.begin(), c.clusters.end(), [&](const auto& one) {
    return one.standing == standing && !one.accepted;
  });
  const int allowed = most.Of(static_cast<int>(c.clusters.size()));
  if (count <= allowed) return "";
  return std::to_string(count) + " " + Name(standing) + ", which exceeds --max-" + Name(standing) +
         " " + std::to_string(allowed);
}

bool StopsAtBudget(Engine& e) {
  // Nothing is kept back where the only cluster has come to its end.
  if (e.c().OfOne() && HasEnded(e.c().clusters[0].standing) && !e.c().clusters[0].open) {
    return false;
  }
  std::string why = Beyond(e.c(), Standing::kFailed, e.c().limits.failed);
  if (why.empty()) why = Beyond(e.c(), Standing::kUnreachable, e.c().limits.unreachable);
  if (why.empty()) return false;
  Stop(e, why);
  return true;
}

// Once at the end of each wave, and once at the end of the campaign for all.
bool RetryUnreached(Engine& e) {
  Campaign& c = e.c();
  if (c.retried >= c.wave) return false;
  c.retried = c.wave;
  bool any = false;
  for (ClusterState& cluster : c.clusters) {
    if (cluster.standing != Standing::kUnreachable) continue;
    if (!InLastRound(c) && cluster.wave != c.wave) continue;
    e.Put(cluster, Standing::kWaiting, "was unreachable, and will be retried");
    any = true;
  }
  return any;
}

// Whether the wave is evidence for the clusters that follow. One in which every cluster already ran
// the target relies on an earlier wave.
bool Proved(const Campaign& c) {
  const auto follows = [&c](const auto& one) {
    return one.wave > c.wave && !one.up_to_date && !HasEnded(one.standing);
  };
  if (c.passed >= c.wave || !Any(c, follows)) return true;
  const bool all_done = !Any(
      c, [&c](const auto& one) { return one.wave == c.wave && one.standing != Standing::kDone; });
  return Any(c,
             [&](const auto& one) { return WasChanged(one) && (one.wave == c.wave || all_done); });
}

// Empty if every cluster is at the target.
std::string Shortfall(const Campaign& c) {
  std::vector<std::string> parts;
  for (const Standing standing :
       {Standing::kFailed, Standing::kUnreachable, Standing::kBlocked, Standing::kLeft}) {
    const int count = Count(c, standing);
    const std::string name = standing == Standing::kLeft ? "skipped" : Name(standing);
    if (count > 0) parts.push_back(std::to_string(count) + " " + name);
  }
  const auto held_back = std::ranges::count_if(c.clusters, StaysBehind);
  if (held_back > 0) parts.push_back(std::to_string(held_back) + " held back");
  if (parts.empty()) return "";
  if (c.clusters.size() == 1 && held_back == 0) {
    const ClusterState& only = c.clusters.front();
    return only.name + " did not finish" +
           (only.runs.empty() ? "" : " after its hop to " + only.runs) + ": " + only.reason;
  }
  return std::to_string(Count(c, Standing::kDone) - held_back) + " of " +
         std::to_string(c.clusters.size()) +
         (c.wanted.drain                             ? " hosts are done: "
          : c.wanted.kind == rollout::Kind::kRestart ? " clusters were restarted: "
                                                     : " clusters reached the target: ") +
         Joined(parts, ", ");
}

void BeginNextWave(Engine& e) {
  Campaign& c = e.c();
  const auto is_here = [&c](const auto& one) { return one.wave == c.wave; };
  do {
    ++c.wave;
  } while (!InLastRound(c) && !Any(c, is_here));
  InterruptSoak(c);
  c.refusals = 0;
  if (InLastRound(c)) return;
  e.Say("campaign.wave",
        "wave " + std::to_string(c.wave + 1) + " of " + std::to_string(c.waves.size()));
}

// True where the wave, or all that is left of it, waits for an approval.
bool Asks(Engine& e) {
  const Campaign& c = e.c();
  if (WaveAwaitsApproval(c)) {
    e.Enter(Phase::kAsking, "wave " + std::to_string(c.wave + 1) + " needs an approval");
    return true;
  }
  return false;
}

// What is left of the wave goes on, or asks.
void Continue(Engine& e) {
  const ClusterState* asking = nullptr;
  const bool has_slot = LoadOf(e.c()).clusters < e.c().limits.clusters;
  // Launch has run, so a cluster that is still waiting waits for one of these.
  for (const ClusterState& cluster : e.c().clusters) {
    if (ShownStanding(cluster) == Standing::kAsking) {
      if (asking == nullptr) asking = &cluster;
    } else if (IsActive(cluster.standing) || (cluster.standing == Standing::kBusy && has_slot)) {
      return e.Enter(Phase::kWave);
    }
  }
  if (asking == nullptr) return e.Enter(Phase::kWave);
  e.Enter(Phase::kAsking, asking->name + " needs an approval: " + asking->reason);
}

// One step along the waves; false: nothing more can be done now.
bool Move(Engine& e) {
  Campaign& c = e.c();
  if (StopsAtBudget(e) || Asks(e)) return false;
  // A cluster that is blocked by its partner may have kept others waiting.
  const int blocked = Count(c, Standing::kBlocked);
  if (!Launch(e)) return false;
  if (Count(c, Standing::kBlocked) > blocked) return true;
  if (IsUnfinished(c)) {
    Continue(e);
    return false;
  }
  if (RetryUnreached(e)) return true;
  if (InLastRound(c)) {
    Any(c, IsHeld) ? e.Enter(Phase::kWave) : e.Enter(Phase::kDone, Shortfall(c));
    return false;
  }
  if (!Proved(c)) {
    c.passed = c.wave;
    Stop(e, "wave " + std::to_string(c.wave + 1) +
                " changed no cluster successfully, so the change is untested; resume to start the "
                "next wave anyway");
    return false;
  }
  if (Soaks(e)) return false;
  BeginNextWave(e);
  return true;
}

void SetWake(Engine& e) {
  Campaign& c = e.c();
  std::optional<Time> wake;
  const auto at = [&wake](Time time) { wake = wake ? std::min(*wake, time) : time; };
  if (c.next_look && c.unanswered == 0) at(*c.next_look);
  for (const ClusterState& cluster : c.clusters) {
    // One that is due already waits for a free place, not for the time.
    const Time due = DueAt(cluster);
    if (cluster.standing == Standing::kBusy && !IsClosed(c.phase) && due > e.now()) at(due);
  }
  if (wake == c.wake) return;
  c.wake = wake;
  if (wake) e.Do(SetTimer{*wake});
}

}  // namespace

Load LoadOf(const Campaign& campaign, const ClusterState* except) {
  Load load;
  for (const ClusterState& cluster : campaign.clusters) {
    if (&cluster == except || !IsActive(cluster.standing)) continue;
    ++load.clusters;
    load.hosts += cluster.hosts;
  }
  return load;
}

// A cluster whose batch alone is larger than the limit goes alone.
bool HostsFit(const Limits& limits, const Load& load, const ClusterState& cluster) {
  return limits.hosts == 0 || load.clusters == 0 || load.hosts + cluster.hosts <= limits.hosts;
}

bool AwaitsFollowers(const Campaign& campaign, const ClusterState& cluster) {
  // One that has stopped half way goes on at once: others may wait for it in turn.
  return cluster.followed && !cluster.open && Any(campaign, [&cluster](const auto& one) {
           return one.wave == cluster.wave && !one.followed && !HasEnded(one.standing);
         });
}

bool AwaitsEarlierWave(const Campaign& campaign, const ClusterState& cluster) {
  if (cluster.open || cluster.wave < campaign.wave) return false;
  return Any(campaign, [&campaign](const auto& one) {
    return one.wave < campaign.wave &&
           (one.standing == Standing::kWaiting || IsActive(one.standing));
  });
}

bool IsUnfinished(const Campaign& campaign) {
  return Any(campaign, [&campaign](const auto& one) {
    return HasItsTurn(campaign, one) && !HasEnded(one.standing);
  });
}

void Advance(Engine& e) {
  Campaign& c = e.c();
  if (c.phase == Phase::kAborting) {
    if (!Any(c, [](const auto& one) { return IsActive(one.standing) || IsHeld(one); })) {
      e.Enter(Phase::kAborted, c.reason);
    }
  } else if (c.phase != Phase::kPlanned && !IsClosed(c.phase)) {
    while (Move(e)) {
    }
  }
  SetWake(e);
}

}  // namespace drover::campaign
