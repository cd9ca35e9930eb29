#include "controller/campaign/expected.h"

#include <algorithm>
#include <functional>
#include <vector>

namespace drover::campaign {
namespace {

// What a cluster took, in the mean; nothing where none came to the target by this campaign.
std::optional<Millis> MeanOf(const Campaign& c) {
  Millis all{};
  int count = 0;
  for (const ClusterState& cluster : c.clusters) {
    if (cluster.standing != Standing::kDone || !cluster.began_at || cluster.hops == 0) continue;
    all += cluster.since - *cluster.began_at;
    ++count;
  }
  if (count == 0) return std::nullopt;
  return all / count;
}

// Whether it waits for a person, or for work outside the campaign.
bool WaitsIndefinitely(const ClusterState& cluster) {
  if (ShownStanding(cluster) == Standing::kBusy)
    return !cluster.opens_at && cluster.wait != Wait::kSettling;
  return cluster.standing == Standing::kAsking || cluster.pause != Pause::kNone;
}

// Of one that has not ended.
Millis LeftOf(const ClusterState& cluster, Millis mean, Time now) {
  if (cluster.standing == Standing::kBusy && cluster.opens_at) {
    return mean + std::max(*cluster.opens_at - now, Millis(0));
  }
  const bool under_way = cluster.began_at && (IsActive(cluster.standing) || cluster.hops > 0);
  return under_way ? std::max(mean - (now - *cluster.began_at), Millis(0)) : mean;
}

// Each place that is free is taken by the next cluster, the longest first.
Millis Together(std::vector<Millis> clusters, int at_once) {
  std::sort(clusters.begin(), clusters.end(), std::greater<>());
  std::vector<Millis> places(static_cast<size_t>(std::max(at_once, 1)));
  for (const Millis cluster : clusters) *std::min_element(places.begin(), places.end()) += cluster;
  return *std::max_element(places.begin(), places.end());
}

}  // namespace

Time SoakEnd(const Campaign& c, Time now) {
  const Wave& wave = c.waves.at(static_cast<size_t>(c.wave));
  return std::max(c.sampled_at.value_or(now) + wave.soak - wave.soaked, c.next_look.value_or(now));
}

std::optional<Millis> ExpectedLeft(const Campaign& c, Time now) {
  if (c.phase != Phase::kWave && c.phase != Phase::kSoaking) return std::nullopt;
  const std::optional<Millis> mean = MeanOf(c);
  if (!mean || std::ranges::any_of(c.clusters, WaitsIndefinitely)) return std::nullopt;
  Millis left{};
  for (int wave = c.wave; wave < static_cast<int>(c.waves.size()); ++wave) {
    const bool present = wave == c.wave;
    std::vector<Millis> clusters;
    for (const ClusterState& cluster : c.clusters) {
      // What was retried of earlier waves goes along with the present one.
      const bool here = cluster.wave == wave || (present && cluster.wave < wave);
      if (here && !cluster.up_to_date && !HasEnded(cluster.standing))
        clusters.push_back(LeftOf(cluster, *mean, now));
    }
    if (present && c.phase == Phase::kSoaking) {
      left += std::max(SoakEnd(c, now) - now, Millis(0));
    } else if (!clusters.empty()) {
      left += Together(std::move(clusters), c.limits.clusters);
      left += c.waves[static_cast<size_t>(wave)].soak;
    }
  }
  return left;
}

}  // namespace drover::campaign
