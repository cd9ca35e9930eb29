#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectNotChecked;
using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthyWorld;
using testing::Node;
using testing::Project;
using testing::RunOne;

TEST(P25Test, ALowMapCount) {
  World world = HealthyWorld();
  world.hosts[1].kernel_settings["vm.max_map_count"] = "65530";
  ExpectBlocks(RunOne("P25", world), "vm.max_map_count of h2 is 65530");
  Node(world, "os-2").settings["node.store.allow_mmap"] = "false";
  ExpectPasses(RunOne("P25", world), "262144");
}

TEST(P25Test, ANodeThatIsAloneStartsAllTheSame) {
  World world = HealthyWorld();
  world.hosts[1].kernel_settings["vm.max_map_count"] = "65530";
  Node(world, "os-2").settings["discovery.type"] = "single-node";
  ExpectWarns(RunOne("P25", world), "vm.max_map_count of h2 is 65530");
  // Its next container would no longer be alone.
  Project(world, "h2").services[0].environment["discovery.type"] = "multi-node";
  ExpectBlocks(RunOne("P25", world), "h2");
}

TEST(P25Test, ANodeOnLoopbackAloneStartsAllTheSame) {
  World world = HealthyWorld();
  world.hosts[1].kernel_settings["vm.max_map_count"] = "65530";
  Node(world, "os-2").transport_address = "127.0.0.1:9300";
  StartView& start = world.inspection.starts["id-2"];
  start.bound_addresses = {"127.0.0.1:9300", "[::1]:9300"};
  ExpectWarns(RunOne("P25", world), "h2");
  start.bound_addresses = {"0.0.0.0:9300"};
  ExpectBlocks(RunOne("P25", world), "h2");
}

TEST(P25Test, EachLimitHasItsRemedy) {
  World world = HealthyWorld();
  world.hosts[0].kernel_settings["vm.max_map_count"] = "65530";
  Node(world, "os-3").max_file_descriptors = 1024;
  const CheckResult result = RunOne("P25", world);
  EXPECT_NE(result.remedy.find("sysctl -w vm.max_map_count=262144"), std::string::npos);
  EXPECT_NE(result.remedy.find("nofile"), std::string::npos);
}

TEST(P25Test, FewOpenFiles) {
  World world = HealthyWorld();
  Node(world, "os-3").max_file_descriptors = 1024;
  ExpectBlocks(RunOne("P25", world), "os-3 is limited to 1024 open files");
}

TEST(P25Test, WhatIsNotKnownIsNoPass) {
  World world = HealthyWorld();
  world.hosts[0].kernel_settings.clear();
  ExpectNotChecked(RunOne("P25", world), "vm.max_map_count of h1");
  world = HealthyWorld();
  Node(world, "os-1").max_file_descriptors.reset();
  ExpectNotChecked(RunOne("P25", world), "the open file limit of os-1");
}

}  // namespace
}  // namespace drover::rollout
