#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::HealthyWorld;
using testing::RunOne;

TEST(P1Test, TwoClusters) {
  World world = HealthyWorld();
  world.cluster.endpoints[2].cluster_uuid = "uuid-2";
  ExpectBlocks(RunOne("P1", world), "uuid-2");
}

TEST(P1Test, NotFormed) {
  World world = HealthyWorld();
  for (EndpointView& endpoint : world.cluster.endpoints) endpoint.cluster_uuid = "_na_";
  ExpectBlocks(RunOne("P1", world), "not formed");
}

TEST(P1Test, NoAnswerDoesNotMeanNotFormed) {
  World world = HealthyWorld();
  for (EndpointView& endpoint : world.cluster.endpoints) endpoint.error = "timed out";
  ExpectBlocks(RunOne("P1", world), "(timed out)");
}

TEST(P1Test, ALostQuorumIsNotBlamedOnTheEndpoints) {
  World world = HealthyWorld();
  world.cluster_error = "answered 503: OpenSearch Security not initialized";
  world.cluster_fault = AccessFault::kNoManager;
  EXPECT_THAT(RunOne("P1", world).remedy, ::testing::HasSubstr("delete no volume"));
}

TEST(P1Test, ADeadEndpointWarns) {
  World world = HealthyWorld();
  world.cluster.endpoints[1].error = "connection refused";
  EXPECT_EQ(RunOne("P1", world).verdict, Verdict::kWarn);
}

ClusterSpec ThroughAgents() {
  ClusterSpec spec = testing::HealthySpec();
  spec.endpoints = {"agent+https://h1/search/os:9200"};
  return spec;
}

TEST(P1Test, AClosedPortIsNamedWithTheWayThroughTheAgents) {
  World world = HealthyWorld();
  world.cluster_error = "no connection: Connection refused";
  world.cluster_fault = AccessFault::kNoConnection;
  for (auto& [key, project] : world.projects) {
    ContainerView& container = project.services[0].container.emplace();
    container.state = "running";
    container.ports = {{"127.0.0.1", 9200, 9200}, {"", 9300, 9300}};
  }
  EXPECT_THAT(RunOne("P1", world).remedy, ::testing::HasSubstr("that way, add reach: [9200]"));
  for (auto& [key, project] : world.projects) project.services[0].container->ports[0].host_ip = "";
  EXPECT_THAT(RunOne("P1", world).remedy, ::testing::StartsWith("check endpoints"));
}

TEST(P1Test, ARefusedTunnelWarnsUntilNoMemberIsLeft) {
  World world = HealthyWorld();
  world.cluster.endpoints[1].error = "no tunnel: host h2: set reach: [9200]";
  world.cluster_fault = world.cluster.endpoints[1].fault = AccessFault::kNoTunnel;
  const CheckResult some = RunOne("P1", world, ThroughAgents());
  EXPECT_EQ(some.verdict, Verdict::kWarn);
  EXPECT_THAT(some.remedy, ::testing::HasSubstr("on its host"));
  world.cluster_error = world.cluster.endpoints[1].error;
  ExpectBlocks(RunOne("P1", world, ThroughAgents()), "host h2: set reach");
}

TEST(P1Test, SaysThatCertificatesAreNotVerified) {
  ClusterSpec spec = ThroughAgents();
  EXPECT_EQ(RunOne("P1", HealthyWorld(), spec).verdict, Verdict::kPass);
  spec.tls.trust_agent = true;
  const CheckResult result = RunOne("P1", HealthyWorld(), spec);
  EXPECT_EQ(result.verdict, Verdict::kPass);
  EXPECT_THAT(result.evidence, ::testing::HasSubstr("not verified"));
}

TEST(P1Test, APrintedRequestSaysHowToSendItIfThePortMayBeClosed) {
  World world = HealthyWorld();
  world.cluster.persistent_settings["cluster.routing.allocation.enable"] = "none";
  const auto how = ::testing::HasSubstr("com.docker.compose.service=os) curl -sS -k");
  EXPECT_THAT(RunOne("P6", world, ThroughAgents()).remedy, how);
  EXPECT_THAT(RunOne("P6", world).remedy, ::testing::Not(::testing::HasSubstr("curl")));
}

TEST(P1Test, TheCommandForARequestIsFilledIn) {
  World world = HealthyWorld();
  world.cluster.last_committed_config = world.cluster.last_accepted_config = {"gone"};
  EXPECT_THAT(
      RunOne("P5", world, ThroughAgents()).remedy,
      ::testing::ContainsRegex("-X POST '[^ ]*exclusions.node_ids=gone'; for the next request: "
                               "docker exec .* -X DELETE '[^ ]*wait_for_removal=false'$"));
}

}  // namespace
}  // namespace drover::rollout
