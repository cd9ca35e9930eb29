// Agents with another protocol number than the controller.
#include "controller/model/agent_protocol.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/local_state.h"
#include "common/base/protocol.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/repair/repair_plan.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(AgentProtocolTest, OneCommandUpdatesEveryOlderAgent) {
  World world = HealthyWorld();
  world.hosts[0].protocol = world.hosts[2].protocol = 0;
  ClusterSpec spec = HealthySpec();
  spec.members.push_back(spec.members.front());
  const CheckResult result = RunOne("P23", world, spec);
  ExpectBlocks(result, "the agents of h1 and h3 are older than the controller");
  EXPECT_THAT(result.remedy, ::testing::EndsWith(": drover host add h1 h3"));
}

TEST(AgentProtocolTest, ANewerAgentNeedsANewerController) {
  World world = HealthyWorld();
  world.hosts[0].protocol = 0;
  world.hosts[1].protocol = kProtocol + 1;
  const CheckResult result = RunOne("P23", world);
  ExpectBlocks(result, "the agent of h2 is newer than the controller");
  EXPECT_EQ(result.remedy, "update drover-controller");
}

TEST(AgentProtocolTest, ADisconnectedAgentHasStatedNothing) {
  World world = HealthyWorld();
  world.hosts[0].protocol = 0;
  world.hosts[0].connected = false;
  const CheckResult result = RunOne("P23", world);
  EXPECT_EQ(result.verdict, Verdict::kBlock);
  EXPECT_THAT(result.remedy, ::testing::StartsWith("start drover-agent on h1"));
}

TEST(AgentProtocolTest, SingleHostModeHasNoHostAdd) {
  HostView host;
  host.name = kLocalHost;
  host.connected = true;
  EXPECT_THAT(Message(CheckProtocol({&host})), ::testing::EndsWith("unpack the whole archive"));
}

TEST(AgentProtocolTest, TheHostOfACompanionCountsOnlyIfTheCompanionMoves) {
  World world = HealthyWorld();
  world.hosts.push_back(world.hosts.front());
  world.hosts.back().name = "ui";
  world.hosts.back().protocol = 0;
  ClusterSpec spec = HealthySpec();
  spec.companions = {{"ui", "search", "dashboards", "dashboards:{version}"}};
  ExpectBlocks(RunOne("P23", world, spec), "the agent of ui is older");
  PlanRequest restart;
  restart.kind = Kind::kRestart;
  EXPECT_EQ(RunOne("P23", world, spec, restart).verdict, Verdict::kPass);
}

TEST(AgentProtocolTest, ASavedRepairDoesNotStart) {
  World world = HealthyWorld();
  world.hosts[1].protocol = 0;
  ExpectBlocks(RunRepairChecks(HealthyPlan(), world).front(), "the agent of h2 is older");
}

}  // namespace
}  // namespace drover::rollout::testing
