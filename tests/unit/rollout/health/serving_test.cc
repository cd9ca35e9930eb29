// Nodes that run but do not serve, and the services beside them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/route/route.h"
#include "controller/rollout/route/situation.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

class ServingTest : public ::testing::Test {
 protected:
  ServiceView& FirstNode() { return Project(world_, "h1").services.front(); }

  // In the project of the first node. Valid until the next call.
  ServiceView& AddService(const std::string& name, const std::string& state) {
    ServiceView& service = Project(world_, "h1").services.emplace_back();
    service.name = name;
    service.container = ContainerView{};
    service.image = service.container->image = service.container->name = name;
    service.container->state = state;
    return service;
  }

  health::NodeHealth FirstHealth() {
    return HealthOf(MatchMembers(spec_, world_).front(), spec_, world_);
  }

  ClusterSpec spec_ = HealthySpec();
  World world_ = HealthyWorld();
};

TEST_F(ServingTest, OnlyAContainerThatHasNeverRunWaitsForTheHealthCheck) {
  FirstNode().container->health = "unhealthy";
  FirstNode().container->started_at = world_.at;
  ServiceView& app = AddService("app", "exited");
  app.depends_on[FirstNode().name] = "service_healthy";
  EXPECT_FALSE(FirstHealth().HasFault());
  app.container->state = "created";
  EXPECT_EQ(FirstHealth().cause, health::Cause::kHealthCheck);
}

TEST_F(ServingTest, ASingleNodeRejectsRequestsIfItsClusterDoes) {
  world_.cluster = {};
  world_.cluster_error = "Data too large";
  world_.cluster_fault = AccessFault::kOverloaded;
  EXPECT_NE(FirstHealth().cause, health::Cause::kRejectsRequests);
  spec_.members.resize(1);
  EXPECT_EQ(FirstHealth().Text(), "rejects requests: Data too large");
}

TEST_F(ServingTest, SeveralStuckNodesOfAClusterThatStillServesRestartOnlyWithConsent) {
  Situation situation;
  for (const MemberSpec& member : spec_.members)
    situation.nodes.push_back({.member = member, .has_agent = true, .is_stuck = true});
  PlanRequest goal;
  goal.kind = Kind::kRestart;
  const auto needs_continue = [&] { return FindRoute(situation, goal, "").needs_continue; };
  EXPECT_FALSE(needs_continue()) << "nothing serves";
  situation.nodes[2].is_stuck = false;
  EXPECT_TRUE(needs_continue());
  situation.nodes[1].is_stuck = false;
  EXPECT_FALSE(needs_continue());
}

TEST_F(ServingTest, AStoppedDependencyIsNamedBeforeTheNodeStops) {
  ServiceView& collector = AddService("collector", "exited");
  FirstNode().depends_on["collector"] = "service_started";
  EXPECT_EQ(RunOne("P23", world_).verdict, Verdict::kPass);  // a finished job
  collector.container->exit_code = 143;
  ExpectWarns(RunOne("P23", world_), "depends on collector, which is stopped");
}

TEST_F(ServingTest, AFixOfDashboardsIsAppliedByRecreatingIt) {
  world_.at += std::chrono::hours(1);
  ServiceView& dashboards = AddService("opensearch-dashboards", "running");
  dashboards.container->dashboards = health::DashboardsRun{200, true, "no nodes"};
  EXPECT_EQ(FindDashboardsFaults(spec_, world_).at(0).command,
            "docker restart opensearch-dashboards");
  dashboards.compose = {"docker", "compose"};
  EXPECT_EQ(FindDashboardsFaults(spec_, world_).at(0).command,
            "docker compose up -d --no-deps --force-recreate opensearch-dashboards");
}

TEST_F(ServingTest, APlanWarnsOfADashboardsThatHasFailed) {
  ServiceView& dashboards = AddService("opensearch-dashboards", "exited");
  dashboards.image = dashboards.container->image = "opensearch-dashboards:2.17.1";
  EXPECT_EQ(RunOne("P14", world_).verdict, Verdict::kPass) << "stopped on purpose";
  dashboards.container->dashboards =
      health::DashboardsRun{.message = "bad key", .last_exit_code = 64};
  ExpectWarns(RunOne("P14", world_), "has exited with code 64: bad key");
}

TEST_F(ServingTest, TheRemedyForAFullHeapOfAnUnknownNodeIsNotTheRefusedRestart) {
  world_.cluster = {};
  world_.cluster_error = "Data too large";
  world_.cluster_fault = AccessFault::kOverloaded;
  EXPECT_THAT(RunOne("P1", world_).remedy, ::testing::EndsWith("drover repair " + spec_.name));
}

TEST_F(ServingTest, AVendorsDashboardsGetsAVerdictUnlessItCallsOtherNodes) {
  ContainerView& container = *AddService("wazuh-dashboard", "exited").container;
  container.dashboards = health::DashboardsRun();
  EXPECT_TRUE(FindDashboardsFaults(spec_, world_).empty());
  container.exit_code = 1;
  EXPECT_EQ(FindDashboardsFaults(spec_, world_).size(), 1U);
  container.dashboards = health::DashboardsRun{.hosts = {"wazuh-indexer:9200"}};
  AddService("wazuh-indexer", "running").container->run = health::NodeRun();
  EXPECT_TRUE(FindDashboardsFaults(spec_, world_).empty());
}

TEST_F(ServingTest, DashboardsMayBeRedJustAfterANodeHasBooted) {
  world_.at += std::chrono::hours(1);
  AddService("opensearch-dashboards", "running").container->dashboards =
      health::DashboardsRun{200, true};
  FirstNode().container->started_at = world_.at - std::chrono::seconds(70);
  EXPECT_TRUE(FindDashboardsFaults(spec_, world_).empty());
  world_.at += std::chrono::minutes(2);
  EXPECT_EQ(FindDashboardsFaults(spec_, world_).size(), 1U);
}

}  // namespace
}  // namespace drover::rollout::testing
