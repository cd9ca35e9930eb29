#include "controller/campaign/engine.h"

#include <algorithm>

namespace drover::campaign {

bool HasEnded(Phase phase) { return phase == Phase::kDone || phase == Phase::kAborted; }

bool IsClosed(Phase phase) {
  return phase == Phase::kStopped || phase == Phase::kPaused || phase == Phase::kAborting ||
         HasEnded(phase);
}

bool HasEnded(Standing standing) {
  switch (standing) {
    case Standing::kDone:
    case Standing::kFailed:
    case Standing::kUnreachable:
    case Standing::kBlocked:
    case Standing::kLeft:
      return true;
    case Standing::kWaiting:
    case Standing::kPlanning:
    case Standing::kStarting:
    case Standing::kRolling:
    case Standing::kAsking:
    case Standing::kBusy:
      return false;
  }
  return false;
}

bool IsActive(Standing standing) {
  return standing == Standing::kPlanning || standing == Standing::kStarting ||
         standing == Standing::kRolling;
}

int Count(const Campaign& campaign, Standing standing) {
  return static_cast<int>(
      std::count_if(campaign.clusters.begin(), campaign.clusters.end(),
                    [standing](const auto& one) { return one.standing == standing; }));
}

Standing ShownStanding(const ClusterState& cluster) {
  if (cluster.wait != Wait::kNone) return Standing::kBusy;
  const bool asks = cluster.pause == Pause::kRule || cluster.pause == Pause::kNoReturn;
  return asks && !cluster.skipped ? Standing::kAsking : cluster.standing;
}

bool StaysBehind(const ClusterState& cluster) {
  return cluster.standing == Standing::kDone && cluster.hops == 0 &&
         !cluster.lookup.held_back.empty();
}

bool WasChanged(const ClusterState& cluster) {
  return cluster.standing == Standing::kDone && cluster.hops > 0;
}

bool WaveAwaitsApproval(const Campaign& c) {
  const auto wave = static_cast<size_t>(c.wave);
  return !IsClosed(c.phase) && wave < c.waves.size() && c.wave > c.approved && c.waves[wave].ask;
}

std::vector<std::string> Canaries(const Campaign& campaign) {
  std::vector<std::string> names;
  bool others_follow = false;
  for (const ClusterState& cluster : campaign.clusters) {
    if (cluster.up_to_date || (cluster.standing == Standing::kDone && !WasChanged(cluster)))
      continue;
    if (cluster.wave == 0) names.push_back(cluster.name);
    others_follow = others_follow || cluster.wave > 0;
  }
  if (!others_follow) names.clear();
  return names;
}

std::vector<std::string> PartnersOf(const Campaign& campaign, const ClusterState& cluster) {
  std::vector<std::string> names;
  if (cluster.apart.empty()) return names;
  const auto add = [&](const auto& other) {
    const bool shares = std::ranges::find_first_of(other.apart, cluster.apart) != other.apart.end();
    if (shares && other.name != cluster.name) names.push_back(other.name);
  };
  std::ranges::for_each(campaign.clusters, add);
  std::ranges::for_each(campaign.partners, add);
  return names;
}

std::string Name(Phase phase) {
  switch (phase) {
    case Phase::kPlanned:
      return "PLANNED";
    case Phase::kWave:
      return "WAVE";
    case Phase::kSoaking:
      return "SOAKING";
    case Phase::kAsking:
      return "ASKING";
    case Phase::kStopped:
      return "STOPPED";
    case Phase::kPaused:
      return "PAUSED";
    case Phase::kAborting:
      return "ABORTING";
    case Phase::kDone:
      return "DONE";
    case Phase::kAborted:
      return "ABORTED";
  }
  return "UNKNOWN";
}

std::string Name(Standing standing) {
  switch (standing) {
    case Standing::kWaiting:
      return "waiting";
    case Standing::kPlanning:
      return "planning";
    case Standing::kStarting:
      return "starting";
    case Standing::kRolling:
      return "rolling";
    case Standing::kAsking:
      return "asking";
    case Standing::kBusy:
      return "busy";
    case Standing::kDone:
      return "done";
    case Standing::kFailed:
      return "failed";
    case Standing::kUnreachable:
      return "unreachable";
    case Standing::kBlocked:
      return "blocked";
    case Standing::kLeft:
      return "left";
  }
  return "unknown";
}

rollout::Record& Engine::Say(const std::string& kind, const std::string& text,
                             const std::string& cluster, const std::string& to) {
  rollout::Record record{kind, "", "", text, {}};
  if (!cluster.empty()) record.fields["cluster"] = cluster;
  if (!to.empty()) record.fields["to"] = to;
  return transition_.records.emplace_back(std::move(record));
}

void Engine::Enter(Phase phase, const std::string& reason) {
  if (c().phase == phase && c().reason == reason) return;
  c().phase = phase;
  c().reason = reason;
  if (phase != Phase::kSoaking) InterruptSoak(c());
  if (HasEnded(phase)) c().ended_at = now_;
  Say("campaign.state", Name(phase) + (reason.empty() ? "" : ": " + reason), "", Name(phase));
}

void Engine::Put(ClusterState& cluster, Standing standing, const std::string& reason, Wait wait,
                 Pause pause) {
  const Standing before = ShownStanding(cluster);
  const bool same_wait = std::exchange(cluster.wait, wait) == wait;
  const bool same_reason = std::exchange(cluster.reason, reason) == reason;
  cluster.standing = standing;
  cluster.pause = pause;
  if (pause == Pause::kNone) cluster.denied_by.clear();
  if (standing == Standing::kFailed && cluster.touched) cluster.damaged = true;
  if (standing == Standing::kDone || standing == Standing::kLeft) cluster.damaged = false;
  const Standing shown = ShownStanding(cluster);
  if (shown != before || !same_reason) cluster.since = now_;
  // Turns and tries are no news; where a cluster stands is.
  if (shown == Standing::kPlanning || shown == Standing::kStarting || shown == Standing::kWaiting)
    return;
  if (shown == before && same_wait && (same_reason || cluster.denied_by.empty())) return;
  Say("campaign.cluster", cluster.name + " " + Name(shown) + (reason.empty() ? "" : ": " + reason),
      cluster.name, Name(shown));
}

}  // namespace drover::campaign
