// The elected cluster manager goes last, also where it changes after the plan.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"

namespace drover::rollout {
namespace {

using ::testing::ElementsAre;
using testing::Harness;

std::vector<std::string> Stops(const Harness& h) {
  std::vector<std::string> stops;
  for (const std::string& verb : h.verbs()) {
    if (verb.starts_with("StopService ")) stops.push_back(verb.substr(verb.find(' ') + 1));
  }
  return stops;
}

std::vector<std::string> OrdersSaid(const Harness& h) {
  std::vector<std::string> orders;
  for (const Record& record : h.records) {
    if (record.kind == "rollout.order") orders.push_back(record.fields.at("order"));
  }
  return orders;
}

TEST(ElectionTest, AsPlannedWhereItStays) {
  Harness h;
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_THAT(Stops(h), ElementsAre("os-2", "os-3", "os-1"));
  EXPECT_THAT(OrdersSaid(h), ElementsAre());
}

TEST(ElectionTest, TheNewOneGoesLastAndTheOrderIsSaidOnce) {
  Harness h;
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  h.world.cluster.manager_node_id = "id-2";
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(Stops(h), ElementsAre("os-3", "os-1", "os-2"));
  EXPECT_THAT(OrdersSaid(h), ElementsAre("os-3, os-1, os-2"));
}

TEST(ElectionTest, EachElectionCounts) {
  Harness h;
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  h.world.cluster.manager_node_id = "id-2";
  h.Run([&] { return h.state("os-3").step == MemberStep::kDone; });
  h.world.cluster.manager_node_id = "id-1";
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(Stops(h), ElementsAre("os-3", "os-2", "os-1"));
  EXPECT_THAT(OrdersSaid(h), ElementsAre("os-3, os-1, os-2", "os-2, os-1"));
}

// What was put off is not forgotten by a pause, nor counted as the first.
TEST(ElectionTest, APauseAfterTheFirstBatchComesAfterTheFirstThatWent) {
  ClusterSpec spec = testing::HealthySpec();
  spec.rules.pause_after = {"first"};
  const auto plan =
      MakePlan(PlanId("7f3c9a1e"), testing::UpgradeRequest(), spec, testing::HealthyWorld(), {});
  ASSERT_TRUE(plan.ok());
  Harness h(*plan);
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  h.world.cluster.manager_node_id = "id-2";
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(Stops(h), ElementsAre("os-3"));
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(Stops(h), ElementsAre("os-3", "os-1", "os-2"));
}

}  // namespace
}  // namespace drover::rollout
