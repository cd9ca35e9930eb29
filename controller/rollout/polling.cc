#include "controller/rollout/polling.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

namespace drover::rollout {
namespace {

// What a waiting rollout may fetch, and the sizes in the filtered responses, rounded up.
constexpr int64_t kBytesPerMilli = 125;
constexpr int64_t kBytesPerShard = 150;
constexpr int64_t kBytesPerIndex = 400;
constexpr int64_t kBytesPerNode = 1'500;
constexpr int64_t kBytesPerListedNode = 600;

constexpr int kBackoffDivisor = 10;
constexpr Millis kLongestBackoff{10'000};

}  // namespace

Millis StateInterval(const Plan& plan) {
  const int64_t bytes = (plan.observed_shards * kBytesPerShard) +
                        (std::ssize(plan.documents) * kBytesPerIndex) +
                        (plan.observed_nodes * kBytesPerNode);
  // A stall is judged on several observations.
  const Millis longest = plan.spec.rules.recover_stall / 4;
  return std::max(Millis(1'000), std::min(Millis(bytes / kBytesPerMilli), longest));
}

Millis GateInterval(const Engine& e) {
  const std::optional<Wait>& wait = e.r().wait;
  const Millis waited = wait ? e.now() - wait->since : Millis(0);
  return std::max(StateInterval(e.plan()), std::min(waited / kBackoffDivisor, kLongestBackoff));
}

Millis JoinInterval(const Engine& e) {
  const int64_t bytes = std::ssize(e.Batch()) * e.plan().observed_nodes * kBytesPerListedNode;
  return std::clamp(Millis(bytes / kBytesPerMilli), Millis(3'000), Millis(30'000));
}

Millis SnapshotInterval(Millis elapsed) {
  return std::clamp(elapsed / kBackoffDivisor, Millis(50), kLongestBackoff);
}

}  // namespace drover::rollout
