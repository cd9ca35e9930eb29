// Rollbacks that cannot work: they stop nothing, or leave the cluster as they found it.
#include <gmock/gmock.h>

#include "controller/rollout/control.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/restore_check.h"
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

}  // namespace
}  // namespace drover::rollout::testing
