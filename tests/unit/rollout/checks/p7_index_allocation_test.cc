#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::Node;
using testing::RunOne;
using testing::UpgradeRequest;

constexpr char kPrefix[] = "index.routing.allocation.";

// "logs" has a copy of each of its two shards on os-2, one on os-1 and one on os-3.
World With(const std::string& setting, const std::string& value) {
  World world = HealthyWorld();
  for (const std::string n : {"1", "2", "3"}) {
    NodeView& node = Node(world, "os-" + n);
    node.ip = "192.0.2." + n;
    node.host = "host-" + n;
    node.transport_address = "198.51.100." + n + ":9300";
    node.attributes = {{"box", n == "3" ? "warm" : "hot"}};
  }
  world.cluster.indices[0].settings[kPrefix + setting] = value;
  return world;
}

TEST(P7Test, AnIndexThatOneNodeAloneMayHave) {
  const CheckResult result = RunOne("P7", With("require._name", "os-1"));
  ExpectBlocks(result, "logs (index.routing.allocation.require._name=os-1)");
  EXPECT_NE(
      result.remedy.find(R"(PUT logs/_settings {"index.routing.allocation.require._name": null})"),
      std::string::npos)
      << result.remedy;
}

// Notes of the server, which takes them off by nobody's order.
TEST(P7Test, WhatTheServerNotesIsNoRestriction) {
  ExpectPasses(RunOne("P7", With("initial_recovery._id", "uAIU")), "");
  ExpectPasses(RunOne("P7", With("include._tier_preference", "data_content")), "");
  ExpectPasses(RunOne("P7", With("require._tier", "data_hot")), "");
}

TEST(P7Test, AttributesThatLeaveAnotherNode) {
  World world = With("require.box", "hot");
  // Its third copy moved away when the filter was set.
  world.cluster.shards.back().node_id = "id-1";
  ExpectPasses(RunOne("P7", world), "");
  Node(world, "os-1").attributes["box"] = "warm";
  ExpectBlocks(RunOne("P7", world), "could not be allocated again");
}

TEST(P7Test, FiltersMeanNodesAsOpenSearchReadsThem) {
  for (const auto& [setting, value] :
       std::map<std::string, std::string>{{"include._name", "os-*"},
                                          {"include._ip", "192.0.2.1, 198.51.100.2,192.0.2.3"},
                                          {"include._host", "host-1,192.0.2.2,host-3"},
                                          {"include._id", "id-1,id-2,id-3"},
                                          {"require._publish_ip", "198.51.100.*"},
                                          {"exclude._host_ip", "198.51.100.1"},
                                          {"exclude.rack", "r1"},
                                          {"require.box", ""}}) {
    ExpectPasses(RunOne("P7", With(setting, value)), "");
  }
  for (const auto& [setting, value] :
       std::map<std::string, std::string>{{"include._name", "os-2"},
                                          {"exclude._name", "os-1,os-3"},
                                          {"require._name", "os-1,os-2"},
                                          {"require.rack", "r1"},
                                          {"include._host_ip", "198.51.100.1"},
                                          {"exclude.box", "h*t"}}) {
    ExpectBlocks(RunOne("P7", With(setting, value)), setting + "=" + value);
  }
}

TEST(P7Test, TheClustersOwnFiltersCountToo) {
  World world = With("include._name", "os-1,os-2");
  world.cluster.shards.back().node_id = "id-1";
  ExpectPasses(RunOne("P7", world), "");
  world.cluster.persistent_settings["cluster.routing.allocation.require.box"] = "warm";
  ExpectBlocks(RunOne("P7", world), "include._name=os-1,os-2");
}

TEST(P7Test, MoreCopiesOnANodeThanItMayTakeBack) {
  ExpectPasses(RunOne("P7", With("total_shards_per_node", "2")), "");
  // os-2 has two; with one each on the others there is no room for the second.
  ExpectBlocks(RunOne("P7", With("total_shards_per_node", "1")), "its shard copies on os-2");
  ExpectPasses(RunOne("P7", With("total_shards_per_node", "-1")), "");
}

TEST(P7Test, AnIndexWithoutAllocation) {
  const CheckResult result = RunOne("P7", With("enable", "primaries"));
  ExpectBlocks(result, "index.routing.allocation.enable=primaries");
  EXPECT_NE(result.remedy.find(R"({"index.routing.allocation.enable": null})"), std::string::npos);
  ExpectPasses(RunOne("P7", With("enable", "all")), "");
}

TEST(P7Test, OnlyMembersThatGoAwayAreLookedAt) {
  const World world = With("exclude._name", "os-2,os-3");
  PlanRequest restart;
  restart.kind = Kind::kRestart;
  restart.members = {"os-1"};
  ExpectPasses(RunOne("P7", world, HealthySpec(), restart), "");
  restart.members = {"os-2"};
  ExpectBlocks(RunOne("P7", world, HealthySpec(), restart), "its shard copies on os-2");
}

TEST(P7Test, AnIndexOnTheOnlyWarmNodeNeedsOneWaiver) {
  World world = With("require.box", "warm");
  world.cluster.indices[0].replicas = 0;
  std::erase_if(world.cluster.shards, [](const ShardView& shard) { return !shard.primary; });
  for (ShardView& shard : world.cluster.shards) shard.node_id = "id-3";
  ExpectBlocks(RunOne("P16", world), "logs");
  ExpectPasses(RunOne("P7", world), "");
  PlanRequest request = UpgradeRequest();
  request.waivers = {{"P16", "warm logs can wait", "alice"}};
  EXPECT_TRUE(MakePlan(PlanId("p"), request, HealthySpec(), world, {}).value().Startable());
}

TEST(P7Test, OneNodeIsNoRestriction) {
  World world = With("require.box", "hot");
  world.cluster.nodes.resize(1);
  world.cluster.shards.clear();
  ClusterSpec spec = testing::HealthySpec();
  spec.members.resize(1);
  ExpectPasses(RunOne("P7", world, spec), "");
}

}  // namespace
}  // namespace drover::rollout
