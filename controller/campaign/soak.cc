// The soak of a wave. A sample asks each changed cluster and the check URL once. Only the time
// between two samples counts, and the soak passes on a healthy sample taken after its deadline.
// Outside a soak, a sample asks the changed clusters of earlier waves before another one begins.
#include <algorithm>

#include "common/base/words.h"
#include "controller/campaign/engine.h"

namespace drover::campaign {
namespace {

constexpr Millis kSampleInterval{60'000};
// Any further delay does not count: the controller was stalled, or its clock jumped.
constexpr Millis kMaxSampleDelay{30'000};
// A single sample can fail for reasons that have nothing to do with the change.
constexpr int kMaxMisses = 3;

bool IsSampled(const Campaign& c, const ClusterState& cluster) {
  return cluster.wave == c.wave && WasChanged(cluster);
}

bool IsOfEarlierWave(const Campaign& c, const ClusterState& cluster) {
  return cluster.wave < c.wave && WasChanged(cluster);
}

bool HasEarlierWave(const Campaign& c) {
  return std::ranges::any_of(c.clusters, [&c](const auto& one) { return IsOfEarlierWave(c, one); });
}

std::string CheckUrl(const Campaign& c) {
  return Replaced(c.check, "{wave}", std::to_string(c.wave + 1));
}

void TakeSample(Engine& e) {
  Campaign& c = e.c();
  ++c.sample;
  if (!c.check.empty()) {
    ++c.unanswered;
    e.Do(AskCheck{c.sample, CheckUrl(c)});
  }
  for (size_t i = 0; i < c.clusters.size(); ++i) {
    const ClusterState& cluster = c.clusters[i];
    if (!IsSampled(c, cluster)) continue;
    ++c.unanswered;
    e.Do(LookAtCluster{i, cluster.name, cluster.plan, e.now() - cluster.since, c.sample});
  }
}

void CountAnswer(Engine& e) {
  Campaign& c = e.c();
  if (--c.unanswered > 0) return;
  Wave& wave = c.waves[static_cast<size_t>(c.wave)];
  const Millis interval = c.sampled_at ? *c.next_look - *c.sampled_at : Millis(0);
  const bool after_deadline = wave.soaked + interval >= wave.soak;
  if (c.sampled_at) {
    const Millis observed =
        std::clamp(e.now() - *c.sampled_at, interval, interval + kMaxSampleDelay);
    wave.soaked = std::min(wave.soaked + observed, wave.soak);
  }
  const bool healthy =
      c.refusals == 0 && std::ranges::none_of(c.clusters, [&c](const ClusterState& one) {
        return IsSampled(c, one) && one.misses > 0;
      });
  wave.soak_passed = after_deadline && healthy;
  if (healthy) e.Enter(Phase::kSoaking);
  c.sampled_at = e.now();
  c.next_look =
      e.now() + (healthy ? std::min(kSampleInterval, wave.soak - wave.soaked) : kSampleInterval);
}

void ReportMiss(Engine& e, const std::string& what) {
  e.Enter(Phase::kSoaking, "the latest sample failed: " + what);
}

// The first miss ends the sample.
void OnEarlierSeen(Engine& e, ClusterState& cluster, const std::string& wrong) {
  Campaign& c = e.c();
  if (wrong.empty()) {
    if (--c.unanswered > 0) return;
    e.Enter(Phase::kWave);
    c.next_look.reset();
    c.sampled_at = e.now();
    return;
  }
  InterruptSoak(c);
  if (cluster.misses < kMaxMisses) {
    e.Enter(Phase::kWave, "waiting for " + cluster.name + " of an earlier wave: " + wrong);
    c.next_look = e.now() + kSampleInterval;
    return;
  }
  cluster.touched = true;
  e.Put(cluster, Standing::kFailed, "after its wave: " + wrong);
  if (!HasEarlierWave(c))
    Stop(e, cluster.name + " has failed after its wave, so the change is untested");
}

}  // namespace

bool ChecksEarlierWaves(Engine& e) {
  Campaign& c = e.c();
  if (c.phase != Phase::kWave) e.Enter(Phase::kWave);
  if (c.unanswered > 0 || (c.next_look && e.now() < *c.next_look)) return true;
  // While the wave is at work, its own restarts can affect those clusters.
  if (!c.next_look && LoadOf(c).clusters > 0) return false;
  if (!HasEarlierWave(c) || (c.sampled_at && e.now() < *c.sampled_at + kSampleInterval)) {
    c.next_look.reset();
    return false;
  }
  ++c.sample;
  for (size_t i = 0; i < c.clusters.size(); ++i) {
    const ClusterState& cluster = c.clusters[i];
    if (!IsOfEarlierWave(c, cluster)) continue;
    ++c.unanswered;
    // Its owner may have restarted a node since.
    e.Do(LookAtCluster{i, cluster.name, cluster.plan, Millis(0), c.sample});
  }
  return true;
}

void InterruptSoak(Campaign& campaign) {
  campaign.unanswered = 0;
  campaign.sampled_at.reset();
  campaign.next_look.reset();
}

bool Soaks(Engine& e) {
  Campaign& c = e.c();
  const Wave& wave = c.waves[static_cast<size_t>(c.wave)];
  if (wave.soak <= Millis(0) || wave.soak_passed) return false;
  if (std::ranges::none_of(c.clusters, [&c](const auto& one) { return IsSampled(c, one); }))
    return false;
  if (c.phase != Phase::kSoaking) {
    InterruptSoak(c);
    e.Enter(Phase::kSoaking);
  }
  if (c.unanswered == 0 && e.now() >= c.next_look.value_or(e.now())) TakeSample(e);
  return true;
}

void OnClusterSeen(Engine& e, const ClusterSeen& seen) {
  Campaign& c = e.c();
  if (c.unanswered == 0 || seen.sample != c.sample || seen.cluster >= c.clusters.size()) return;
  ClusterState& cluster = c.clusters[seen.cluster];
  cluster.misses = seen.wrong.empty() ? 0 : cluster.misses + 1;
  if (c.phase != Phase::kSoaking) return OnEarlierSeen(e, cluster, seen.wrong);
  if (cluster.misses >= kMaxMisses) {
    cluster.touched = true;
    e.Put(cluster, Standing::kFailed, "during the soak: " + seen.wrong);
    return InterruptSoak(c);
  }
  if (cluster.misses > 0) ReportMiss(e, cluster.name + ": " + seen.wrong);
  CountAnswer(e);
}

void OnChecked(Engine& e, const Checked& checked) {
  Campaign& c = e.c();
  if (c.unanswered == 0 || checked.sample != c.sample) return;
  c.refusals = checked.wrong.empty() ? 0 : c.refusals + 1;
  if (c.refusals >= kMaxMisses) {
    c.refusals = 0;  // after a resume it gets three more tries
    return Stop(e, "the check failed three times in a row: " + checked.wrong);
  }
  if (c.refusals > 0) ReportMiss(e, "the check: " + checked.wrong);
  CountAnswer(e);
}

}  // namespace drover::campaign
