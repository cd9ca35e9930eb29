#include "controller/driver/find_rollout.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "controller/rollout/step.h"
#include "controller/store/store.h"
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
  void AddCampaign(const std::string& id) {
    campaign::Campaign campaign;
    campaign.id = id;
    ASSERT_TRUE(store_.CommitCampaign(&campaign, at_, {}, nullptr).ok());
  }
  static Status FindCluster(const std::string& name) {
    return name == "dc1" ? OkStatus() : NotFound(name);
  }
  std::string Find(const std::string& said) {
    const StatusOr<RolloutId> found = FindRollout(store_, said, FindCluster);
    return found.ok() ? found->str() : Message(found.status());
  }

  Time at_ = rollout::testing::kStart;
  std::unique_ptr<store::Store> database_ = store::OpenStore(store::kInMemory).value();
  store::Store& store_ = *database_;
};

TEST_F(FindRolloutTest, ByItsIdOrItsBeginning) {
  EXPECT_THAT(Find("a"), HasSubstr("there is no rollout 'a'"));
  Add("a1c0ffee", "logs", Phase::kSucceeded);
  Add("a2c0ffee", "audit", Phase::kSucceeded);
  EXPECT_EQ(Find("a1c0ffee"), "a1c0ffee");
  EXPECT_EQ(Find("a2"), "a2c0ffee");
  EXPECT_THAT(Find("a"), HasSubstr("a2c0ffee (audit), a1c0ffee (logs)"));
  EXPECT_THAT(Find("b"), HasSubstr("there is no rollout 'b' and no cluster"));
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

TEST_F(FindRolloutTest, AClusterNameWinsOverTheBeginningOfAnId) {
  Add("dbc05878", "logs", Phase::kRolling);
  Add("11111111", "db", Phase::kRolling);
  EXPECT_EQ(Find("db"), "11111111");
}

TEST_F(FindRolloutTest, TheNameOfAClusterWithoutRolloutsIsNotAPrefix) {
  AddCampaign("dc1fffff");
  EXPECT_EQ(FindCampaign(store_, "dc1", FindCluster).status().code(), StatusCode::kNotFound);
  Add("dc105878", "logs", Phase::kRolling);
  EXPECT_THAT(Find("dc1"), HasSubstr("cluster dc1 has no rollouts"));
  EXPECT_THAT(Find(""), HasSubstr("there is no rollout"));
}

TEST_F(FindRolloutTest, RolloutsAndCampaignsShareTheirPrefixes) {
  Add("ab111111", "logs", Phase::kRolling);
  AddCampaign("ab222222");
  EXPECT_THAT(Find("ab"), HasSubstr("ambiguous"));
  EXPECT_THAT(Message(FindCampaign(store_, "ab", FindCluster).status()), HasSubstr("ambiguous"));
  EXPECT_EQ(FindCampaign(store_, "ab2", FindCluster).value(), "ab222222");
  EXPECT_THAT(Find("ab2"), HasSubstr("there is no rollout"));
}

TEST_F(FindRolloutTest, NewerRolloutsDoNotHideAnOpenOne) {
  Add("aaaaaaaa", "logs", Phase::kPaused);
  for (int i = 0; i < 20; ++i) Add(std::to_string(10'000'000 + i), "logs", Phase::kFailed);
  EXPECT_EQ(Find("logs"), "aaaaaaaa");
  EXPECT_EQ(OpenRollouts(store_, "").value().size(), 1U);
}

}  // namespace
}  // namespace drover::driver
