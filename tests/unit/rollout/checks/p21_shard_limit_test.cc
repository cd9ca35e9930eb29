#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectNotChecked;
using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthyWorld;
using testing::RunOne;

CheckResult With(int shards, int limit) {
  World world = HealthyWorld();
  world.cluster.indices[0].shards = shards;
  world.cluster.indices[0].replicas = 0;
  world.cluster.max_shards_per_node = limit;
  return RunOne("P21", world);
}

TEST(P21Test, TheLimitNowAndWithAMemberDown) {
  ExpectPasses(With(199, 100), "199 shards");
  ExpectWarns(With(200, 100), "200 while a node is down");
  ExpectBlocks(With(300, 100), "allows 300 on 3 data nodes");
}

TEST(P21Test, ALimitThatIsNotKnownIsNoPass) {
  World world = HealthyWorld();
  world.cluster.max_shards_per_node.reset();
  ExpectNotChecked(RunOne("P21", world), "not known");
}

// Three data nodes and a warm one, with so many shards of searchable snapshots beside the 200
// others.
CheckResult WithMounted(int shards, std::optional<int> limit) {
  World world = HealthyWorld();
  NodeView warm = world.cluster.nodes.front();
  warm.id = "id-4";
  warm.name = "os-4";
  warm.roles = {"warm"};
  world.cluster.nodes.push_back(warm);
  world.cluster.indices[0].shards = 199;
  world.cluster.indices[0].replicas = 0;
  IndexView mounted = world.cluster.indices[0];
  mounted.name = "mounted";
  mounted.shards = shards;
  mounted.settings["index.store.type"] = "remote_snapshot";
  world.cluster.indices.push_back(mounted);
  world.cluster.max_shards_per_node = 100;
  world.cluster.max_remote_shards_per_node = limit;
  return RunOne("P21", world);
}

TEST(P21Test, SearchableSnapshotsHaveALimitOfTheirOwn) {
  ExpectPasses(WithMounted(500, 1000), "199 shards; cluster.max_shards_per_node 100 allows 300");
  ExpectWarns(WithMounted(1000, 1000), "cluster.max_remote_capable_shards_per_node 1000");
}

TEST(P21Test, BeforeThatTheyCountWithTheOthersOnAllNodes) {
  ExpectPasses(WithMounted(100, std::nullopt),
               "299 shards; cluster.max_shards_per_node 100 allows 400");
  ExpectBlocks(WithMounted(201, std::nullopt), "400 shards");
}

TEST(P21Test, SearchReplicasAreShardsToo) {
  World world = HealthyWorld();
  world.cluster.indices[0].shards = 50;
  world.cluster.indices[0].settings["index.number_of_search_replicas"] = "2";
  ExpectPasses(RunOne("P21", world), "200 shards");
}

}  // namespace
}  // namespace drover::rollout
