// Rollbacks that cannot work: they stop nothing, or leave the cluster as they found it.
#include <gmock/gmock.h>

#include "controller/rollout/control.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/restore_check.h"
#include "controller/rollout/rollback/unmoved_data.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout::testing {
namespace {

using ::testing::HasSubstr;

class FailedRollbackTest : public ::testing::Test {
 protected:
  FailedRollbackTest() { upgrade_.Run(); }

  static void RunToPause(Harness& h, Request request) {
    h.Ask(request);
    h.Run([&h] { return h.rollout().phase == Phase::kPaused; });
    ASSERT_EQ(h.rollout().phase, Phase::kPaused) << h.rollout().reason;
  }

  // On `host`, or on all.
  static Harness::Override FailMoves(bool nothing_moved = true, const std::string& host = "") {
    return [=](const Outstanding& o) -> std::optional<EventBody> {
      const auto* start = std::get_if<StartOperation>(&o.action);
      if (start == nullptr || (!host.empty() && start->order.host != host)) return std::nullopt;
      const std::string verb = VerbName(start->order.verb);
      if (verb != "RestoreVolume" && verb != "SetAsideVolume") return std::nullopt;
      OperationEnd end;
      end.state = OperationState::kFailed;
      end.error = OperationErrorCode::kDiskFull;
      end.nothing_moved = nothing_moved;
      return OperationEnded{o.id, end};
    };
  }

  Harness Failed(int tier, const Harness::Override& failure = FailMoves()) {
    Plan plan = *UndoOf(upgrade_, tier, discards_);
    plan.undo->nothing_pending = LeftNothingPending(plan.undo->rollout, {upgrade_.rollout()});
    Harness h = Back(upgrade_, plan);
    h.override = failure;
    RunToPause(h, Request::kStart);
    h.override = nullptr;
    return h;
  }

  static Phase EndAfter(Request request, Harness& h) {
    h.Ask(request);
    h.Run();
    return h.rollout().phase;
  }

  static int Running(const Harness& h) {
    return static_cast<int>(
        std::ranges::count_if(h.members, [](const auto& one) { return one.second.running; }));
  }

  bool discards_ = false;
  Harness upgrade_ = FullStop();
};

TEST_F(FailedRollbackTest, AMissingFileBlocksThePlanAndTheStop) {
  const Plan plan = *UndoOf(upgrade_, 2);
  ExpectNotChecked(*FindCheck(plan.checks, "B10"), "no agent has examined");
  Harness h = Back(upgrade_, plan);
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kPrefetching; });
  for (World* world : {&h.world, &upgrade_.world})
    Project(*world, "h2").services[0].restore_obstacle = "_0.cfs is missing";
  ExpectBlocks(*FindCheck(UndoOf(upgrade_, 2)->checks, "B10"), "os-2 on h2: _0.cfs is missing");
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("_0.cfs is missing"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST_F(FailedRollbackTest, TheSnapshotHasToFitBesideThePresentData) {
  Plan plan = *UndoOf(upgrade_, 3);
  plan.snapshot_cost.total_bytes = uint64_t{1} << 50;
  ExpectBlocks(CheckFilesAndSpace(plan, upgrade_.Now()), "the snapshot has about");
}

TEST_F(FailedRollbackTest, StartsTheSameContainersAgainAndCanBeAbortedOrResumed) {
  for (const int tier : {2, 3}) {
    Harness h = Failed(tier);
    EXPECT_EQ(Running(h), 3);
    for (const auto& [name, member] : h.members)
      EXPECT_EQ(member.container->id, upgrade_.members.at(name).container->id);
    Harness resumed = h;
    EXPECT_EQ(EndAfter(Request::kAbort, h), Phase::kAborted);
    EXPECT_EQ(EndAfter(Request::kResume, resumed), Phase::kRolledBack) << resumed.rollout().reason;
  }
}

TEST_F(FailedRollbackTest, StartsTheNodeOfTierOneAgain) {
  std::string name;
  Harness h = TierOne([](const Harness&) { return true; }, &name);
  h.override = FailMoves();
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_EQ(Running(h), 3);
}

TEST_F(FailedRollbackTest, AnAbortOfTierOneFinishesTheMoveAndStartsTheNode) {
  std::string name;
  Harness h = TierOne([](const Harness&) { return true; }, &name);
  h.override = FailMoves(/*nothing_moved=*/false);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  ASSERT_EQ(Running(h), 2);
  h.override = nullptr;
  EXPECT_EQ(EndAfter(Request::kAbort, h), Phase::kAborted);
  EXPECT_EQ(h.Count("SetAsideVolume " + name), 1);
  EXPECT_EQ(Running(h), 3);
}

TEST_F(FailedRollbackTest, StartsNothingIfAnyDataMayHaveMoved) {
  discards_ = true;  // otherwise it is reverted
  for (const Harness& h : {Failed(2, FailMoves(false)), Failed(2, FailMoves(true, "h2"))}) {
    EXPECT_EQ(Running(h), 0);
    EXPECT_FALSE(CanAsk(h.rollout(), Request::kAbort).ok());
  }
}

TEST_F(FailedRollbackTest, NodesThatWereDownStayDownAndTheAbortEnds) {
  for (auto& [name, member] : upgrade_.members) {
    member.running = false;
    member.container->state = "exited";
  }
  Harness h = Failed(2);
  EXPECT_EQ(EndAfter(Request::kAbort, h), Phase::kAborted);
  EXPECT_EQ(Running(h), 0);
}

TEST_F(FailedRollbackTest, NoAbortDropsTheCleanupOfTheUpgrade) {
  upgrade_ = PausedStop();
  EXPECT_FALSE(CanAsk(Failed(2).rollout(), Request::kAbort).ok());
}

TEST_F(FailedRollbackTest, AResumeLosesNoWritesOfTheRestartedNodes) {
  Harness keeping = Failed(2);
  keeping.world.cluster.indices.front().operations = 105;
  keeping.Ask(Request::kResume);
  keeping.Run();
  EXPECT_EQ(keeping.rollout().writes.state(), WritesState::kKept);
  discards_ = true;
  Harness h = Failed(2), silent = h;
  h.world.cluster.indices.front().operations = 105;
  RunToPause(h, Request::kResume);
  EXPECT_THAT(h.rollout().reason, HasSubstr("5 operations would be lost"));
  for (auto& [name, member] : silent.members) member.running = false;
  RunToPause(silent, Request::kResume);
  EXPECT_THAT(silent.rollout().reason, HasSubstr("cannot be counted"));
}

TEST(AddedPluginTest, WarnsBeforeTheUpgradeAndBlocksItsRollback) {
  World world = HealthyWorld();
  Node(world, "os-2").plugins->emplace("fold", kOld);
  ProjectView& project = Project(world, "h2");
  project.services[0].differences = {
      {DifferenceKind::kFile, PluginFolder() + "/fold", "added", "", true}};
  project.images[0].entries->emplace_back("fold");
  const Plan plan = *MakePlan(PlanId("7f3c9a1e"), UpgradeRequest(), HealthySpec(), world, {});
  ExpectWarns(*FindCheck(plan.checks, "P12"), "fold was installed inside the container of os-2");
  Harness upgrade(plan, world);
  upgrade.Ask(Request::kStart);
  upgrade.Run();
  ImageView& old = Project(upgrade.world, "h2").images[0];
  old.reference = plan.members[0].from_image;
  ExpectPasses(*FindCheck(UndoOf(upgrade, 3)->checks, "P12"), "has the plugins");
  old.entries->pop_back();
  ExpectBlocks(*FindCheck(UndoOf(upgrade, 3)->checks, "P12"), "there is no fold in");
}

}  // namespace
}  // namespace drover::rollout::testing
