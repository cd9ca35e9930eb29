#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::HealthyWorld;
using testing::RunOne;

TEST(P6Test, Leftovers) {
  for (const auto& [name, value] :
       std::map<std::string, std::string>{{"cluster.routing.allocation.enable", "primaries"},
                                          {"cluster.routing.rebalance.enable", "none"},
                                          {"cluster.routing.allocation.exclude._name", "os-2"},
                                          {"cluster.blocks.read_only", "true"},
                                          {"archived.plugins.x", "1"}}) {
    World world = HealthyWorld();
    world.cluster.persistent_settings[name] = value;
    ExpectBlocks(RunOne("P6", world), name);
    world = HealthyWorld();
    world.cluster.transient_settings[name] = value;
    ExpectBlocks(RunOne("P6", world), "transient " + name);
  }
}

// Each call is taken only once those before it were.
TEST(P6Test, TheCallsAreWholeAndInTheirOrder) {
  World world = HealthyWorld();
  world.cluster.persistent_settings = {{"archived.plugins.x", "1"},
                                       {"archived.plugins.y", "1"},
                                       {"cluster.blocks.read_only", "true"},
                                       {"cluster.routing.allocation.enable", "none"},
                                       {"cluster.routing.rebalance.enable", "none"}};
  world.cluster.transient_settings = {{"cluster.routing.allocation.exclude._name", "os-2"}};
  EXPECT_NE(
      RunOne("P6", world)
          .remedy.find(
              R"(PUT _cluster/settings {"persistent": {"archived.*": null}}, then )"
              R"(PUT _cluster/settings {"persistent": {"cluster.blocks.read_only": null}}, then )"
              R"(PUT _cluster/settings {"persistent": {"cluster.routing.allocation.enable": null, )"
              R"("cluster.routing.rebalance.enable": null}}, then )"
              R"(PUT _cluster/settings {"transient": )"
              R"({"cluster.routing.allocation.exclude._name": null}})"),
      std::string::npos)
      << RunOne("P6", world).remedy;
}

TEST(P6Test, ATransientValueWouldBeatOurs) {
  World world = HealthyWorld();
  world.cluster.transient_settings["cluster.routing.allocation.enable"] = "all";
  ExpectBlocks(RunOne("P6", world), "transient cluster.routing.allocation.enable=all");
  world = HealthyWorld();
  world.cluster.persistent_settings["cluster.routing.allocation.enable"] = "all";
  EXPECT_EQ(RunOne("P6", world).verdict, Verdict::kPass);
}

TEST(P6Test, TheRemedyEndsWithCompleteCommandsThatNeedNoCompose) {
  World world = testing::HealthyWorld();
  testing::Project(world, "h1").services[0].container->name = "os_1";
  world.cluster.persistent_settings = {{"archived.a", "1"}, {"cluster.blocks.read_only", "true"}};
  ClusterSpec spec = testing::HealthySpec();
  spec.endpoints = {"agent+http://h1/search/opensearch:9201"};
  PlanRequest request = testing::UpgradeRequest();
  request.waivers = {{"P6", "its refusal must not follow the script", "alice"}};
  const std::string put =
      "docker exec os_1 curl -sS -X PUT http://localhost:9201/_cluster/settings "
      "-H 'Content-Type: application/json' -d ";
  EXPECT_THAT(
      testing::RunOne("P6", world, spec, request).remedy,
      ::testing::EndsWith("\n\n" + put + R"('{"persistent": {"archived.*": null}}')" + " &&\n" +
                          put + R"('{"persistent": {"cluster.blocks.read_only": null}}')"));
  spec.auth.username = "admin";
  EXPECT_THAT(testing::RunOne("P6", world, spec).remedy,
              ::testing::HasSubstr("docker exec -it os_1 curl -sS -u admin -X"));
}

TEST(P6Test, ATransientSecretBlocksAFullClusterRestart) {
  World world = testing::HealthyWorld();
  world.cluster.transient_settings["plugins.x.password"] = "hunter2";
  PlanRequest request = testing::UpgradeRequest();
  EXPECT_EQ(testing::RunOne("P6", world, testing::HealthySpec(), request).verdict, Verdict::kPass);
  request.strategy = Strategy::kFull;
  const CheckResult result = testing::RunOne("P6", world, testing::HealthySpec(), request);
  testing::ExpectBlocks(result, "plugins.x.password");
  EXPECT_FALSE((result.evidence + result.remedy).contains("hunter2"));
}

}  // namespace
}  // namespace drover::rollout
