// The inventory, and the tasks that a stop would interrupt.
#include <gmock/gmock.h>
#include "common/base/words.h"
#include "controller/rollout/phases/comparing.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout::testing {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

// A started upgrade of a cluster with one object of each section, past its checks.
Harness InUse(Plan plan = HealthyPlan()) {
  Harness h(std::move(plan));
  h.settings["search.max_buckets"] = "1234";
  h.world.contents.metadata = {{{"alias orders", "1"}, {"ingest pipeline geo", "2"}}, ""};
  RepositoryView vault = h.world.repository;
  vault.name = "vault";
  vault.settings["secret_key"] = "hunter2";
  h.world.contents.repositories = {h.world.repository, vault};
  h.world.contents.repositories_error = "";
  IndexView closed = h.world.cluster.indices.front();
  closed.name = "archive";
  closed.open = false;
  h.world.cluster.indices.push_back(closed);
  ProjectView project = Project(h.world, "h1");
  project.services.front().name = "app";
  h.world.hosts.front().projects = {project};
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase != Phase::kChecking; });
  return h;
}

std::string OutcomeOf(Harness& h) {
  h.Run();
  return Joined(h.rollout().outcome, "\n");
}

TEST(InventoryTest, NewObjectsOfClientsAreNoDifference) {
  Harness h = InUse();
  h.world.contents.metadata.objects["alias newer"] = "3";
  EXPECT_THAT(
      OutcomeOf(h),
      AllOf(HasSubstr("settings: as before"),
            HasSubstr("as before: indexes, metadata, plugins, repositories, services on h1"),
            Not(HasSubstr("missing")), Not(HasSubstr("not compared"))));
}

TEST(InventoryTest, Issue32EveryEndingNamesWhatIsMissing) {
  for (const bool aborted : {false, true}) {
    Harness h = InUse();
    h.settings.erase("search.max_buckets");
    h.world.contents.metadata.objects = {{"alias orders", "other"}};
    h.world.contents.repositories.erase(h.world.contents.repositories.begin());
    h.world.cluster.indices.pop_back();
    h.world.hosts.front().projects.clear();
    // An upgrade would pause for that.
    if (aborted) Node(h.world, "os-2").plugins.emplace();
    if (aborted) h.Ask(Request::kAbort);
    EXPECT_THAT(OutcomeOf(h),
                AllOf(HasSubstr("settings: missing: setting search.max_buckets"),
                      HasSubstr("missing: index archive, ingest pipeline geo, repository backups "
                                "and running service h1/search/app"),
                      HasSubstr(aborted ? "changed: alias orders and plugin repository-s3"
                                        : "changed: alias orders"),
                      HasSubstr("documents: "), HasSubstr(R"(PUT _snapshot/backups {"type": "fs")"),
                      Not(HasSubstr("as before: indexes"))));
    EXPECT_THAT(h.KindsSaid(), Contains("inventory.missing"));
  }
}

TEST(InventoryTest, AnIndexThatAClientDeletedIsNotMissing) {
  Harness h = InUse();
  h.world.cluster.indices.pop_back();
  h.world.contents.deleted_indices["archive"] = h.now();
  h.world.way_back = SnapshotView();
  h.world.way_back->state = "SUCCESS";
  h.world.way_back->indices = {"archive", "logs"};
  EXPECT_THAT(OutcomeOf(h), AllOf(HasSubstr("deleted by clients: index archive"),
                                  Not(HasSubstr("missing")), Not(HasSubstr("revert"))));
}

TEST(InventoryTest, ATombstoneMayBeJustOlderThanTheListOfIndexes) {
  for (const auto& [age, line] : {std::pair(Millis(1'000), "deleted by clients: index archive"),
                                  std::pair(Millis(60'000), "missing: index archive")}) {
    Harness h = InUse();
    h.world.cluster.indices.pop_back();
    h.world.contents.deleted_indices["archive"] = h.rollout().inventory->at - age;
    EXPECT_THAT(OutcomeOf(h), HasSubstr(line));
  }
}

TEST(InventoryTest, ARestoreDoesNotMissAnIndexThatWasDeletedBeforeTheSnapshot) {
  Harness upgrade = InUse();
  upgrade.world.cluster.indices.pop_back();
  upgrade.world.contents.deleted_indices["archive"] = upgrade.now();
  upgrade.world.way_back = SnapshotView();
  upgrade.world.way_back->state = "SUCCESS";
  upgrade.world.way_back->indices = {"logs"};
  upgrade.Run();
  Harness rollback = Back(upgrade, *UndoOf(upgrade, 3));
  rollback.Ask(Request::kStart);
  EXPECT_THAT(OutcomeOf(rollback), Not(HasSubstr("archive")));
  EXPECT_EQ(rollback.rollout().phase, Phase::kRolledBack);
}

TEST(InventoryTest, TheDocumentsOfADeletedIndexAreNotCompared) {
  Harness h = InUse();
  h.world.cluster.indices.erase(h.world.cluster.indices.begin());
  h.world.cluster.shards.clear();
  h.world.contents.documents.erase("logs");
  h.world.contents.deleted_indices["logs"] = h.now();
  EXPECT_THAT(OutcomeOf(h), AllOf(HasSubstr("deleted by clients: index logs"),
                                  HasSubstr("documents in the indexes that clients deleted: "),
                                  Not(HasSubstr("check whether clients"))));
  EXPECT_TRUE(h.rollout().stack.problems.empty());
}

TEST(InventoryTest, TheDeletionOfEveryUserIndexIsAProblem) {
  Harness h = InUse();
  for (const IndexView& index : h.world.cluster.indices)
    h.world.contents.deleted_indices[index.name] = h.now();
  h.world.cluster.indices.resize(1);
  h.world.cluster.indices.front().name = ".plugins-ml-config";
  h.world.cluster.shards.clear();
  h.world.contents.documents.clear();
  EXPECT_THAT(OutcomeOf(h), HasSubstr("deleted by clients"));
  ASSERT_EQ(h.rollout().stack.problems.size(), 1U);
  EXPECT_THAT(h.rollout().stack.problems.front().text, HasSubstr("deleted every index"));
}

TEST(InventoryTest, Issue32AnIndexThatWasCreatedAgainIsNotAsBefore) {
  Harness h = InUse();
  h.world.contents.deleted_indices["archive"] = h.now();
  EXPECT_THAT(OutcomeOf(h), AllOf(HasSubstr("index archive (and created again)"),
                                  Not(HasSubstr("as before: indexes"))));
}

TEST(InventoryTest, Issue32ASecondRollbackKnowsTheRepositoriesThatTheFirstFound) {
  Harness upgrade = InUse();
  upgrade.Run();
  upgrade.world.contents.repositories.back().name = "later";
  Harness first = Back(upgrade, *UndoOf(upgrade, 3));
  first.Ask(Request::kStart);
  first.Run([&first] { return first.rollout().phase == Phase::kFinishing; });
  Rollout undone = upgrade.rollout();
  TakeRepositoriesOfAttempts({first.rollout(), undone}, &undone);
  EXPECT_EQ(undone.inventory->repositories.back().repository, "later");
}

TEST(InventoryTest, WhatCouldNotBeReadIsNotAsBefore) {
  Harness h = InUse();
  h.world.contents.metadata = {{}, "403"};
  EXPECT_THAT(OutcomeOf(h), AllOf(HasSubstr("not compared: metadata: 403"),
                                  HasSubstr("as before: indexes, plugins")));
}

TEST(InventoryTest, Issue32DocumentsThatCouldNotBeCountedAreNotZero) {
  Harness h = InUse();
  for (IndexView& index : h.world.cluster.indices) index.docs.reset();
  EXPECT_THAT(OutcomeOf(h),
              AllOf(HasSubstr("not compared: documents of"), Not(HasSubstr("0 now"))));
}

TEST(InventoryTest, Issue32DocumentsAreCountedAfterARefresh) {
  Harness h;
  h.world.contents.documents = {{"logs", 7000}};
  h.Ask(Request::kStart);
  EXPECT_THAT(OutcomeOf(h), HasSubstr("documents: 7000 before, 7000 now"));
}

TEST(InventoryTest, Issue32ARollbackRegistersRepositoriesAndClosesIndexes) {
  Harness upgrade = InUse();
  upgrade.Run();
  upgrade.world.contents.metadata.objects["stored script later"] = "4";
  upgrade.world.contents.repositories.push_back(upgrade.world.repository);
  upgrade.world.contents.repositories.back().name = "later";
  const auto plan = testing::DiscardOf(upgrade, 3);
  ASSERT_TRUE(plan.ok()) << plan.status();
  Harness h = Back(upgrade, *plan);
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kFinishing; });
  std::erase_if(h.world.contents.repositories, [](const auto& one) { return one.name == "vault"; });
  EXPECT_THAT(
      OutcomeOf(h),
      AllOf(HasSubstr("not kept: stored script later"), HasSubstr("missing: repository vault"),
            HasSubstr(R"("secret_key": "<secret>")"), Not(HasSubstr("hunter2"))));
  EXPECT_THAT(h.metadata.repositories,
              ElementsAre(RepositorySpec{"backups", "fs", {{"location", "/snap"}}},
                          RepositorySpec{"later", "fs", {{"location", "/snap"}}}));
  EXPECT_THAT(h.metadata.closed_indices, ElementsAre("archive"));
}

TEST(RunningTasksTest, Issue32TheGateWaitsForATaskAndShowsItsProgress) {
  for (Harness h : {InUse(), FullStop()}) {
    h.Run([&h] { return h.rollout().phase == Phase::kPrefetching; });
    h.world.cluster.tasks = {{"n:7", "reindex", 150, 6000}};
    h.Run([&h] { return h.now() > kStart + Millis(60'000); });
    EXPECT_EQ(h.most_down, 0U);
    EXPECT_THAT(h.rollout().wait.value_or(Wait()).reason,
                HasSubstr("reindex task n:7 (150 of 6000 documents)"));
    h.world.cluster.tasks.clear();
    EXPECT_THAT(OutcomeOf(h), Not(HasSubstr("interrupted")));
    EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
  }
}

TEST(RunningTasksTest, WithAWaiverTheOutcomeNamesTheTask) {
  Plan plan = HealthyPlan();
  plan.request.waivers = {{"P42", "it is run again", "admin"}};
  Harness h = InUse(plan);
  h.world.cluster.tasks = {{"n:7", "reindex", 150, 6000}};
  EXPECT_THAT(OutcomeOf(h), HasSubstr("interrupted: reindex task n:7"));
}

}  // namespace

}  // namespace drover::rollout::testing
