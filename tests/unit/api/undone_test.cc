// What is shown of an upgrade once a rollback has undone it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "drover/control/v1/rollout.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::Phase;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class UndoneTest : public ::testing::Test {
 protected:
  // An upgrade that has ended, and a rollback of it in `phase`.
  void Keep(Phase phase) {
    rollout::Rollout upgrade = TestRollout();
    upgrade.phase = Phase::kSucceeded;
    upgrade.members.at(0).node.StartOrdered(true);
    upgrade.rollback = "tier 3, a fresh cluster of 2.17.1";
    served_.coordinator.Commit(upgrade, {});
    rollout::Rollout rollback = TestRollout("b0b0b0b0");
    rollout::Plan plan = *rollback.plan;
    plan.undo.emplace();
    plan.undo->rollout = upgrade.id.str();
    rollback.plan = std::make_shared<const rollout::Plan>(plan);
    rollback.phase = phase;
    served_.coordinator.Commit(rollback, {});
  }

  pb::Rollout Show() {
    grpc::ClientContext context;
    pb::GetRolloutRequest request;
    request.set_id("7f3c9a1e");
    pb::GetRolloutResponse answer;
    EXPECT_TRUE(
        pb::RolloutService::NewStub(served_.channel)->GetRollout(&context, request, &answer).ok());
    return answer.rollout();
  }

  Served served_;
};

TEST_F(UndoneTest, OffersNoWayBackAnyMore) {
  Keep(Phase::kRolledBack);
  const pb::Rollout shown = Show();
  EXPECT_EQ(shown.rollback(), "undone by rollback b0b0b0b0");
  EXPECT_THAT(shown.next_commands(), ElementsAre("drover rollout show b0b0b0b0"));
}

TEST_F(UndoneTest, APausedRollbackIsTheOnlyAdvice) {
  Keep(Phase::kPaused);
  const pb::Rollout shown = Show();
  EXPECT_EQ(shown.rollback(), "its rollback b0b0b0b0 is paused");
  EXPECT_EQ(shown.undone_by(), "b0b0b0b0");
  EXPECT_THAT(shown.next_commands(), ElementsAre("drover rollout show b0b0b0b0"));
  EXPECT_THAT(shown.next_steps(), ElementsAre());
}

TEST_F(UndoneTest, ARollbackThatFailedHasUndoneNothing) {
  Keep(Phase::kFailed);
  const pb::Rollout shown = Show();
  EXPECT_THAT(shown.rollback(), HasSubstr("tier 3"));
  EXPECT_THAT(shown.next_commands(), ::testing::Contains(HasSubstr("rollout rollback 7f3c9a1e")));
}

TEST_F(UndoneTest, ARevertThatLeavesTwoVersionsOffersTheRestOfTheUpgrade) {
  rollout::Rollout revert = TestRollout();
  rollout::Plan plan = *revert.plan;
  plan.undo.emplace().reverts = "b0b0b0b0";
  plan.others.emplace_back().name = "os-9";
  revert.plan = std::make_shared<const rollout::Plan>(plan);
  revert.phase = Phase::kRolledBack;
  served_.coordinator.Commit(revert, {});
  EXPECT_THAT(Show().next_commands(),
              ::testing::Contains("drover upgrade " + plan.spec.name + " --to " + plan.Target()));
}

}  // namespace
}  // namespace drover::api
