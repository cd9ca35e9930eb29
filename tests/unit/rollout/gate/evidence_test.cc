// The new version does not start, and the owner takes over during the pause.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/control.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using testing::Harness;
using ::testing::HasSubstr;

// A full-cluster restart whose nodes all exit before they have opened their data.
class EvidenceTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (auto& [name, member] : h_.members) member.boot = Harness::Member::Boot::kCrashes;
    RunToPause();
    for (auto& [name, member] : h_.members) {
      member.opened = testing::kOld;
      member.boot = Harness::Member::Boot::kJoins;
    }
    ASSERT_TRUE(MustGoOnOrBack(h_.rollout()));
  }
  void RunToPause() {
    h_.Run([this] { return h_.rollout().phase == Phase::kPaused; });
    ASSERT_EQ(h_.rollout().phase, Phase::kPaused) << h_.rollout().reason;
  }
  void StartByHand(const std::string& version, const std::string& except = "") {
    h_.Advance(Millis(60'000));
    for (auto& [name, member] : h_.members) {
      if (name == except) continue;
      member.file_image = std::string(testing::kImage) + ":" + version;
      member.container = ContainerView();
      member.container->id = "new-by-hand";
      member.container->image = member.file_image;
      member.container->state = "running";
      member.container->started_at = h_.now();
      member.running = true;
      member.running_version = member.opened = version;
    }
  }
  void StopByHand() {
    for (auto& [name, member] : h_.members) {
      member.running = false;
      if (member.container) member.container->state = "exited";
    }
  }
  void Write(uint64_t documents) {
    auto& operations = h_.world.cluster.indices.front().operations;
    operations = operations.value_or(0) + documents;
  }
  void Finish() {
    h_.Ask(Request::kResume);
    h_.Run();
    ASSERT_EQ(h_.rollout().phase, Phase::kSucceeded) << h_.rollout().reason;
  }
  std::string Loss() {
    const auto plan = testing::DiscardOf(h_, 2);
    return plan.ok() ? plan->undo.value_or(Undo()).loss : plan.status().ToString();
  }

  Harness h_ = testing::FullStop();
};

TEST_F(EvidenceTest, NothingIsLostIfNobodyHasIntervened) {
  EXPECT_THAT(Loss(), HasSubstr("no loss"));
}

TEST_F(EvidenceTest, NodesThatServedOnTheOldVersionAreBackedUpAgain) {
  StartByHand(testing::kOld);
  Write(50);
  Finish();
  EXPECT_EQ(h_.Count("CopyVolume os-1"), 2);
  EXPECT_THAT(Loss(), HasSubstr("no loss"));
  Write(7);
  EXPECT_THAT(Loss(), HasSubstr("loses 7 operations"));
}

TEST_F(EvidenceTest, NodesThatServeOnTheOldVersionAreCheckedAgainBeforeTheirStop) {
  StartByHand(testing::kOld);
  testing::Project(h_.world, "h1").services[0].environment["discovery.seed_hosts"] = "os-1";
  const auto stops = h_.Count("StopService os-1");
  h_.Ask(Request::kResume);
  RunToPause();
  EXPECT_THAT(h_.rollout().reason, HasSubstr("os-1 would not discover other nodes"));
  EXPECT_EQ(h_.Count("StopService os-1"), stops);
}

TEST_F(EvidenceTest, IfOnlySomeNodesHaveServedTheRollbackAdmitsItsLoss) {
  StartByHand(testing::kOld, /*except=*/"os-3");
  Write(50);
  Finish();
  EXPECT_EQ(h_.Count("CopyVolume os-1"), 1);
  EXPECT_THAT(Loss(), HasSubstr("loses 50 operations"));
}

TEST_F(EvidenceTest, SoIsTheSnapshot) {
  const std::string first = h_.rollout().SnapshotName();
  StartByHand(testing::kOld);
  Finish();
  EXPECT_NE(h_.rollout().SnapshotName(), first);
}

TEST_F(EvidenceTest, AlsoIfTheyWereStoppedAfterThePauseSawThemServe) {
  StartByHand(testing::kOld);
  h_.Run();  // the cluster accepts the cleanup
  Write(50);
  StopByHand();
  Finish();
  EXPECT_EQ(h_.Count("CopyVolume os-1"), 2);
}

// The old version may have refused the data, so the first backup is the only safe one.
TEST_F(EvidenceTest, WritesOfARunThatNobodySawAreCountedFromTheFirstBackup) {
  StartByHand(testing::kOld);
  Write(50);
  StopByHand();
  EXPECT_THAT(Loss(), HasSubstr("a node may have run since, and Drover could not count them"));
  Finish();
  EXPECT_EQ(h_.Count("CopyVolume os-1"), 1);
  EXPECT_THAT(Loss(), HasSubstr("loses 50 operations"));
}

TEST_F(EvidenceTest, WritesToTheNewVersionCountAfterItsRestart) {
  StartByHand(testing::kNew);
  Write(50);
  StopByHand();
  Finish();
  EXPECT_THAT(Loss(), HasSubstr("loses 50 operations"));
}

TEST_F(EvidenceTest, ARemovedContainerMayHaveServed) {
  for (auto& [name, member] : h_.members) member.container.reset();
  EXPECT_THAT(Loss(), HasSubstr("could not count"));
}

TEST_F(EvidenceTest, ARunAfterALosslessPlanBlocksItsStart) {
  const auto plan = testing::DiscardOf(h_, 2);
  ASSERT_TRUE(plan.ok()) << plan.status();
  StartByHand(testing::kNew);
  StopByHand();
  Harness back = testing::Back(h_, *plan);
  back.Ask(Request::kStart);
  back.Run([&] { return back.rollout().phase == Phase::kPaused; });
  EXPECT_THAT(back.rollout().reason, HasSubstr("has run since the plan was made"));
  EXPECT_EQ(back.Count("RestoreVolume os-1"), 0);
}

TEST_F(EvidenceTest, AbortEndsTheRolloutWhileTheOldVersionServes) {
  StartByHand(testing::kOld);
  h_.Give(Observed{{}, h_.Now()});
  ASSERT_TRUE(CanAsk(h_.rollout(), Request::kAbort).ok());
  h_.Ask(Request::kAbort);
  h_.Run();
  EXPECT_EQ(h_.rollout().phase, Phase::kAborted);
  EXPECT_EQ(h_.Count("UpService os-1"), 1) << "only the start that failed";
  EXPECT_THAT(h_.rollout().outcome, Contains(HasSubstr("at 2.17.1")));
}

TEST_F(EvidenceTest, AbortStartsTheOldVersionIfItWasStoppedAgain) {
  StartByHand(testing::kOld);
  h_.Run();
  StopByHand();
  World down = h_.Now();
  down.cluster_error = "no endpoint answers";
  h_.Give(Observed{{}, down});
  h_.Ask(Request::kAbort);
  h_.Run();
  EXPECT_EQ(h_.rollout().phase, Phase::kAborted);
  for (const auto& [name, member] : h_.members) {
    EXPECT_TRUE(member.running) << name;
    EXPECT_EQ(member.running_version, testing::kOld) << name;
  }
}

}  // namespace
}  // namespace drover::rollout
