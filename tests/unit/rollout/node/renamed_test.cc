// A node is the one that it was by its id: without node.name each new container brings another
// name.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/match.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using testing::kNew;
using testing::Node;
using Boot = Harness::Member::Boot;

// What the cluster answers, with other names for the members whose container was made anew.
void Rename(const Harness& h, std::vector<NodeView>* nodes) {
  for (NodeView& node : *nodes) {
    const auto it = h.members.find(node.name);
    if (it == h.members.end() || !it->second.container) continue;
    if (it->second.container->id.starts_with("new-")) node.name = it->second.container->id;
  }
}

class RenamedTest : public ::testing::Test {
 protected:
  RenamedTest() {
    h.override = [this](const Outstanding& action) -> std::optional<EventBody> {
      if (std::holds_alternative<ReadNodes>(action.action)) {
        NodesSeen seen{action.id, h.Now().cluster.nodes, ""};
        Rename(h, &seen.nodes);
        return seen;
      }
      if (!std::holds_alternative<ObserveWorld>(action.action)) return std::nullopt;
      World world = h.Now();
      Rename(h, &world.cluster.nodes);
      return Observed{action.id, std::move(world)};
    };
  }
  Harness h;
};

TEST_F(RenamedTest, AnUpgradeKnowsItsMembersByTheirIds) {
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("all 3 nodes at")));
  EXPECT_EQ(h.most_down, 1u);
}

TEST_F(RenamedTest, ASecondResumeWorksAndAnAbortEnds) {
  h.Ask(Request::kStart);
  h.members["os-3"].boot = Boot::kCrashes;
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  for (int i = 0; i < 2; ++i) {
    h.Ask(Request::kResume);
    h.Run();
    ASSERT_EQ(h.rollout().phase, Phase::kPaused);
    EXPECT_THAT(h.rollout().reason, HasSubstr("os-3"));
  }
  h.members["os-3"].boot = Boot::kJoins;
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_THAT(h.rollout().outcome, Contains(AllOf(HasSubstr("os-2"), HasSubstr(kNew))));
  EXPECT_EQ(h.Count("StopService os-2"), 1);
}

TEST(Renamed, APlanIsNotStaleBecauseOfIt) {
  const ClusterSpec spec = testing::HealthySpec();
  World world = testing::HealthyWorld();
  const auto planned = Fingerprint(spec, world);
  Node(world, "os-1").name = "3f2a9c";  // the elected cluster manager
  EXPECT_THAT(Differences(planned, NamedAsPlanned(planned, Fingerprint(spec, world))), IsEmpty());
  world.cluster.nodes[0].id = "another";
  EXPECT_FALSE(Differences(planned, NamedAsPlanned(planned, Fingerprint(spec, world))).empty());
}

TEST(Renamed, OnAnEmptyVolumeItIsKnownByItsContainer) {
  PlannedMember member;
  member.name = "os-1";
  member.node_id = "id-1";
  NodeView node;
  node.id = "id-9";
  node.name = "0123456789ab";
  EXPECT_EQ(NodeOf(member, {node}), nullptr);
  const std::vector<NodeView> nodes = {node};
  EXPECT_EQ(NodeOf(member, nodes, "0123456789abcdef"), &nodes[0]);
}

TEST(Renamed, AClusterFileWithTheOldNameStillFits) {
  ClusterSpec spec = testing::HealthySpec();
  spec.members[0].node = "old-name";
  World world = testing::HealthyWorld();
  ServiceView& service = testing::Project(world, "h1").services.front();
  service.environment.erase("node.name");
  service.container->hostname = "3f2a9c";
  Node(world, "os-1").name = "3f2a9c";
  EXPECT_EQ(MatchMembers(spec, world).front().problem, "");
}

}  // namespace
}  // namespace drover::rollout
