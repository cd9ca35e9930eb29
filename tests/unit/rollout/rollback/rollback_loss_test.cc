// What a rollback with --discard-writes says is lost, and when it says that nothing is.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/words.h"
#include "controller/rollout/control.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/snapshot_loss.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using testing::Back;
using testing::DiscardOf;
using testing::FullStop;
using testing::Harness;
using ::testing::HasSubstr;
using Boot = Harness::Member::Boot;

TEST(LossTest, TierTwoSaysWhatClientsHaveWritten) {
  Harness undone = FullStop();
  undone.Run();
  ASSERT_EQ(undone.rollout().phase, Phase::kSucceeded);
  for (IndexView& index : undone.world.cluster.indices) index.operations = 107;
  const auto plan = DiscardOf(undone);
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  EXPECT_TRUE(plan->undo->lossy);
  EXPECT_THAT(plan->undo->loss, HasSubstr("loses 7 operations"));
}

void SetOperationsOnLogs(uint64_t operations, uint64_t documents, Harness* h) {
  h->world.contents.marks = {true, {{"logs", {"u", 1, {{operations, 1, "h"}}}}}};
  h->world.contents.documents["logs"] = documents;
  h->world.cluster.indices.front().docs = documents;
}

TEST(LossTest, FewerDocumentsAreExplainedByTheOperationsOfClients) {
  Harness h = FullStop();
  SetOperationsOnLogs(1000, 1000, &h);
  h.Run([&h] { return NewImageRan(h.rollout()); });
  SetOperationsOnLogs(1003, 998, &h);
  h.Run();
  EXPECT_THAT(Joined(h.rollout().outcome, "\n"),
              HasSubstr("998 documents, 1000 before: clients have made 3 writes or deletions"));
}

TEST(LossTest, AClusterWithoutWritesStartsClosedToo) {
  Harness undone = FullStop();
  SetOperationsOnLogs(1000, 1000, &undone);
  undone.Run();
  EXPECT_TRUE(testing::UndoOf(undone).value().undo.value_or(Undo()).CopiesWrites());
}

TEST(LossTest, AppendedDocumentsLengthenTheDowntime) {
  Harness undone = FullStop();
  SetOperationsOnLogs(1000, 1000, &undone);
  undone.Run();
  const Millis without = testing::UndoOf(undone).value().expected;
  SetOperationsOnLogs(1'001'000, 1'001'000, &undone);
  EXPECT_EQ(testing::UndoOf(undone).value().expected - without, std::chrono::seconds(33));
  // As many updates of a few documents take no time, unless those are large.
  SetOperationsOnLogs(1'001'000, 1000, &undone);
  EXPECT_EQ(testing::UndoOf(undone).value().expected, without);
  undone.world.cluster.indices.front().primary_bytes = 100'000'000;
  EXPECT_EQ(testing::UndoOf(undone).value().expected - without, std::chrono::seconds(10));
}

TEST(LossTest, SeveralNodesAreDownForFourStarts) {
  Harness undone = FullStop();
  SetOperationsOnLogs(1000, 1000, &undone);
  undone.Run();
  SetOperationsOnLogs(1001, 1001, &undone);
  EXPECT_EQ(testing::UndoOf(undone).value().expected, 4 * std::chrono::seconds(15));
}

TEST(LossTest, AWriteAfterThePlanMakesItStale) {
  Harness undone = FullStop();
  undone.Run();
  const auto plan = DiscardOf(undone);
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  Harness h = Back(undone, *plan);
  for (IndexView& index : h.world.cluster.indices) index.operations = 101;
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_EQ(h.rollout().refused, Refused::kCheck);
  EXPECT_THAT(h.rollout().reason, HasSubstr("clients have written since"));
  EXPECT_EQ(h.most_down, 0U);
}

// Between the checks and the stop it can be paused for days.
TEST(LossTest, AWriteWhileItWaitsIsSeenAtTheGate) {
  Harness undone = FullStop();
  undone.Run();
  const auto plan = DiscardOf(undone);
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  Harness h = Back(undone, *plan);
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kPrefetching; });
  h.Ask(Request::kPause);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  for (IndexView& index : h.world.cluster.indices) index.operations = 101;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("clients have written since the plan was made"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST(LossTest, WritesToAnyIndexWithADotAreNamedExceptForHousekeeping) {
  Harness undone = FullStop();
  undone.Run();
  for (const std::string name :
       {".app-state", ".opendistro-alerting-config", ".plugins-ml-config"}) {
    Rollout rollout = undone.rollout();
    ClusterObservation cluster;
    IndexView& index = cluster.indices.emplace_back();
    index.name = name;
    index.operations = 1;
    OperationCounts counts;
    if (CountsAsWritten(index)) counts[OperationsKey(index)] = 1;
    rollout.backups.Counted(counts);
    EXPECT_FALSE(FindWayBack(rollout, &cluster, 2).lossy);
    index.operations = 4;
    const WayBack way = FindWayBack(rollout, &cluster, 2);
    EXPECT_EQ(way.lossy, name != ".plugins-ml-config");
    const std::string objects = name == ".app-state" ? "the objects in .app-state" : "monitors";
    EXPECT_THAT(way.loss,
                HasSubstr(way.lossy ? "3 writes to " + objects + ", by a client or a plugin"
                                    : "no client has written"));
  }
}

TEST(LossTest, WritesToDataStreamsCount) {
  ClusterObservation cluster;
  for (const char* name : {".ds-logs-000001", ".opendistro-job-scheduler-lock", ".kibana_1"}) {
    IndexView index;
    index.name = name;
    index.operations = 5;
    cluster.indices.push_back(index);
  }
  EXPECT_EQ(WrittenSince({{".ds-logs-000001", 3}, {".kibana_1", 5}}, cluster), uint64_t{2});
}

// They were not seen by Drover; clients may reach them all the same.
TEST(LossTest, NodesThatRunAndWereNotSeenMayHaveServed) {
  Harness undone = FullStop();
  for (auto& [name, member] : undone.members) member.boot = Boot::kCrashes;
  undone.Run([&] { return undone.rollout().phase == Phase::kPaused; });
  Rollout hung = undone.rollout();
  EXPECT_FALSE(FindWayBack(hung, nullptr, 2).lossy);
  hung.members[0].crashed = false;
  EXPECT_FALSE(FindWayBack(hung, nullptr, 2).lossy) << "alone it elects nobody";
  hung.members[1].crashed = false;
  const WayBack way = FindWayBack(hung, nullptr, 2);
  EXPECT_TRUE(way.lossy);
  EXPECT_THAT(way.loss, HasSubstr("loses every write since"));
}

// A rollback that has stopped the nodes, and whose backups were refused before anything was moved.
Harness RefusedRestore(const Harness& undone) {
  Harness h = Back(undone, *DiscardOf(undone));
  h.override = [](const Outstanding& action) -> std::optional<EventBody> {
    const auto* start = std::get_if<StartOperation>(&action.action);
    if (start == nullptr || !std::holds_alternative<RestoreVolume>(start->order.verb)) return {};
    OperationEnd end;
    end.state = OperationState::kFailed;
    end.error = OperationErrorCode::kFileChanged;
    return OperationEnded{action.id, end};
  };
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kPaused; });
  h.override = nullptr;
  return h;
}

void StartAllByHand(Harness& h) {
  h.Advance(Millis(60'000));
  for (auto& [name, member] : h.members) {
    member.running = true;
    member.container->state = "running";
    member.container->started_at = h.now();
  }
}

TEST(LossTest, WritesAfterARefusedRestoreAreSeenOnResume) {
  Harness undone = FullStop();
  undone.Run();
  Harness h = RefusedRestore(undone);
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  StartAllByHand(h);
  for (IndexView& index : h.world.cluster.indices) index.operations = 390;
  const int stops = h.Count("StopService os-1");
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("290 operations would be lost"));
  EXPECT_EQ(h.Count("StopService os-1"), stops);
}

TEST(LossTest, AnIndexThatWasCreatedAgainCountsInFull) {
  ClusterObservation cluster;
  IndexView& index = cluster.indices.emplace_back();
  index.name = "b";
  index.uuid = "first";
  index.operations = 500;
  const std::map<std::string, uint64_t> at_stop = {{OperationsKey(index), 500}};
  EXPECT_EQ(WrittenSince(at_stop, cluster), uint64_t{0});
  EXPECT_EQ(WrittenSince({{"b", 500}}, cluster), uint64_t{0}) << "as earlier releases stored it";
  index.uuid = "second";
  index.operations = 480;
  EXPECT_EQ(WrittenSince(at_stop, cluster), uint64_t{481}) << "its writes, and the deletion";
  index.uuid = "first";
  index.operations.reset();
  cluster.indices.emplace_back().operations = 0;
  EXPECT_EQ(WrittenSince(at_stop, cluster), std::nullopt) << "a primary has not started";
}

TEST(LossTest, TheOutcomeNamesAnIndexThatWasCreatedAfterThePlan) {
  Harness undone = FullStop();
  undone.Run();
  for (IndexView& index : undone.world.cluster.indices) index.operations = 107;
  Harness h = Back(undone, *DiscardOf(undone));
  EXPECT_THAT(h.rollout().plan->undo->loss, HasSubstr("and any that follow"));
  h.world.cluster.indices.push_back(h.world.cluster.indices.front());
  h.world.cluster.indices.back().name = "late";
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_THAT(h.rollout().outcome, ::testing::Contains("not kept: index late"));
}

TEST(LossTest, TheOutcomeSaysIfTheFinalCountIsMissing) {
  Harness undone = FullStop();
  undone.Run();
  for (IndexView& index : undone.world.cluster.indices) index.operations = 107;
  Harness h = Back(undone, *DiscardOf(undone));
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kRolling; });
  for (IndexView& index : h.world.cluster.indices) index.operations.reset();
  h.Run();
  EXPECT_THAT(h.rollout().outcome,
              ::testing::Contains(HasSubstr("could not be counted at the stop")));
}

TEST(LossTest, WhatClientsChangedBeforeTheStopIsNoLoss) {
  Harness undone = FullStop();
  undone.Run([&] { return undone.rollout().inventory != nullptr; });
  undone.world.contents.deleted_indices["logs"] = undone.now();
  undone.world.cluster.indices.front().name = "early";
  for (ShardView& shard : undone.world.cluster.shards) shard.index = "early";
  undone.Run();
  Harness h = Back(undone, *DiscardOf(undone));
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_THAT(h.rollout().plan->undo->loss, ::testing::Not(HasSubstr("not kept")));
  EXPECT_THAT(h.rollout().outcome, ::testing::Contains(HasSubstr("as before: indexes")));
  EXPECT_THAT(h.rollout().outcome,
              ::testing::Each(::testing::Not(::testing::ContainsRegex("not kept|missing"))));
}

TEST(LossTest, ARollbackCanBeAbortedOnceTheOwnerHasStartedTheNodes) {
  Harness undone = FullStop();
  undone.Run();
  Harness h = RefusedRestore(undone);
  EXPECT_FALSE(CanAsk(h.rollout(), Request::kAbort).ok());
  StartAllByHand(h);
  h.Give(Observed{{}, h.Now()});
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_EQ(h.Count("UpService os-1"), 0);
}

TEST(LossTest, NoNodeStopsWhoseFileNamesAThirdImage) {
  Harness undone = FullStop();
  undone.Run();
  Harness h = RefusedRestore(undone);
  StartAllByHand(h);
  h.members.at("os-2").file_image = std::string(testing::kImage) + ":2.19.4";
  const int stops = h.Count("StopService os-2");
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("os-2 now names"));
  EXPECT_EQ(h.Count("StopService os-2"), stops);
}

TEST(LossTest, APauseDuringTheLastObservationStopsNothing) {
  Harness undone = FullStop();
  undone.Run();
  Harness h = Back(undone, *DiscardOf(undone));
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  h.Ask(Request::kPause);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_EQ(h.most_down, 0U);
}

TEST(LossTest, APluginsBookkeepingIsNoWriteButAnEditOfItsObjectsIs) {
  ClusterObservation cluster;
  for (const char* name : {".opendistro-ism-config", ".opensearch-sap-log-types-config"}) {
    cluster.indices.emplace_back().name = name;
    cluster.indices.back().operations = 800;
  }
  cluster.plugin_objects["ISM policy"] = OperationCounts{{"hist", 7}, {"logs", 8}};
  OperationCounts at_stop;
  AddComparedObjects(cluster, &at_stop);
  EXPECT_EQ(WrittenSince(at_stop, cluster), 0U);

  cluster.plugin_objects["ISM policy"] = OperationCounts{{"hist", 9}, {"new", 1}};
  EXPECT_EQ(WrittenSince(at_stop, cluster), 3U);
  EXPECT_THAT(FindLostWrites(at_stop, cluster).value_or(LostWrites()).details,
              ::testing::AllOf(HasSubstr("a change of ISM policy hist"),
                               HasSubstr("ISM policy logs"), HasSubstr("ISM policy new")));

  const OperationCounts of_earlier_release = {{".opendistro-ism-config", 400},
                                              {"#documents/.opendistro-ism-config", 28}};
  EXPECT_EQ(WrittenSince(of_earlier_release, cluster), 0U);
  EXPECT_EQ(FindLostWrites(of_earlier_release, cluster).value_or(LostWrites()).not_compared,
            "ISM policy");
}

TEST(LossTest, AnIndexThatWasOpenedSinceTheSnapshotIsNamedButNotCounted) {
  Inventory before, now;
  before.sections[kIndexSection].objects[IndexObject("old")] = "closed";
  before.documents = {{"logs", 5}};
  now.documents = {{"logs", 7}, {"old", 3000}};
  EXPECT_THAT(UnnamedLoss(before, now, true),
              HasSubstr("about 2 documents so far, and any updates and deletions; not counted: "
                        "what was written to the closed index old"));
}

TEST(LossTest, ANewIndexThatIsClosedOrRedIsALossOfUnknownSize) {
  ClusterObservation cluster;
  cluster.indices.resize(2);
  cluster.indices[0].name = "logs";
  cluster.indices[0].operations = 5;
  cluster.indices[1].name = "archive";
  cluster.indices[1].open = false;
  OperationCounts at_stop = {{"logs", 5}};
  AddComparedObjects(cluster, &at_stop);
  EXPECT_EQ(WrittenSince(at_stop, cluster), 0U);
  for (const bool open : {true, false}) {
    cluster.indices.resize(3);
    cluster.indices[2].name = "today";
    cluster.indices[2].open = open;
    const LostWrites lost = FindLostWrites(at_stop, cluster).value_or(LostWrites());
    EXPECT_EQ(lost.CountInWords(), "at least 1 operation");
    EXPECT_THAT(lost.details, HasSubstr("closed or red index today"));
  }
  // The history of an index that was closed at the stop is no write since then.
  cluster.indices.resize(2);
  cluster.indices[1].open = true;
  cluster.indices[1].operations = 600;
  const LostWrites lost = FindLostWrites(at_stop, cluster).value_or(LostWrites());
  EXPECT_EQ(lost.CountInWords(), "at least 1 operation");
  EXPECT_THAT(lost.details, HasSubstr("closed or red index archive"));
}

}  // namespace
}  // namespace drover::rollout
