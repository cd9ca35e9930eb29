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

TEST(P34Test, AddressesThatNoOtherNodeHasBlock) {
  for (const char* seeds : {"192.0.2.91:9300,192.0.2.92", "os-2,192.0.2.91", "192.0.2.1:9400"}) {
    const CheckResult result = RunOne("P34", WithSeeds(seeds));
    ExpectBlocks(result, "discovery.seed_hosts has no address of another node");
    EXPECT_NE(result.remedy.find("os-1 at 192.0.2.1:9300"), std::string::npos);
  }
}

TEST(P34Test, WhatMayLeadToANodeDoesNotBlock) {
  for (const char* seeds :
       {"192.0.2.91,old-name", "203.0.113.7", "192.0.2.1:9299-9301", "[fd00::1]:9300"})
    ExpectPasses(RunOne("P34", WithSeeds(seeds)), "");
  const std::vector<void (*)(World&)> doubts = {
      [](World& world) { Project(world, "h1").services[0].container->addresses = {"192.0.2.91"}; },
      [](World& world) {
        Project(world, "h1").services[0].container->ports = {{"192.0.2.91", 9300, 9300}};
      },
      [](World& world) { Project(world, "h1").services[0].container->host_network = true; },
      [](World& world) {
        Project(world, "h1").services[0].differences = {
            {DifferenceKind::kVariable, "network.publish_host", "192.0.2.1", "192.0.2.91"}};
      },
      [](World& world) {
        Project(world, "h2").services[0].comparison = {.edited_files = {"/srv/opensearch.yml"}};
      },
      [](World& world) {
        Project(world, "h2").services[0].environment["discovery.seed_providers"] = "file";
      },
      [](World& world) { world.cluster.nodes.emplace_back().id = "outside"; },
      [](World& world) {
        for (NodeView& node : world.cluster.nodes) node.uptime = Millis(9'000);
        Node(world, "os-2").uptime = Millis(1'000);
        Node(world, "os-2").settings["discovery.seed_hosts"] = "192.0.2.91";
      }};
  for (size_t i = 0; i < doubts.size(); ++i) {
    SCOPED_TRACE(i);
    World world = WithSeeds("192.0.2.91");
    doubts[i](world);
    ExpectPasses(RunOne("P34", world), "");
  }
}

TEST(P34Test, APortOnAllAddressesIsReachedAtEachOfItsHost) {
  World world = WithSeeds("192.0.2.91");
  Project(world, "h1").services[0].container->ports = {{"0.0.0.0", 9300, 9300}};
  HostView& host = *std::ranges::find(world.hosts, "h1", &HostView::name);
  host.addresses = {"192.0.2.1"};
  ExpectBlocks(RunOne("P34", world), "has no address of another node");
  host.addresses.insert("192.0.2.91");
  ExpectPasses(RunOne("P34", world), "");
}

TEST(P34Test, AClusterOfOneManagerHasNobodyToFind) {
  World world = WithSeeds("os-2");
  for (const char* name : {"os-1", "os-3"}) Node(world, name).roles = {"data"};
  ExpectPasses(RunOne("P34", world), "");
}

}  // namespace
}  // namespace drover::rollout
