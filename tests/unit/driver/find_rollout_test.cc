#include "controller/driver/find_rollout.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "controller/rollout/step.h"
#include "tests/support/memory_store.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::driver {
namespace {

using rollout::Phase;
using ::testing::HasSubstr;

class FindRolloutTest : public ::testing::Test {
 protected:
  void Add(const std::string& id, const std::string& cluster, Phase phase) {
    auto plan = std::make_shared<rollout::Plan>(rollout::testing::HealthyPlan());
    plan->id = PlanId(id);
    plan->request.cluster = plan->spec.name = cluster;
    ASSERT_TRUE(store_.SavePlan(*plan).ok());
    at_ += Millis(1000);
    rollout::Rollout rollout = rollout::NewRollout(plan, at_);
    rollout.phase = phase;
    ASSERT_TRUE(store_.Commit(&rollout, at_, {}, nullptr).ok());
  }
  std::string Find(const std::string& said) {
    const StatusOr<RolloutId> found = FindRollout(store_, said);
    return found.ok() ? found->str() : Message(found.status());
  }

  Time at_ = rollout::testing::kStart;
  drover::testing::MemoryStore store_;
};

TEST_F(FindRolloutTest, ByItsIdOrItsBeginning) {
  EXPECT_THAT(Find("a"), HasSubstr("none has run yet"));
  Add("a1c0ffee", "logs", Phase::kSucceeded);
  Add("a2c0ffee", "audit", Phase::kSucceeded);
  EXPECT_EQ(Find("a1c0ffee"), "a1c0ffee");
  EXPECT_EQ(Find("a2"), "a2c0ffee");
  EXPECT_THAT(Find("a"), HasSubstr("fits 2 rollouts"));
  EXPECT_THAT(Find("b"), HasSubstr("there is no rollout 'b', and none of a cluster of that name"));
}

// Whoever has to stop one at night knows the cluster's name.
TEST_F(FindRolloutTest, ByItsCluster) {
  Add("11111111", "logs", Phase::kSucceeded);
  Add("22222222", "logs", Phase::kFailed);
  EXPECT_EQ(Find("logs"), "22222222");
  Add("33333333", "logs", Phase::kPaused);
  Add("44444444", "logs", Phase::kAborted);
  Add("55555555", "audit", Phase::kRolling);
  EXPECT_EQ(Find("logs"), "33333333");
}

TEST_F(FindRolloutTest, Issue34AClusterNameWinsOverTheBeginningOfAnId) {
  Add("dbc05878", "logs", Phase::kRolling);
  Add("11111111", "db", Phase::kRolling);
  EXPECT_EQ(Find("db"), "11111111");
}

}  // namespace
}  // namespace drover::driver
