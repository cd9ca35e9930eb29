#include <gmock/gmock.h>

#include "controller/rollout/planning/windows.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

// After an upgrade by full-cluster restart.
class LeftToOwnerTest : public ::testing::Test {
 protected:
  LeftToOwnerTest() { upgrade.Run(); }

  ProjectView& Project() {
    const PlannedMember& node = upgrade.rollout().plan->members.front();
    return upgrade.world.projects.at({node.host, node.project});
  }

  // Expects the text in the rollback's plan, and returns the finished rollback.
  Rollout RollBack(const std::string& text) {
    const StatusOr<Plan> plan = testing::UndoOf(upgrade);
    const CheckResult* check = plan.ok() ? FindCheck(plan->checks, "B11") : nullptr;
    if (check == nullptr) {
      ADD_FAILURE() << "no B11; " << plan.status();
      return {};
    }
    EXPECT_EQ(check->verdict, Verdict::kWarn);
    EXPECT_THAT(check->evidence, ::testing::HasSubstr(text));
    testing::Harness rollback = testing::Back(upgrade, *plan);
    rollback.Ask(Request::kStart);
    rollback.Run();
    EXPECT_EQ(rollback.rollout().phase, Phase::kRolledBack) << rollback.rollout().reason;
    return rollback.rollout();
  }

  testing::Harness upgrade = testing::FullStop();
};

TEST_F(LeftToOwnerTest, PlanAndEndingNameTheDockerfile) {
  Project().services.front().built = true;
  const Rollout ended = RollBack("Dockerfile");
  EXPECT_THAT(ended.outcome, ::testing::Contains(::testing::HasSubstr("before the next build")));
  EXPECT_TRUE(ended.stack.problems.empty());
}

TEST_F(LeftToOwnerTest, ADashboardsThatTheOwnerHasUpgradedIsAProblem) {
  ServiceView& dashboards = Project().services.emplace_back();
  dashboards.name = "ui";
  dashboards.image = dashboards.container.emplace().image =
      "opensearchproject/opensearch-dashboards:3.8.0";
  const Rollout ended = RollBack("stays on Dashboards 3.8.0");
  ASSERT_EQ(ended.stack.problems.size(), 1U);
  EXPECT_THAT(ended.stack.problems.front().text, ::testing::HasSubstr("stays on Dashboards 3.8.0"));
}

TEST_F(LeftToOwnerTest, ABuiltDashboardsIsNamedWithItsRebuild) {
  ServiceView& dashboards = Project().services.emplace_back();
  dashboards.name = "dashboards";
  dashboards.built = true;
  dashboards.compose = {"docker", "compose"};
  dashboards.image = dashboards.container.emplace().image = "shop-dashboards";
  EXPECT_TRUE(RollBack("an unknown version of Dashboards").stack.problems.empty());
  dashboards.container->dashboards = {.version = "3.8.0"};
  const Rollout ended = RollBack("stays on Dashboards 3.8.0");
  ASSERT_EQ(ended.stack.problems.size(), 1U);
  EXPECT_THAT(ended.stack.problems.front().text, ::testing::HasSubstr("--build dashboards"));
}

TEST_F(LeftToOwnerTest, ThePlanNamesAServiceInTheNetworkOfANode) {
  const std::string node =
      upgrade.Now().KnownService(upgrade.rollout().plan->members.front())->container->id;
  ServiceView& shipper = Project().services.emplace_back();
  shipper.name = "shipper";
  shipper.container.emplace().state = "running";
  EXPECT_EQ(FindCheck(testing::UndoOf(upgrade)->checks, "N1"), nullptr);
  shipper.container->network_container = node;
  const StatusOr<Plan> plan = testing::UndoOf(upgrade);
  ASSERT_NE(FindCheck(plan->checks, "N1"), nullptr);
  EXPECT_THAT(FindCheck(plan->checks, "N1")->evidence, ::testing::HasSubstr("recreates shipper"));
}

}  // namespace
}  // namespace drover::rollout
