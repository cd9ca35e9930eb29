// Containers that are changed by hand after a rollout has started.
#include <gmock/gmock.h>
#include "controller/rollout/identity.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout::testing {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

// h1 has the elected cluster manager, which goes last.
ServiceView& LastService(Harness& h) { return Project(h.world, "h1").services[0]; }

void AddKeystoreEntry(Harness& h) {
  LastService(h).differences = {
      {DifferenceKind::kFile, "/os/config/opensearch.keystore", "changed", ""}};
  LastService(h).differences[0].loss = true;
}

void ResumeAndRun(Harness& h) {
  h.Ask(Request::kResume);
  h.Run();
}

TEST(RecheckTest, Issue32AChangeDuringAPauseHoldsTheRolloutUntilItIsKept) {
  Harness h = PausedRoll();
  AddKeystoreEntry(h);
  for (int attempt = 0; attempt < 2; ++attempt) {
    ResumeAndRun(h);
    EXPECT_THAT(h.rollout().reason, HasSubstr("opensearch.keystore was changed"));
  }
  EXPECT_EQ(h.Count("StopService os-1"), 0);
  LastService(h).differences[0].loss = false;
  ResumeAndRun(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.KindsSaid(), Contains("check.warning"));
}

TEST(RecheckTest, Issue32AChangeDuringALongPreparationStopsNothing) {
  Harness h;
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kPrefetching; });
  h.Advance(Millis(6 * 60'000));
  AddKeystoreEntry(h);
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("opensearch.keystore was changed"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST(RecheckTest, AnUpgradeNoticesAChangeInItsFirstMinutes) {
  Harness h;
  h.Ask(Request::kStart);
  h.Run([&h] { return h.Count("StopService os-2") > 0; });
  AddKeystoreEntry(h);
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("opensearch.keystore was changed"));
  EXPECT_EQ(h.Count("StopService os-1"), 0);
}

TEST(RecheckTest, AContainerThatCannotBeComparedIsNotStopped) {
  Harness h = PausedRoll();
  LastService(h).comparison.emplace().gaps = {"the dry run failed"};
  ResumeAndRun(h);
  EXPECT_THAT(h.rollout().reason, HasSubstr("os-1 was not compared: the dry run failed"));
  EXPECT_EQ(h.Count("StopService os-1"), 0);
}

TEST(RecheckTest, OnlyASnapshotThatWasSeenIsCalledKept) {
  Harness seen = PausedRoll();
  seen.world.way_back.emplace().state = "SUCCESS";
  seen.Ask(Request::kAbort);
  seen.Run();
  EXPECT_THAT(seen.rollout().outcome, ::testing::Contains("snapshot: drover-7f3c9a1e is kept"));

  Harness partial = PausedRoll();
  partial.world.way_back.emplace().state = "SUCCESS";
  partial.world.way_back->shards_failed = 2;
  partial.Ask(Request::kAbort);
  partial.Run();
  EXPECT_THAT(partial.rollout().outcome,
              ::testing::Contains(HasSubstr("usable backup: its state is SUCCESS with 2 failed")));

  Harness unread = PausedRoll();
  unread.world.way_back_error = "access denied";
  unread.Ask(Request::kAbort);
  unread.Run();
  EXPECT_THAT(unread.rollout().outcome,
              ::testing::Contains(HasSubstr("its state was not checked: access denied")));
}

TEST(RecheckTest, Issue32NoNodeStopsOnceTheSnapshotIsGone) {
  Harness h = PausedRoll();
  h.world.way_back.emplace();
  ResumeAndRun(h);
  EXPECT_THAT(h.rollout().reason, HasSubstr("is no longer in repository"));
  EXPECT_THAT(h.rollout().outcome, ::testing::Contains(::testing::EndsWith(" is missing")));
  EXPECT_EQ(h.Count("StopService os-1"), 0);
}

TEST(RecheckTest, Issue32ASettingChangedDuringAPauseIsNotOverwritten) {
  Harness h = PausedRoll();
  h.settings["cluster.routing.allocation.enable"] = "none";
  ResumeAndRun(h);
  EXPECT_THAT(h.rollout().reason, HasSubstr("allocation.enable is now none"));
  EXPECT_EQ(h.settings["cluster.routing.allocation.enable"], "none");
}

TEST(RecheckTest, ATransientValueSetDuringAPauseBlocks) {
  Harness h = PausedRoll();
  h.world.cluster.transient_settings["cluster.routing.allocation.enable"] = "all";
  ResumeAndRun(h);
  EXPECT_THAT(h.rollout().reason, HasSubstr("allocation.enable has a transient value"));
}

TEST(RecheckTest, ANodeThatWouldNotFindTheOthersIsNotStopped) {
  Harness h = PausedRoll();
  LastService(h).environment["discovery.seed_hosts"] = "os-1";
  ResumeAndRun(h);
  EXPECT_THAT(h.rollout().reason, HasSubstr("os-1 would not discover other nodes"));
  EXPECT_EQ(h.Count("StopService os-1"), 0);
  LastService(h).environment["discovery.seed_hosts"] = "os-1,os-2";
  ResumeAndRun(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(RollbackPreflightTest, Issue32ARepositoryInTheDataDirectoryIsNamed) {
  Harness h = PausedRoll();
  h.world.contents.repositories_error = "";
  h.world.contents.repositories = {h.world.repository};
  h.world.contents.repositories[0].settings["location"] = "/usr/share/opensearch/data/snapshots";
  EXPECT_THAT(UndoOf(h, 3)->undo.value_or(Undo()).loss, HasSubstr("inside the data directory"));
}

std::vector<std::string> BlockingTierThree(const Harness& upgrade) {
  std::vector<std::string> ids;
  const auto plan = UndoOf(upgrade, 3);
  for (const CheckResult& check : plan->checks) {
    if (check.verdict == Verdict::kBlock) ids.push_back(check.id);
  }
  return ids;
}

TEST(RollbackPreflightTest, Issue32AForegroundComposeAndUnreachableDataBlock) {
  Harness h = PausedRoll();
  ContainerComparison& comparison = LastService(h).comparison.emplace();
  EXPECT_THAT(BlockingTierThree(h), ::testing::IsEmpty());
  comparison.foreground_pids = {7};
  comparison.unreachable_mounts = {{"/usr/share/opensearch/data", "no such directory"}};
  EXPECT_THAT(BlockingTierThree(h), ::testing::ElementsAre("B2", "P44"));
  LastService(h).differences = {{DifferenceKind::kVariable, "path.repo", "/snap", ""}};
  EXPECT_THAT(BlockingTierThree(h), Contains("P31"));
}

TEST(RollbackPreflightTest, Issue32ARepositoryThatNeedsASecretBlocks) {
  Harness h = PausedRoll();
  Plan plan = *UndoOf(h, 3);
  plan.repository.settings = WithoutSecrets({{"uri", "hdfs://user:hunter2@files.test"}});
  const std::vector<CheckResult> checks = RunUndoChecks(plan, h.Now());
  ExpectBlocks(*FindCheck(checks, "B7"), "has a secret");
}

TEST(RollbackPreflightTest, Issue32AnotherClusterWithTheSameNodeNamesIsRefused) {
  const Harness h = PausedRoll();
  std::vector<Rollout> history = {h.rollout()};
  World world = h.Now();
  EXPECT_TRUE(CheckKnownCluster(history[0], history, world).ok());
  world.cluster.cluster_uuid = "other";
  EXPECT_THAT(Message(CheckKnownCluster(history[0], history, world)), HasSubstr("another cluster"));
  history.push_back(h.rollout());
  history[1].new_uuid = "other";
  EXPECT_TRUE(CheckKnownCluster(history[0], history, world).ok());
}

}  // namespace
}  // namespace drover::rollout::testing
