#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::Node;
using testing::Project;
using testing::RunOne;

World WithSeeds(const std::string& seeds) {
  World world = HealthyWorld();
  for (const std::string n : {"1", "2", "3"}) {
    NodeView& node = Node(world, "os-" + n);
    node.ip = node.host = "192.0.2." + n;
    node.transport_address = node.ip + ":9300";
  }
  ServiceView& service = Project(world, "h2").services[0];
  service.environment["discovery.seed_hosts"] = seeds;
  service.container->hostname = "c0ffee";
  service.container->addresses = {"172.18.0.5"};
  return world;
}

TEST(P34Test, SeedsThatNameOnlyTheMemberItselfBlock) {
  for (const char* seeds :
       {"os-2", "192.0.2.2:9300", "192.0.2.2", "opensearch", "opensearch-h2:9300", "c0ffee",
        "172.18.0.5:9300", "os-2, 192.0.2.2:9300", R"(["os-2","opensearch"])", "localhost", "h2"}) {
    const CheckResult result = RunOne("P34", WithSeeds(seeds));
    ExpectBlocks(
        result,
        "os-2 would not discover other nodes: discovery.seed_hosts lists only the node itself");
    EXPECT_NE(result.remedy.find("os-1"), std::string::npos);
  }
  PlanRequest restart;
  restart.kind = Kind::kRestart;
  ExpectBlocks(RunOne("P34", WithSeeds("os-2"), HealthySpec(), restart), "os-2");
}

TEST(P34Test, OneOtherNameIsEnough) {
  for (const char* seeds : {"os-2,os-1", "192.0.2.3:9300", "search.example:9300", ""}) {
    ExpectPasses(RunOne("P34", WithSeeds(seeds)), "");
  }
}

TEST(P34Test, SettingsInAMountedFileCountToo) {
  World world = WithSeeds("");
  Project(world, "h2").services[0].environment.erase("discovery.seed_hosts");
  Node(world, "os-2").settings["discovery.seed_hosts"] = "192.0.2.2:9300";
  ExpectBlocks(RunOne("P34", world), "os-2");
  Node(world, "os-2").settings["discovery.seed_providers"] = "file";
  ExpectPasses(RunOne("P34", world), "");
}

// Nodes in their host's network differ by their ports.
TEST(P34Test, AnotherNodeBehindTheSameAddressIsAnother) {
  World world = WithSeeds("192.0.2.2:9301");
  Node(world, "os-3").transport_address = "192.0.2.2:9301";
  ExpectPasses(RunOne("P34", world), "");
}

TEST(P34Test, AClusterOfOneManagerHasNobodyToFind) {
  World world = WithSeeds("os-2");
  for (const char* name : {"os-1", "os-3"}) Node(world, name).roles = {"data"};
  ExpectPasses(RunOne("P34", world), "");
}

}  // namespace
}  // namespace drover::rollout
