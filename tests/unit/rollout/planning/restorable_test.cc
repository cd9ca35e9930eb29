// Whether the snapshot can be restored, and what a rollback from it says beforehand.
#include <gmock/gmock.h>

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/rollback/upgrade_history.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout::testing {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

void RunToEnd(Harness& h) {
  h.Ask(Request::kStart);
  h.Run();
}

class TrialRestoreTest : public ::testing::Test {
 protected:
  TrialRestoreTest() {
    faulty_.snapshot.state = "SUCCESS";
    faulty_.snapshot.version = kOld;
    faulty_.snapshot.indices = {"logs"};
    h_.override = [this](const Outstanding& o) -> std::optional<EventBody> {
      if (std::holds_alternative<DeleteSnapshot>(o.action)) {
        EXPECT_EQ(h_.most_down, 0U);
        ++deleted_;
        if (!deletion_error_.empty()) return CallEnded{o.id, deletion_error_};
      }
      if (!std::holds_alternative<TakeSnapshot>(o.action) || ++taken_ > faulty_ones_) return {};
      h_.snapshot = true;
      faulty_.id = o.id;
      return faulty_;
    };
  }

  Harness h_;
  SnapshotSeen faulty_;
  int faulty_ones_ = 100, taken_ = 0, deleted_ = 0;
  std::string deletion_error_;
};

TEST_F(TrialRestoreTest, ASnapshotWithARolloverIsReplacedBeforeTheFirstStop) {
  faulty_.trial.rolled_over = {"metrics"};
  faulty_ones_ = 1;
  RunToEnd(h_);
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
  EXPECT_EQ(taken_, 2);
  EXPECT_EQ(deleted_, 1);
  EXPECT_FALSE(h_.stopped_before_snapshot);
  EXPECT_THAT(h_.rollout().outcome, Not(Contains(HasSubstr("rolled over"))));
}

TEST_F(TrialRestoreTest, AClusterThatRollsOverAllTheTimeKeepsItsThirdSnapshot) {
  faulty_.trial.rolled_over = {"metrics"};
  RunToEnd(h_);
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
  EXPECT_EQ(taken_, 3);
  EXPECT_TRUE(h_.snapshot);
  EXPECT_THAT(h_.rollout().outcome, Contains(HasSubstr("data stream metrics rolled over")));
}

TEST_F(TrialRestoreTest, ALongSnapshotIsNotRepeatedForARollover) {
  faulty_.trial.rolled_over = {"metrics"};
  faulty_.snapshot.ended_at = faulty_.snapshot.started_at + Millis(600'000);
  RunToEnd(h_);
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
  EXPECT_EQ(deleted_, 0);
}

TEST_F(TrialRestoreTest, ARefusedDeletionDoesNotFailTheUpgrade) {
  faulty_.trial.rolled_over = {"metrics"};
  deletion_error_ = "access denied";
  RunToEnd(h_);
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded) << h_.rollout().reason;
}

TEST_F(TrialRestoreTest, ThreeDefectiveSnapshotsStopNoNodeAndNoneIsKept) {
  faulty_.defect = "no_such_file_exception";
  RunToEnd(h_);
  EXPECT_EQ(h_.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h_.rollout().reason, HasSubstr("refuses to restore it: no_such_file_exception"));
  EXPECT_EQ(taken_, 3);
  EXPECT_FALSE(h_.snapshot);
  EXPECT_EQ(h_.most_down, 0U);
}

TEST_F(TrialRestoreTest, APauseOrACrashDuringTheDeletionChangesNothing) {
  faulty_.defect = "no_such_file_exception";
  faulty_ones_ = 2;
  h_.Ask(Request::kStart);
  h_.Run([this] { return h_.rollout().snapshot.discarded == 1; });
  h_.Give(Recovered{});
  for (const char* host : {"h1", "h2", "h3"}) h_.Give(AgentConnected{host});
  h_.Ask(Request::kPause);
  h_.Run();
  ASSERT_EQ(h_.rollout().phase, Phase::kPaused);
  h_.Ask(Request::kResume);
  h_.Run();
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded) << h_.rollout().reason;
  EXPECT_TRUE(h_.snapshot);
  EXPECT_FALSE(h_.stopped_before_snapshot);
}

Harness UpgradeOf(const World& world, const ClusterSpec& spec = HealthySpec()) {
  return {MakePlan(PlanId("7f3c9a1e"), UpgradeRequest(), spec, world, {}).value(), world};
}

TEST(WayBackTest, ThePlanAndTheOutcomeSayWhatWouldRefuseTheRollback) {
  Harness open = UpgradeOf(HealthyWorld());
  EXPECT_THAT(WaysBackAhead(*open.rollout().plan), Contains(HasSubstr("at any time")));
  RunToEnd(open);
  EXPECT_THAT(open.rollout().outcome, Not(Contains(HasSubstr("not possible"))));

  World world = HealthyWorld();
  world.repository.settings["secret_key"] = "x";
  Harness closed = UpgradeOf(world);
  const auto names_it = Contains(HasSubstr("has a secret in its settings"));
  EXPECT_THAT(WaysBackAhead(*closed.rollout().plan), names_it);
  RunToEnd(closed);
  EXPECT_THAT(closed.rollout().outcome, names_it);

  Harness deleted = UpgradeOf(Told(HealthyWorld()));
  deleted.Ask(Request::kStart);
  deleted.Run([&deleted] { return deleted.rollout().phase == Phase::kFinishing; });
  deleted.world.way_back.emplace();
  deleted.Run();
  EXPECT_THAT(deleted.rollout().outcome, Contains(HasSubstr("is gone from repository backups")));
}

// The snapshot has 1,000 documents, and clients have added 1,134 since.
class SnapshotRollbackTest : public ::testing::Test {
 protected:
  SnapshotRollbackTest() {
    SetIndex(upgrade_.world, 1000, kStart - Millis(60'000));
    RunToEnd(upgrade_);
    upgrade_.world.contents.documents["logs"] = 2134;
  }

  static void SetIndex(World& world, uint64_t documents, Time created) {
    world.contents.documents = {{"logs", documents}};
    world.cluster.indices.front().created_at = created;
  }

  Harness PausedBeforeRestore() {
    Harness h = Back(upgrade_, testing::DiscardOf(upgrade_, 3).value());
    h.Ask(Request::kStart);
    h.Run([&h] { return h.rollout().refill.repository_registered; });
    h.override = [&h](const Outstanding& o) -> std::optional<EventBody> {
      if (!std::holds_alternative<RestoreSnapshot>(o.action)) return std::nullopt;
      h.Advance(Millis(60'000));
      return CallEnded{o.id, "refused"};
    };
    h.Run();
    h.override = nullptr;
    EXPECT_EQ(h.rollout().phase, Phase::kPaused);
    return h;
  }

  Plan PlanAgain(const Harness& first, const World& world) const {
    const Rollout& upgrade = upgrade_.rollout();
    PlanRequest request = UndoRequest(upgrade, 3, world).value();
    request.discard_writes = true;
    return MakeUndoPlan(PlanId("c0c0c0c0"), request, upgrade, HealthySpec(), world, {},
                        {first.rollout(), upgrade})
        .value();
  }

  Harness upgrade_;
};

TEST_F(SnapshotRollbackTest, ThePlanSaysWhatARolloverLeavesOutAlsoIfTheClusterIsDown) {
  upgrade_.world.restore_validation = OkStatus();
  upgrade_.world.rolled_over = {"metrics"};
  ExpectWarns(*FindCheck(UndoOf(upgrade_, 3).value().checks, "B7"), "metrics rolled over");
  upgrade_.world.restore_validation = Unavailable("no answer within 5 min");
  ExpectBlocks(*FindCheck(UndoOf(upgrade_, 3).value().checks, "B7"), "no answer");
  upgrade_.world.restore_validation.reset();
  for (auto& [name, node] : upgrade_.members) node.running = false;
  const Plan plan = testing::DiscardOf(upgrade_, 3).value();
  EXPECT_TRUE(plan.Startable());
  EXPECT_THAT(FindCheck(plan.checks, "B7")->evidence, HasSubstr("without the backing indexes"));
  EXPECT_THAT(plan.undo.value_or(Undo()).loss, HasSubstr("could not be counted"));
}

TEST_F(SnapshotRollbackTest, AFaultOfDroversOwnIsNotAClusterThatIsDown) {
  Harness full = FullStop();
  full.Run();
  for (const Plan& plan : {UndoOf(upgrade_, 3).value(), UndoOf(full, 2).value()}) {
    World world = Told(upgrade_.Now());
    world.cluster = {};
    world.cluster_error = "the reason";
    using enum AccessFault;
    for (const AccessFault fault : {kLocalFile, kLogin, kPermission, kCertificate}) {
      world.cluster_fault = fault;
      ExpectBlocks(*FindCheck(RunUndoChecks(plan, world), "B5"), "access the cluster: the reason");
    }
  }
}

TEST_F(SnapshotRollbackTest, TellsClientsThatItNeedsTheAdminCertificate) {
  Plan plan = StartingOpen(UndoOf(upgrade_, 3).value());
  plan.spec.auth.username = "admin";
  EXPECT_TRUE(FindCheck(RunUndoChecks(plan, Told(upgrade_.Now())), "B5")->needs_admin_certificate);
}

TEST_F(SnapshotRollbackTest, NoNodeStopsIfTheKeyBecomesUnreadableAfterTheChecks) {
  Harness h = Back(upgrade_, UndoOf(upgrade_, 3).value());
  h.override = [&h](const Outstanding& o) -> std::optional<EventBody> {
    if (h.rollout().phase != Phase::kRolling || !std::holds_alternative<ObserveWorld>(o.action))
      return std::nullopt;
    World world = h.Now();
    world.cluster = {};
    world.cluster_error = "cannot read admin.pem";
    world.cluster_fault = AccessFault::kLocalFile;
    return Observed{o.id, world};
  };
  RunToEnd(h);
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("cannot read admin.pem"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST_F(SnapshotRollbackTest, AnIndexThatWasCreatedAgainCountsInFull) {
  SetIndex(upgrade_.world, 800, upgrade_.now());
  EXPECT_THAT(testing::DiscardOf(upgrade_, 3)->undo.value_or(Undo()).loss,
              HasSubstr("about 800 documents"));
}

TEST_F(SnapshotRollbackTest, ASecondAttemptCountsAllOfTheEmptiedClusterAndSaysWhatARevertReturns) {
  Harness first = PausedBeforeRestore();
  first.Ask(Request::kClose);
  first.world.cluster.cluster_uuid = "emptied";
  SetIndex(first.world, 800, first.now());
  const Plan plan = PlanAgain(first, Told(first.Now()));
  const auto of_revert =
      AllOf(HasSubstr("a revert returns the data from before rollback b0b0b0b0, with about 1134"),
            HasSubstr("only in the leftover drover-c0c0c0c0"));
  EXPECT_THAT(plan.undo.value_or(Undo()).loss,
              AllOf(HasSubstr("not the one of the snapshot, and all that it holds is lost: 800"),
                    of_revert));

  Harness second = Back(first, plan);
  RunToEnd(second);
  ASSERT_EQ(second.rollout().phase, Phase::kRolledBack) << second.rollout().reason;
  EXPECT_THAT(second.rollout().outcome,
              AllOf(Contains("documents that were not restored: about 800"), Contains(of_revert)));

  Plan revert = DraftRevert(PlanId("d0"), first.rollout(), upgrade_.rollout(), HealthySpec());
  CompleteRevert(first.rollout(), second.Now(), &revert, {second.rollout(), first.rollout()});
  EXPECT_THAT(revert.undo.value_or(Undo()).loss,
              AllOf(HasSubstr("before the first attempt, rollback b0b0b0b0"),
                    HasSubstr("only in the leftover drover-c0c0c0c0")));
}

TEST_F(SnapshotRollbackTest, TheClusterIsEmptyUntilALaterRollbackHasRestoredIt) {
  Harness first = PausedBeforeRestore();
  const auto find = [this](std::vector<Rollout> newest) {
    newest.push_back(upgrade_.rollout());
    return UpgradeHistory(newest).FindUnfinishedRestore().value_or(UnfinishedRestore());
  };
  EXPECT_EQ(find({}).rollback, "");
  EXPECT_EQ(find({first.rollout()}).upgrade, "7f3c9a1e");
  EXPECT_FALSE(find({first.rollout()}).has_ended);
  first.Ask(Request::kClose);
  EXPECT_TRUE(find({first.rollout()}).has_ended);
  Harness second = Back(first, PlanAgain(first, Told(first.Now())));
  EXPECT_EQ(find({second.rollout(), first.rollout()}).rollback, "b0b0b0b0");
  RunToEnd(second);
  EXPECT_EQ(find({second.rollout(), first.rollout()}).rollback, "");
}

}  // namespace
}  // namespace drover::rollout::testing
