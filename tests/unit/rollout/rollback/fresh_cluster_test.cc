// Tier 3: a fresh cluster is filled from the snapshot of the upgrade, with all that it has.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "controller/rollout/engine.h"
#include "controller/rollout/planning/snapshots/write_hold.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/choice.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using testing::Back;
using ::testing::Contains;
using ::testing::ElementsAre;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using testing::UndoOf;

SnapshotView Whole() {
  SnapshotView snapshot;
  snapshot.name = "drover-7f3c9a1e";
  snapshot.state = "SUCCESS";
  snapshot.version = testing::kOld;
  snapshot.indices = {".kibana_1", ".ds-web-000001", "closed", "logs"};
  return snapshot;
}

class FreshClusterTest : public ::testing::Test {
 protected:
  FreshClusterTest() {
    undone.Ask(Request::kStart);
    undone.Run();
    EXPECT_EQ(undone.rollout().phase, Phase::kSucceeded);
  }

  Plan PlanBack() {
    const StatusOr<Plan> plan = UndoOf(undone, 3);
    EXPECT_TRUE(plan.ok()) << plan.status().ToString();
    return *plan;
  }
  CheckResult WayHolds() { return PlanBack().checks[3]; }
  Harness Run() {
    Harness h = Back(undone, PlanBack());
    h.Ask(Request::kStart);
    h.Run();
    return h;
  }

  Harness undone{testing::HealthyPlan()};
};

TEST_F(FreshClusterTest, ASnapshotThatIsGoneBlocks) {
  undone.world.way_back.emplace();
  testing::ExpectBlocks(WayHolds(), "is gone from repository backups");
  EXPECT_FALSE(PlanBack().Startable());
}

TEST_F(FreshClusterTest, ASnapshotThatIsNoBackupBlocks) {
  undone.world.way_back = Whole();
  undone.world.way_back->state = "PARTIAL";
  undone.world.way_back->shards_failed = 2;
  testing::ExpectBlocks(WayHolds(), "is PARTIAL with 2 failed shards");
}

TEST_F(FreshClusterTest, ARepositoryThatTheRunningClusterCannotReadBlocks) {
  undone.world.way_back_error = "repository_exception";
  testing::ExpectBlocks(WayHolds(), "the cluster cannot read repository backups");
  undone.world.cluster.cluster_uuid = "another";
  testing::ExpectWarns(WayHolds(), "could not be asked: repository_exception");
  undone.world.way_back = Whole();
  EXPECT_THAT(WayHolds().evidence, Not(HasSubstr("could not be asked")));
}

TEST_F(FreshClusterTest, NothingIsStoppedIfTheRepositoryFailsAfterTheChecks) {
  Harness h = Back(undone, PlanBack());
  h.Ask(Request::kStart);
  h.Ask(Request::kPause);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  h.world.way_back_error = "repository_exception";
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (std::holds_alternative<ObserveWorld>(o.action)) h.Advance(Millis(60'000));
    return std::nullopt;
  };
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("repository_exception"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST_F(FreshClusterTest, ThePlanSaysWhatHappensToIsmPolicies) {
  undone.world.way_back = Whole();
  const auto loss = [this] { return testing::DiscardOf(undone, 3)->undo.value_or(Undo()).loss; };
  EXPECT_THAT(loss(), Not(HasSubstr("ISM")));
  undone.world.way_back->indices.emplace_back(".opendistro-ism-config");
  EXPECT_THAT(loss(), HasSubstr("returns to the ISM policy and state"));
}

TEST_F(FreshClusterTest, ClosedNodesNeedNoAdminCertificateAndNoListOfClusterManagers) {
  Plan plan = PlanBack();
  plan.spec.auth.username = "admin";
  EXPECT_EQ(FindCheck(RunUndoChecks(plan, undone.Now()), "B5")->verdict, Verdict::kPass);
  Harness h = Back(undone, PlanBack());
  h.Ask(Request::kStart);
  std::map<bool, std::set<SettingTexts>> settings;  // by whether the start is closed
  h.Run([&] {
    for (const Outstanding& one : h.rollout().outstanding) {
      const auto* start = std::get_if<StartOperation>(&one.action);
      if (const auto* up = start == nullptr ? nullptr : std::get_if<UpService>(&start->order.verb))
        settings[up->closed].insert(up->bootstrap);
    }
    return false;
  });
  EXPECT_THAT(settings[false], ElementsAre(IsEmpty()));
  EXPECT_EQ(settings[true].size(), 3);
  EXPECT_THAT(settings[true],
              ::testing::Each(Contains(::testing::Pair(
                  "cluster.initial_cluster_manager_nodes",
                  AllOf(HasSubstr("os-1"), HasSubstr("os-2"), HasSubstr("os-3"))))));
}

TEST_F(FreshClusterTest, AMissingAdminCertificateBlocksOnceWithTheCommands) {
  Plan plan = testing::StartingOpen(PlanBack());
  plan.spec.auth.username = "admin";
  World world = testing::Told(undone.Now());
  world.restore_validation = FailedPrecondition("404: no such index [logs-app]");
  const std::vector<CheckResult> checks = RunUndoChecks(plan, world);
  EXPECT_THAT(FindCheck(checks, "B5")->remedy,
              HasSubstr("--admin-certificate FILE --admin-key FILE"));
  EXPECT_EQ(FindCheck(checks, "B7")->verdict, Verdict::kNotChecked);
}

TEST_F(FreshClusterTest, NodesAreNotDoneWhileTheLastGroupWaitsForSecurity) {
  Harness h = Back(undone, testing::AcceptingLoss(PlanBack()));
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    const auto* order = std::get_if<RestoreSnapshot>(&o.action);
    if (order == nullptr || !order->rest) return std::nullopt;
    for (const MemberState& m : h.rollout().members) EXPECT_EQ(m.step, MemberStep::kThaw);
    h.Advance(Millis(60'000));
    return CallEnded{o.id, "the Security plugin is not initialized"};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("the Security plugin is not initialized"));
}

TEST(StoredRepositoryTest, TierThreeIsNotPromisedIfTheRepositoryCannotBeRegisteredAgain) {
  World world = testing::HealthyWorld();
  world.restore_validation = FailedPrecondition("s3_exception");
  ClusterSpec spec = testing::HealthySpec();
  spec.snapshot.shared_folder = false;
  testing::ExpectBlocks(testing::RunOne("P17", world, spec), "no repository can be created");
  spec.snapshot.shared_folder = true;
  const CheckResult check = testing::RunOne("P17", world, spec);
  testing::ExpectWarns(check, "(tier 3) could not register it");
  EXPECT_THAT(check.remedy, HasSubstr("the keys are probably in the repository's settings"));
  const auto plan = MakePlan(PlanId("7f3c9a1e"), testing::UpgradeRequest(), spec, world, {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_THAT(WaysBackAhead(*plan), Not(Contains(HasSubstr("at any time"))));

  world.restore_validation = PermissionDenied("403");
  testing::ExpectPasses(testing::RunOne("P17", world, spec), "not tried whether a new cluster");
}

TEST(StoredRepositoryTest, TheRemedyForS3NamesWhatCanBeWrong) {
  World world = testing::HealthyWorld();
  world.repository.type = "s3";
  world.repository.verify_error = "no_such_bucket_exception";
  EXPECT_THAT(testing::RunOne("P17", world).remedy,
              AllOf(HasSubstr("bucket"), HasSubstr("keys"), HasSubstr("endpoint and region")));
}

TEST(StoredRepositoryTest, ADisabledRepositoryFailsTheUpgradeWithoutARetry) {
  Harness h(testing::HealthyPlan());
  int requests = 0;
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (!std::holds_alternative<TakeSnapshot>(o.action)) return std::nullopt;
    ++requests;
    SnapshotView failed;
    failed.state = "FAILED";
    failed.failures = {"another cluster may be writing"};
    return SnapshotSeen{o.id, failed, ""};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("usable backup: another cluster may be writing"));
  EXPECT_EQ(requests, 1);
}

// The repository of an upgrade goes with the last snapshot in it.
TEST_F(FreshClusterTest, ARepositoryThatTheSameClusterHasLostBlocks) {
  undone.world.way_back_unregistered = true;
  testing::ExpectBlocks(WayHolds(), "drover-7f3c9a1e is gone: repository backups");
  undone.world.cluster.cluster_uuid = "another";
  testing::ExpectWarns(WayHolds(), "could not be asked");
}

// Deleted between the plan and its start.
TEST_F(FreshClusterTest, NothingIsStoppedWhereTheSnapshotIsGoneAtTheStart) {
  Harness h = Back(undone, PlanBack());
  h.world.way_back.emplace();
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_EQ(h.rollout().refused, Refused::kCheck);
  EXPECT_THAT(h.rollout().reason, HasSubstr("is gone from"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST_F(FreshClusterTest, TheLookAsksForTheSnapshot) {
  bool asked = false, asked_at_the_end = false;
  Harness h = Back(undone, PlanBack());
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    const auto* look = std::get_if<ObserveWorld>(&o.action);
    if (look == nullptr || !look->with_way_back) return std::nullopt;
    (h.rollout().phase == Phase::kChecking ? asked : asked_at_the_end) = true;
    return std::nullopt;
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_TRUE(asked);
  EXPECT_TRUE(asked_at_the_end);
}

TEST_F(FreshClusterTest, TheSnapshotSaysWhatComesBack) {
  undone.world.way_back = Whole();
  EXPECT_THAT(
      PlanBack().undo->restore,
      ElementsAre(ElementsAre(".kibana_1"), ElementsAre("logs", ".ds-web-000001", "closed")))
      << "what has no count comes last";
}

TEST_F(FreshClusterTest, EverythingComesBackWhereNothingIsKnown) {
  Plan plan = PlanBack();
  plan.undo->restore.clear();
  Harness h = Back(undone, plan);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_TRUE(h.repository);
  ASSERT_EQ(h.restored.size(), 1U);
  EXPECT_THAT(h.restored[0].indices, IsEmpty());
  EXPECT_TRUE(h.restored[0].rest);
  EXPECT_TRUE(h.restored[0].global_state);
}

TEST_F(FreshClusterTest, WhatDidNotComeBackIsInTheOutcome) {
  undone.world.way_back = Whole();
  const Harness h = Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_THAT(h.rollout().outcome,
              Contains(AllOf(HasSubstr("index closed of the snapshot is not in the new cluster"),
                             HasSubstr("drover snapshot restore search-prod"))));
  EXPECT_THAT(h.rollout().outcome, Not(Contains(HasSubstr("index logs of the snapshot"))));
}

RepositoryView Registered(const std::string& name, bool exists = true) {
  RepositoryView repository;
  repository.name = name;
  repository.type = "fs";
  repository.exists = exists;
  repository.settings = {{"location", "/" + name}};
  return repository;
}

// A snapshot of the cluster holds no data of them: they stay red without their own repository.
TEST_F(FreshClusterTest, WhereSearchableSnapshotsLiveIsRegisteredToo) {
  undone.world.repositories_in_use = {Registered("archive"), Registered("frozen")};
  const Plan plan = PlanBack();
  EXPECT_THAT(plan.undo->loss, Not(HasSubstr("searchable")));
  Harness h = Back(undone, plan);
  std::vector<std::string> names;
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (const auto* order = std::get_if<RegisterRepository>(&o.action)) {
      EXPECT_THAT(h.restored, IsEmpty());
      EXPECT_EQ(order->settings.at("readonly"), "true");
      names.push_back(order->name);
    }
    return std::nullopt;
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_THAT(names, ElementsAre(plan.repository.name, "archive", "frozen"));
}

TEST_F(FreshClusterTest, SearchableSnapshotsWithoutARepositoryAreNamedInThePlan) {
  undone.world.repositories_in_use = {Registered("gone", false)};
  const Plan plan = PlanBack();
  EXPECT_THAT(plan.undo->loss, HasSubstr("searchable snapshots in gone"));
  EXPECT_THAT(plan.repositories_in_use, IsEmpty());
}

// It never comes by itself: the restore has failed at once, and five tries were never made.
TEST_F(FreshClusterTest, APrimaryThatIsGivenUpIsRestoredAgainAndThenPausesWithTheReason) {
  Harness h = Back(undone, testing::AcceptingLoss(PlanBack()));
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (h.restored.empty()) return std::nullopt;
    if (std::holds_alternative<AwaitHealth>(o.action)) {
      h.Advance(Millis(5'000));
      HealthView health;
      health.status = "red";
      health.timed_out = true;
      return HealthSeen{o.id, health, ""};
    }
    const auto* look = std::get_if<ObserveWorld>(&o.action);
    if (look == nullptr || !look->with_explanation) return std::nullopt;
    World world = h.Now();
    ShardView shard;
    shard.index = "boxed";
    shard.primary = true;
    shard.allocation_status = "deciders_no";
    world.cluster.shards.push_back(shard);
    world.cluster.explanation = {"shard 0 of boxed (primary): no node has box:warm", "boxed", true};
    return Observed{o.id, world};
  };
  const Time begun = h.now();
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kRestoring; });
  EXPECT_THAT(h.rollout().reason, HasSubstr("no node has box:warm"));
  EXPECT_THAT(h.rollout().reason, HasSubstr("To continue without index boxed"));
  EXPECT_GT(h.restored.size(), 2U);
  EXPECT_LT(h.now() - begun, h.rollout().plan->spec.rules.recover_stall);
}

// OpenSearch reports yellow for it.
TEST_F(FreshClusterTest, NothingIsCopiedWhileAPrimaryIsBeingRestored) {
  int observations = 0;
  Harness h = Back(undone, PlanBack());
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (std::holds_alternative<CopyWrites>(o.action)) {
      EXPECT_EQ(observations, 3);
    }
    const auto* look = std::get_if<ObserveWorld>(&o.action);
    if (look == nullptr || !look->with_explanation || observations == 3) return std::nullopt;
    World world = h.Now();
    std::ranges::find_if(world.cluster.shards, &ShardView::primary)->state =
        ShardState::kInitializing;
    ++observations;
    return Observed{o.id, world};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().writes.state(), WritesState::kKept);
}

TEST_F(FreshClusterTest, ARollbackThatTheFirstReleaseHasLeftLiftsItsHoldAndNamesItsSavedWrites) {
  Harness h = Back(undone, testing::DiscardOf(undone, 3).value());
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().refill.repository_registered; });
  Rollout& left = h.mutable_rollout();
  left.writes = {};
  for (MemberState& node : left.members) node.closed = false;
  for (auto& [name, node] : h.members) node.container->closed = false;
  h.settings[kAutoCreateIndex] = "false";
  left.cleanup.Record({kAutoCreateIndex, std::nullopt, "false", true});
  h.world.cluster.indices.emplace_back().name = SavedWritesIndex(left.plan->snapshot);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_THAT(h.settings, IsEmpty());
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("only in the index drover-saved-writes-")));
}

TEST_F(FreshClusterTest, ARefusalThatLastsIsSaidOnceAndNotAtEachTry) {
  int refusals = 0;
  Harness h = Back(undone, testing::AcceptingLoss(PlanBack()));
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (!std::holds_alternative<RestoreSnapshot>(o.action)) return std::nullopt;
    ++refusals;
    h.Advance(kRetryDelay);
    return CallEnded{o.id, "index logs was created in the new cluster"};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  const std::vector<std::string> kinds = h.KindsSaid();
  const auto said = std::count(kinds.begin(), kinds.end(), "cluster.error");
  EXPECT_GT(refusals, 100);
  EXPECT_EQ(said, 1);
}

TEST_F(FreshClusterTest, ThePlanSaysWhyItChoseTheSnapshot) {
  EXPECT_THAT(UndoRequest(undone.rollout(), 0, undone.Now())->target_notes,
              ElementsAre(HasSubstr("it needs the snapshot, because ")));
  EXPECT_THAT(UndoRequest(undone.rollout(), 3, undone.Now())->target_notes, IsEmpty());
}

TEST_F(FreshClusterTest, OnceTheNodesAreEmptyTheNextAttemptRestoresTheSnapshotToo) {
  Harness h = Back(undone, PlanBack());
  h.Ask(Request::kStart);
  const Rollout unmoved = h.rollout();
  const auto choose = [&](int tier, std::vector<Rollout> attempts) {
    attempts.push_back(undone.rollout());
    return ChooseRollback(UpgradeHistory(attempts), undone.rollout().id.str(), tier);
  };
  h.Run([&] { return h.rollout().refill.repository_registered; });
  const std::vector<Rollout> attempts = {unmoved, h.rollout()};
  EXPECT_EQ(choose(0, attempts)->method, RollbackMethod::kSnapshot);
  EXPECT_THAT(Message(choose(1, attempts).status()), HasSubstr("there are no replicas"));
  h.Run();
  Rollout restored = h.rollout();
  restored.phase = Phase::kPaused;
  EXPECT_EQ(choose(0, {restored})->method, RollbackMethod::kSnapshot);
  EXPECT_EQ(choose(3, {restored})->method, RollbackMethod::kSnapshot);
}

// Somebody has made an index in the new cluster: an operator takes it away and resumes.
TEST_F(FreshClusterTest, ARefusedRestorePausesAndGoesOnAfterAResume) {
  bool refused = true;
  Harness h = Back(undone, testing::AcceptingLoss(PlanBack()));
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (!refused || !std::holds_alternative<RestoreSnapshot>(o.action)) return std::nullopt;
    h.Advance(Millis(60'000));
    return CallEnded{o.id, "index logs was created in the new cluster"};
  };
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("index logs was created in the new cluster"));
  EXPECT_THAT(h.restored, IsEmpty());
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("the cluster lacks data")));
  refused = false;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  ASSERT_EQ(h.restored.size(), 2U);
  EXPECT_TRUE(h.restored[0].global_state);
  for (const auto& [name, member] : h.members) EXPECT_EQ(h.Count("SetAsideVolume " + name), 1);
}

}  // namespace
}  // namespace drover::rollout
