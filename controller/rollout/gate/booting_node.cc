#include "controller/rollout/gate/booting_node.h"

#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {

std::string WhyAwaitBoot(const Engine& e, int i, const World& world, Time waiting_since) {
  constexpr Millis kShortestBoot{2'000};
  constexpr Millis kLongestWait{60'000};
  if (e.now() - waiting_since >= kLongestWait) return "";
  const PlannedMember& node = e.planned(i);
  const auto* reported = ReportOf(world, node);
  if (reported == nullptr || NodeOf(e, i, world.cluster.nodes) != nullptr) return "";
  const health::ContainerFacts container = FactsOf(*reported, e.now());
  const bool boots = container.state == "running" && container.age > kShortestBoot &&
                     container.age < e.rules().join_timeout &&
                     HealthOf(*reported, e.now()).cause != health::Cause::kHangs;
  const std::string shard = boots ? ShardWithoutCopy(world.cluster) : "";
  return shard.empty() ? "" : node.name + " is starting, and may have the only copy of " + shard;
}

}  // namespace drover::rollout
