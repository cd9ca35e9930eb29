#include "controller/driver/unkept_writes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/step.h"
#include "controller/store/store.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::driver {
namespace {

using rollout::WritesState;

// A rollback as release 0.1.0 has stored it.
class WritesFromEventsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    auto plan = std::make_shared<rollout::Plan>(rollout::testing::HealthyPlan());
    plan->id = PlanId("b1");
    rollout::Undo& undo = plan->undo.emplace();
    undo.lossy = undo.expected.marks.is_read = true;
    ASSERT_TRUE(store_->SavePlan(*plan).ok());
    rollback_ = rollout::NewRollout(plan, rollout::testing::kStart);
    rollback_.phase = rollout::Phase::kRolledBack;
    ASSERT_TRUE(store_->Commit(&rollback_, rollout::testing::kStart, {}, nullptr).ok());
  }
  void Append(const std::string& kind, const std::map<std::string, std::string>& fields) {
    ASSERT_TRUE(store_->AppendRecord(rollout::testing::kStart, {kind, "", "", "", fields}).ok());
  }
  rollout::WritesUpdated Read() { return ReadWritesFromEvents(*store_).value().at(0).second; }

  std::unique_ptr<store::Store> store_ = store::OpenStore(store::kInMemory).value();
  rollout::Rollout rollback_;
};

TEST_F(WritesFromEventsTest, TheyWaitUntilACopyOfThisRollbackIsComplete) {
  Append("writes.kept", {{"rollback", "other"}, {"indexes", "x"}, {"complete", "true"}});
  Append("writes.kept", {{"rollback", "b1"}, {"indexes", "logs,shop"}, {"complete", "false"}});
  EXPECT_EQ(Read().state, WritesState::kMissing);
  EXPECT_THAT(Read().copy.finished, ::testing::ElementsAre("logs", "shop"));
  Append("writes.kept", {{"rollback", "b1"}, {"complete", "true"}});
  Append("leftover.removed",
         {{"path", "/data/.drover-kept/" + rollout::RetainedName(rollback_.id)}});
  EXPECT_EQ(Read().state, WritesState::kKept);

  rollout::Transition recorded = rollout::Step(rollback_, {rollout::testing::kStart, Read()});
  ASSERT_TRUE(store_->Commit(&recorded.next, rollout::testing::kStart, {}, nullptr).ok());
  EXPECT_THAT(ReadWritesFromEvents(*store_).value(), ::testing::IsEmpty());
}

TEST_F(WritesFromEventsTest, NothingIsReadBeyondARollbackOfThisRelease) {
  auto plan = std::make_shared<rollout::Plan>(*rollback_.plan);
  plan->id = PlanId("b2");
  plan->undo.emplace().goal = rollout::WritesGoal::kKeepIfAny;
  ASSERT_TRUE(store_->SavePlan(*plan).ok());
  rollout::Rollout later = rollout::NewRollout(plan, rollout::testing::kStart);
  later.phase = rollout::Phase::kRolledBack;
  ASSERT_TRUE(store_->Commit(&later, rollout::testing::kStart, {}, nullptr).ok());
  EXPECT_THAT(ReadWritesFromEvents(*store_).value(), ::testing::IsEmpty());
}

TEST_F(WritesFromEventsTest, TheRemovalOfTheirDataHasGivenThemUp) {
  Append("leftover.removed", {{"path", "/backups/drover-a0"}});
  EXPECT_EQ(Read().state, WritesState::kMissing);
  Append("leftover.removed",
         {{"path", "/data/.drover-kept/" + rollout::RetainedName(rollback_.id)}});
  EXPECT_EQ(Read().state, WritesState::kGivenUp);
}

}  // namespace
}  // namespace drover::driver
