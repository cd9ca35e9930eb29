#include <algorithm>
#include <map>
#include <string>

#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/grouping.h"
#include "controller/rollout/planning/zones.h"

namespace drover::rollout {
namespace {

// Bytes of the started copies in each zone; those of one index count as alike.
std::map<std::string, uint64_t> BytesByZone(const ClusterObservation& cluster,
                                            const std::string& attribute) {
  std::map<std::string, std::string> zones;  // by node
  for (const NodeView& node : cluster.nodes) {
    const std::string zone = AttributeOf(node, attribute);
    if (node.HoldsData() && !zone.empty()) zones[node.id] = zone;
  }
  std::map<std::string, std::map<std::string, uint64_t>> copies;  // index → zone → count
  std::map<std::string, uint64_t> bytes;
  for (const auto& [node, zone] : zones) bytes[zone] = 0;
  for (const ShardView& shard : cluster.shards) {
    const auto zone = zones.find(shard.node_id);
    if (shard.state == ShardState::kStarted && zone != zones.end()) {
      ++copies[shard.index][zone->second];
    }
  }
  for (const IndexView& index : cluster.indices) {
    uint64_t all = 0;
    for (const auto& [zone, count] : copies[index.name]) all += count;
    for (const auto& [zone, count] : copies[index.name]) {
      bytes[zone] += index.store_bytes / all * count;
    }
  }
  return bytes;
}

std::string UpTo(uint64_t bytes) {
  constexpr uint64_t kGiga = 1'000'000'000;
  return bytes < kGiga ? "" : ", up to " + std::to_string(bytes / kGiga) + " GB,";
}

Finding RunP41(const CheckInput& in) {
  if (MostMembers(in.spec.rules, in.spec.members.size()) < 2) {
    return Pass("nodes restart one at a time");
  }
  const ClusterObservation& cluster = in.world.cluster;
  const std::vector<std::string> attributes = AwarenessAttributes(cluster);
  if (attributes.empty()) return Pass("shard allocation awareness is not configured");
  const std::string& attribute = attributes.front();
  if (IsForced(cluster, attribute))
    return Pass("forced awareness is configured for the " + attribute + " attribute");
  const auto bytes = BytesByZone(cluster, attribute);
  if (bytes.size() < 2) return Pass("there is only one " + attribute);
  uint64_t most = 0;
  std::string values;
  for (const auto& [zone, size] : bytes) {
    most = std::max(most, size);
    values += (values.empty() ? "" : ",") + zone;
  }
  return Warn("if a whole " + attribute + " failed to restart, all its shard copies" + UpTo(most) +
                  " would be rebuilt in the others",
              PutClusterSettings("persistent", {{ForcedValuesSetting(attribute), values}}) +
                  " leaves them unassigned instead");
}

}  // namespace

Check P41() {
  return {
      .id = "P41",
      .title = "Forced zone awareness",
      .asks =
          "rules.max_unavailable; the shard allocation awareness attribute and its forced values",
      .repeat = Repeat::kOnce,
      .run = &RunP41};
}

}  // namespace drover::rollout
