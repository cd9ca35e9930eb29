#include <gtest/gtest.h>
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P45Test, OnlyALostPortOfAnEndpointBlocks) {
  World world = HealthyWorld();
  ServiceView& service = Project(world, "h2").services[0];
  service.container.emplace().ports = {{"0.0.0.0", 32768, 9200, true}};
  service.comparison.emplace().lost_ports = {32768};
  ExpectPasses(RunOne("P45", world), "no endpoint");
  world.cluster.endpoints[1].url = "http://192.0.2.2:32768";
  ExpectBlocks(RunOne("P45", world), "ephemeral port 32768");
  Project(world, "h1").services[0].differences = {
      {DifferenceKind::kVariable, "http.port", "", "9201"}};
  ExpectBlocks(RunOne("P45", world), "changes http.port");
}

TEST(P45Test, AnAgentFollowsAnEphemeralPortButNotAnotherHttpPort) {
  World world = HealthyWorld();
  world.cluster.endpoints[1].url = "agent+http://h2/search/os:9200";
  ServiceView& service = Project(world, "h2").services[0];
  service.container.emplace().ports = {{"127.0.0.1", 9200, 9200, true}};
  service.comparison.emplace().lost_ports = {9200};
  ExpectPasses(RunOne("P45", world), "no endpoint");
  service.container->ports[0].ephemeral = false;
  EXPECT_EQ(RunOne("P45", world).verdict, Verdict::kWarn);
  service.differences = {{DifferenceKind::kVariable, "http.port", "", "9201"}};
  ExpectBlocks(RunOne("P45", world), "changes http.port");
}

}  // namespace
}  // namespace drover::rollout::testing
