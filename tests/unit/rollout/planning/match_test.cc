// Which node a member is, where neither file nor host name says it.
#include "controller/rollout/planning/match.h"

#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::HealthySpec;
using testing::HealthyWorld;
using testing::Node;
using testing::Project;

// Settings in a mounted opensearch.yml: the service itself names nothing.
World WithoutNames() {
  World world = HealthyWorld();
  for (const std::string n : {"1", "2", "3"}) {
    ServiceView& service = Project(world, "h" + n).services.front();
    service.environment.clear();
    service.container->hostname = "c0ffee" + n;
    service.container->addresses = {"172.18.0.1" + n};
    Node(world, "os-" + n).transport_address = "172.18.0.1" + n + ":9300";
  }
  return world;
}

TEST(MatchTest, ByTheAddressInABridgeNetwork) {
  const World world = WithoutNames();
  const ClusterSpec spec = HealthySpec();
  const auto matches = MatchMembers(spec, world);
  ASSERT_NE(matches[1].node, nullptr) << matches[1].problem;
  EXPECT_EQ(matches[1].node->name, "os-2");
}

TEST(MatchTest, ByTheAddressOfTheNodeWhereItPublishesAnother) {
  World world = WithoutNames();
  Node(world, "os-2").transport_address = "[fd00::2]:9300";
  Project(world, "h2").services.front().container->addresses = {"192.0.2.99", "fd00::2"};
  const ClusterSpec spec = HealthySpec();
  EXPECT_EQ(MatchMembers(spec, world)[1].Name(), "os-2");
}

// Each host has its own bridge: an address that two nodes have says nothing.
TEST(MatchTest, AnAddressOfSeveralNodesIsNotGuessed) {
  World world = WithoutNames();
  Node(world, "os-3").transport_address = Node(world, "os-2").transport_address;
  const ClusterSpec spec = HealthySpec();
  EXPECT_EQ(MatchMembers(spec, world)[1].node, nullptr);
}

// node.name=${HOSTNAME}: the configuration has the text, the node its host name.
TEST(MatchTest, ANameThatTheNodeFillsInItself) {
  World world = WithoutNames();
  Project(world, "h2").services.front().environment["node.name"] = "${HOSTNAME}";
  const ClusterSpec spec = HealthySpec();
  EXPECT_EQ(MatchMembers(spec, world)[1].Name(), "os-2");
}

TEST(MatchTest, ANodeThatTheClusterFileNamesIsTakenAtItsWord) {
  const World world = WithoutNames();
  ClusterSpec spec = HealthySpec();
  spec.members[1].node = "os-9";
  EXPECT_EQ(MatchMembers(spec, world)[1].node, nullptr);
}

TEST(UnlistedNodes, AMemberThatIsNotRecognizedDoesNotMakeItsNodeUnlisted) {
  World world = testing::HealthyWorld();
  ClusterSpec spec = testing::HealthySpec();
  const auto unlisted = [&] { return UnlistedNodes(MatchMembers(spec, world), world.cluster); };
  using Names = std::vector<std::string>;
  world.hosts[0].connected = false;
  EXPECT_EQ(unlisted(), Names());
  const MemberSpec third = spec.members.back();
  spec.members.pop_back();
  EXPECT_EQ(unlisted(), Names({"os-1", "os-3"}));
  spec.members[0].node = "os-1";
  EXPECT_EQ(unlisted(), Names({"os-3"}));
  spec.members.push_back(third);
  spec.members.back().node = "replaced";
  EXPECT_EQ(unlisted(), Names({"os-3"})) << "although the counts agree";
}

}  // namespace
}  // namespace drover::rollout
