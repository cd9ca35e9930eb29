#include "controller/rollout/planning/snapshots/snapshot_cost.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "controller/model/byte_size.h"
#include "controller/rollout/planning/snapshots/own_repository.h"

namespace drover::rollout {
namespace {

// What a snapshot takes that copies nothing, unless earlier ones were faster.
constexpr Millis kSnapshotOverhead{5'000};
// The default of max_snapshot_bytes_per_sec and of indices.recovery.max_bytes_per_sec, per node.
constexpr double kDefaultNodeRate = 40.0 * 1024 * 1024;

// A searchable snapshot reports a size, and has its data in a repository already.
bool IsCopied(const IndexView& index) {
  const auto type = index.settings.find("index.store.type");
  return index.open && (type == index.settings.end() || type->second != "remote_snapshot");
}

std::optional<uint64_t> BytesBeyond(const SnapshotBase& base, const ClusterObservation& cluster) {
  uint64_t sum = 0;
  for (const IndexView& index : cluster.indices) {
    if (!IsCopied(index)) continue;
    if (!index.primary_bytes) return std::nullopt;
    const uint64_t now = *index.primary_bytes;
    const auto saved = base.index_bytes.find(index.name);
    const bool is_new = saved == base.index_bytes.end() || index.created_at > base.started_at;
    const uint64_t before = is_new ? 0 : saved->second;
    // An index shrinks by merges, which write new files.
    sum += now >= before ? now - before : std::min(now, before - now);
  }
  return sum;
}

double BytesPerSecond(const Plan& plan, const ClusterObservation& cluster, const History& history) {
  const auto& settings =
      plan.repository.exists ? plan.repository.settings : plan.spec.snapshot.settings;
  const auto setting = settings.find("max_snapshot_bytes_per_sec");
  const double limit = setting == settings.end() ? 0 : ParseBytes(setting->second).value_or(0);
  std::set<std::string> nodes;
  for (const ShardView& shard : cluster.shards) {
    if (shard.primary) nodes.insert(shard.node_id);
  }
  const double allowed = (limit >= 1 ? limit : kDefaultNodeRate) *
                         static_cast<double>(std::max<size_t>(1, nodes.size()));
  const auto measured = static_cast<double>(history.snapshot_bytes_per_second);
  if (measured == 0) return allowed;
  const bool is_unlimited = setting != settings.end() && limit < 1;
  return is_unlimited ? measured : std::min(allowed, measured);
}

std::string WhyFullCopy(const Plan& plan, const World& world) {
  if (plan.own_repository.empty()) return "a full copy: the repository has no snapshot to build on";
  std::string text = "a full copy into a new repository";
  if (!CanShareRepository(plan.request, world.cluster)) return text;
  return text + "; with snapshot.upgrade_folder: auto in the cluster file, only what changed " +
         "since the last snapshot in " + plan.spec.snapshot.repository + " is copied";
}

}  // namespace

Millis ExpectedRestoreTime(const Plan& upgrade) {
  const auto nodes = std::ranges::count_if(upgrade.members, [](const PlannedMember& one) {
    NodeView node;
    node.roles = one.roles;
    return node.HoldsData();
  });
  const double rate = kDefaultNodeRate * std::max(1.0, static_cast<double>(nodes));
  return std::chrono::seconds(static_cast<int64_t>(
      static_cast<double>(upgrade.snapshot_cost.total_bytes.value_or(0)) / rate));
}

SnapshotCost EstimateSnapshot(const Plan& plan, const World& world, const History& history) {
  SnapshotCost cost{.total_bytes = BytesBeyond({}, world.cluster)};
  if (!world.cluster_error.empty() || !cost.total_bytes) {
    return {.basis = "the cluster did not report the size of every index"};
  }
  if (!world.snapshot_base) {
    cost.basis = "the repository was not read";
    return cost;
  }
  const SnapshotBase& base = *world.snapshot_base;
  if (!base.error.empty()) {
    cost.basis = base.error;
    return cost;
  }
  cost.copy_bytes = BytesBeyond(base, world.cluster);
  cost.basis = base.name.empty() ? WhyFullCopy(plan, world)
                                 : "the change in index sizes since snapshot " + base.name +
                                       " of " + FormatTime(base.started_at) + "; merges add to it";
  const double seconds = static_cast<double>(cost.copy_bytes.value_or(0)) /
                         BytesPerSecond(plan, world.cluster, history);
  const bool was_faster = history.snapshot > Millis(0) && history.snapshot < kSnapshotOverhead;
  cost.expected = (was_faster ? history.snapshot : kSnapshotOverhead) +
                  Millis(static_cast<Millis::rep>(seconds * 1000));
  return cost;
}

}  // namespace drover::rollout
