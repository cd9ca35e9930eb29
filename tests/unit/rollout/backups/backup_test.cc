// What a rollout rests on: a snapshot, cold copies, a backup elsewhere, or nothing where it needs
// none.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using testing::Harness;
using ::testing::HasSubstr;
using testing::HealthySpec;
using testing::HealthyWorld;
using ::testing::Not;
using testing::UpgradeRequest;

ClusterSpec WithoutRepository() {
  ClusterSpec spec = HealthySpec();
  spec.snapshot = {};
  return spec;
}

PlanRequest Restart() {
  PlanRequest request;
  request.cluster = "search-prod";
  request.kind = Kind::kRestart;
  return request;
}

PlanRequest FullStop() {
  PlanRequest request = UpgradeRequest();
  request.strategy = Strategy::kFull;
  return request;
}

PlanRequest WithOwnBackup() {
  PlanRequest request = UpgradeRequest();
  request.own_backup = OwnBackup{"restic 2026-12-17 on nas1", "restored last week", "alice"};
  return request;
}

Plan Planned(const PlanRequest& request, const ClusterSpec& spec = WithoutRepository(),
             const World& world = HealthyWorld(), const History& history = {}) {
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, spec, world, history);
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  EXPECT_TRUE(plan->Startable());
  return *plan;
}

int Snapshots(const Harness& h, std::vector<std::string>* kinds) {
  *kinds = h.KindsSaid();
  return static_cast<int>(std::count(kinds->begin(), kinds->end(), "snapshot.done"));
}

// The rollout of `plan` to its end, without a snapshot.
void RunWithoutSnapshot(Harness& h) {
  h.override = [](const Outstanding& action) -> std::optional<EventBody> {
    EXPECT_FALSE(std::holds_alternative<TakeSnapshot>(action.action));
    EXPECT_FALSE(std::holds_alternative<DeleteSnapshot>(action.action));
    return std::nullopt;
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  std::vector<std::string> kinds;
  EXPECT_EQ(Snapshots(h, &kinds), 0);
  EXPECT_THAT(kinds, Contains("rollout.backup"));
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("backup: ")));
  EXPECT_THAT(h.rollout().outcome, Not(Contains(HasSubstr("snapshot: "))));
}

TEST(BackupTest, ARestartGoesOnWithoutARepository) {
  const Plan plan = Planned(Restart());
  EXPECT_EQ(plan.backup, Backup::kNone);
  EXPECT_EQ(plan.snapshot, "");
  EXPECT_THAT(DescribeBackup(plan),
              AllOf(HasSubstr("none is needed, because the image and data do not change"),
                    HasSubstr("has no snapshot repository")));
  Harness h(plan);
  RunWithoutSnapshot(h);
}

TEST(BackupTest, ARestartTakesASnapshotWhereItCan) {
  const Plan plan = Planned(Restart(), HealthySpec());
  EXPECT_EQ(plan.backup, Backup::kSnapshot);
  EXPECT_EQ(plan.snapshot, "drover-7f3c9a1e");
}

TEST(BackupTest, PoliciesAreStoppedWithoutASnapshotToo) {
  World world = HealthyWorld();
  *world.cluster.snapshot_policies = {{"nightly", true}, {"off", false}};
  Harness h(Planned(Restart(), WithoutRepository(), world), world);
  bool stopped_first = true;
  h.after_step = [&](const Rollout&) {
    for (const std::string& verb : h.verbs()) {
      if (verb.starts_with("StopService") && !h.rollout().cleanup.policies_stopped() &&
          h.rollout().phase == Phase::kRolling) {
        stopped_first = false;
      }
    }
  };
  RunWithoutSnapshot(h);
  EXPECT_TRUE(stopped_first);
  EXPECT_THAT(h.rollout().cleanup.policies(), ElementsAre("nightly"));
  EXPECT_TRUE(h.policies_stopped.empty()) << "started again";
}

TEST(BackupTest, AFullStopRestsOnItsColdCopies) {
  const Plan plan = Planned(FullStop());
  EXPECT_EQ(plan.backup, Backup::kColdCopies);
  EXPECT_EQ(plan.snapshot, "");
  EXPECT_THAT(DescribeBackup(plan), HasSubstr("every node, on h1, h2 and h3"));
  EXPECT_THAT(WaysBackAhead(plan), ElementsAre(HasSubstr("tier 0"), HasSubstr("tier 2")));
  Harness h(plan);
  RunWithoutSnapshot(h);
  for (const auto& [name, member] : h.members) EXPECT_EQ(member.copied, testing::kOld) << name;
}

TEST(BackupTest, TheWayBackFromColdCopiesAloneIsTierTwo) {
  Harness h(Planned(FullStop()));
  RunWithoutSnapshot(h);
  EXPECT_EQ(FindWayBack(h.rollout(), nullptr, 2).tier, 2);
  const WayBack fresh = FindWayBack(h.rollout(), nullptr, 3);
  EXPECT_EQ(fresh.tier, kNoTier);
  EXPECT_THAT(fresh.because, HasSubstr("no finished snapshot"));
}

TEST(BackupTest, AnUpgradeByHandDuringThePreparationLeavesNoBackupAndSaysSo) {
  Harness h(Planned(FullStop()));
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kRolling; });
  for (const PlannedMember& node : h.rollout().plan->members) {
    Harness::Member& member = h.members.at(node.name);
    member.running_version = member.opened = testing::kNew;
    member.file_image = member.container->image = node.to_image;
    member.container->image_id = h.pulled_id;
  }
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.rollout().outcome, ::testing::Contains(HasSubstr("no volume backup of os-")));
  EXPECT_THAT(h.rollout().outcome, ::testing::Each(Not(HasSubstr("backups of every node"))));
  EXPECT_THAT(h.rollout().rollback, HasSubstr("there is no volume backup of os-"));
}

TEST(BackupTest, AFullStopWithARepositoryHasBoth) {
  const Plan plan = Planned(FullStop(), HealthySpec());
  EXPECT_EQ(plan.backup, Backup::kSnapshot);
  EXPECT_THAT(DescribeBackup(plan), AllOf(HasSubstr("snapshot drover-7f3c9a1e"),
                                          HasSubstr("volume backups of every node")));
}

TEST(BackupTest, ABackupElsewhereIsOnRecord) {
  const Plan plan = Planned(WithOwnBackup(), HealthySpec());  // a usable repository changes nothing
  EXPECT_EQ(plan.backup, Backup::kElsewhere);
  EXPECT_EQ(plan.snapshot, "");
  EXPECT_EQ(plan.own_repository, "");
  EXPECT_THAT(
      DescribeBackup(plan),
      AllOf(HasSubstr("'restic 2026-12-17 on nas1' (named by alice; reason: restored last week)"),
            HasSubstr("no snapshot is taken")));
  EXPECT_THAT(WaysBackAhead(plan), ElementsAre(HasSubstr("tier 0"), HasSubstr("tier 1"),
                                               HasSubstr("your own restore of 'restic")));
  Harness h(plan);
  RunWithoutSnapshot(h);
  const auto said = std::find_if(h.records.begin(), h.records.end(),
                                 [](const Record& r) { return r.kind == "rollout.backup"; });
  ASSERT_NE(said, h.records.end());
  EXPECT_EQ(said->fields.at("backup"), "elsewhere");
  EXPECT_EQ(said->fields.at("name"), "restic 2026-12-17 on nas1");
  EXPECT_EQ(said->fields.at("by"), "alice");
  EXPECT_EQ(said->fields.at("reason"), "restored last week");
}

TEST(BackupTest, AfterARollTheOwnBackupIsTheOnlyWayBack) {
  Harness h(Planned(WithOwnBackup()));
  RunWithoutSnapshot(h);
  EXPECT_THAT(h.rollout().rollback,
              AllOf(HasSubstr("none: finish the upgrade"),
                    HasSubstr("your own backup 'restic 2026-12-17 on nas1'")));
  const auto request = UndoRequest(h.rollout(), 0, h.Now());
  EXPECT_THAT(Message(request.status()), HasSubstr("is restored by hand"));
}

TEST(BackupTest, AnOwnBackupNeedsNameAndReason) {
  for (const OwnBackup& own : {OwnBackup{"", "why", "alice"}, OwnBackup{"restic", "", "alice"}}) {
    for (PlanRequest request : {UpgradeRequest(), Restart()}) {
      request.own_backup = own;
      const auto plan = MakePlan(PlanId("x"), request, HealthySpec(), HealthyWorld(), {});
      EXPECT_EQ(plan.status().code(), StatusCode::kInvalidArgument);
    }
  }
}

TEST(BackupTest, HopsAfterTheFirstRestOnAnOlderOne) {
  Plan plan = Planned(WithOwnBackup());
  EXPECT_THAT(DescribeBackup(plan), Not(HasSubstr("hop")));
  plan.hops.push_back(plan.hops.front());
  EXPECT_THAT(DescribeBackup(plan), HasSubstr("the state before the first hop"));
}

TEST(BackupTest, NoTimeIsExpectedForASnapshotThatIsNotTaken) {
  History history;
  history.rollouts = 3;
  history.snapshot = Millis(600'000);
  history.member = Millis(10'000);
  EXPECT_EQ(Planned(Restart(), HealthySpec(), HealthyWorld(), history).expected, Millis(630'000));
  EXPECT_EQ(Planned(Restart(), WithoutRepository(), HealthyWorld(), history).expected,
            Millis(30'000));
}

TEST(BackupTest, ARepositoryThatIsLostMeanwhileMakesThePlanStale) {
  Harness h(Planned(Restart(), HealthySpec()));
  h.world.repository.verify_error = "store location [/snap] is not accessible on the node [os-2]";
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_EQ(h.rollout().refused, Refused::kStale);
  EXPECT_THAT(h.rollout().reason, AllOf(HasSubstr("relies on a snapshot"), HasSubstr("os-2")));
  EXPECT_TRUE(h.verbs().empty());
}

TEST(BackupTest, APointOfNoReturnNamesTheOwnBackup) {
  PlanRequest request = WithOwnBackup();
  request.to_version = testing::kNewMajor;
  const World world = testing::OldMajorWorld();
  Harness h(Planned(request, HealthySpec(), world), world);
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("needs your own backup 'restic 2026-12-17 on nas1'"));
}

TEST(BackupTest, WithoutARepositoryThereIsNothingToAdopt) {
  PlanRequest request;
  request.cluster = "search-prod";
  request.adopt = true;
  const auto plan = MakePlan(PlanId("x"), request, WithoutRepository(), HealthyWorld(), {});
  EXPECT_THAT(Message(plan.status()),
              AllOf(HasSubstr("has no repository"), HasSubstr("To recover manually")));
}

class RepositoryLookTest : public ::testing::Test {
 protected:
  // A restart whose files bring in what the repository needs; afterwards it is as `now`.
  void Restarted(const RepositoryView& now) {
    World before = HealthyWorld();
    before.repository = {};
    before.repository.name = "backups";
    for (NodeView& node : before.cluster.nodes) node.repo_paths.clear();
    Harness h(Planned(Restart(), HealthySpec(), before), before);
    h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
      const auto* look = std::get_if<ObserveWorld>(&action.action);
      if (look == nullptr || !look->with_repository || h.rollout().phase != Phase::kFinishing) {
        return std::nullopt;
      }
      ++looks_;
      World world = h.Now();
      for (NodeView& node : world.cluster.nodes) node.repo_paths = {"/snap"};
      world.repository = now;
      return Observed{action.id, std::move(world)};
    };
    h.Ask(Request::kStart);
    h.Run();
    EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
    EXPECT_EQ(looks_, 1);
    outcome_ = h.rollout().outcome;
    problems_ = h.rollout().stack.problems;
  }
  std::vector<StackProblem> problems_;
  int looks_ = 0;
  std::vector<std::string> outcome_;
};

TEST_F(RepositoryLookTest, ARestartHasTheRepositoryVerified) {
  Restarted(HealthyWorld().repository);
  EXPECT_THAT(outcome_, Contains("repository backups: verified by 3 of 3 nodes"));
}

TEST_F(RepositoryLookTest, AnUnusableRepositoryIsAProblem) {
  RepositoryView repository = HealthyWorld().repository;
  repository.verify_error = "store location [/snap] is not accessible on the node [os-2]";
  Restarted(repository);
  ASSERT_EQ(problems_.size(), 1U);
  EXPECT_THAT(problems_[0].text, AllOf(HasSubstr("repository backups is not usable"),
                                       HasSubstr("[os-2]"), HasSubstr("drover snapshot verify")));
}

TEST(BackupTest, ASnapshotWithoutAnIndexIsNoBackup) {
  Harness h;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<TakeSnapshot>(action.action)) return std::nullopt;
    SnapshotView view;
    view.state = "SUCCESS";
    view.version = testing::kOld;
    return SnapshotSeen{action.id, view, ""};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("index logs is not in it"));
}

// Index management deletes old indexes, and the first ones of a data stream that rolled over,
// between the plan and its snapshot.
TEST(BackupTest, AnIndexThatWasDeletedNeedsNoBackup) {
  Plan plan = testing::HealthyPlan();
  plan.documents["daily"] = 5;
  plan.documents[".ds-web-000001"] = 7;
  Harness h(std::move(plan));
  std::vector<std::string> deleted = {".ds-web-000001", "daily"};
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<TakeSnapshot>(action.action)) return std::nullopt;
    SnapshotView view;
    view.state = "SUCCESS";
    view.version = testing::kOld;
    view.indices = {"logs", ".ds-web-000002"};
    return SnapshotSeen{action.id, view, "", deleted};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  std::vector<std::string> said;
  for (const Record& record : h.records) {
    if (record.kind == "snapshot.without") said.push_back(record.text);
  }
  EXPECT_THAT(said, ElementsAre(HasSubstr("no backup is needed: index .ds-web-000001 and daily")));
}

}  // namespace
}  // namespace drover::rollout
