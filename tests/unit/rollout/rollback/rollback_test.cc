// Rollbacks by their tiers (opensearch.md M4): each is a rollout of its own.
#include "controller/rollout/rollback/rollback.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "controller/rollout/control.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using testing::Back;
using ::testing::Contains;
using ::testing::ElementsAre;
using testing::FullStop;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using testing::MovePrimariesOff;
using ::testing::Not;
using testing::PausedRoll;
using testing::TierOne;
using testing::UndoOf;
using Boot = Harness::Member::Boot;

// What an operator reads before it starts.
TEST(RollbackTest, ThePlanSaysWhichWaysBackThereWillBe) {
  Plan plan = testing::HealthyPlan();
  const std::vector<std::string> rolling = WaysBackAhead(plan);
  ASSERT_EQ(rolling.size(), 3u);
  EXPECT_EQ(rolling[0], "until a node starts 2.19.1: abort, no loss (tier 0)");
  EXPECT_THAT(rolling[1], AllOf(HasSubstr("are on 2.17.1"), HasSubstr("no loss (tier 1)")));
  EXPECT_THAT(rolling[2], HasSubstr("with the writes since (tier 3)"));

  plan.request.strategy = Strategy::kFull;
  EXPECT_THAT(WaysBackAhead(plan)[1], HasSubstr("with the writes since (tier 2)"));

  plan.request.strategy = Strategy::kRolling;
  plan.members.resize(1);
  plan.others.clear();
  EXPECT_THAT(WaysBackAhead(plan), ElementsAre(HasSubstr("(tier 0)"), HasSubstr("(tier 3)")))
      << "nobody has another copy";

  plan.adopted.emplace();
  EXPECT_THAT(WaysBackAhead(plan), ElementsAre(HasSubstr("(tier 3)")));
  plan.undo.emplace();
  EXPECT_THAT(WaysBackAhead(plan), IsEmpty());
  plan.undo.reset();
  plan.request.kind = Kind::kRestart;
  plan.request.to_version.clear();
  EXPECT_THAT(WaysBackAhead(plan), IsEmpty());
}

TEST(RollbackTest, TierZeroIsAnAbort) {
  Harness h(testing::HealthyPlan());
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kPrefetching; });
  h.Ask(Request::kPause);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  const auto plan = UndoOf(h);
  EXPECT_EQ(plan.status().code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(plan.status()), HasSubstr("drover rollout abort 7f3c9a1e"));
}

TEST(RollbackTest, OfARollThatRunsIsRefused) {
  Harness h(testing::HealthyPlan());
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  const auto plan = UndoOf(h);
  EXPECT_EQ(plan.status().code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(plan.status()), HasSubstr("drover rollback search-prod --continue"));
}

TEST(RollbackTest, TierOneRebuildsTheUpgradedMembers) {
  Harness undone = PausedRoll();
  const std::string upgraded = undone.rollout().plan->members.front().name;
  const std::string id = testing::Node(undone.world, upgraded).id;
  MovePrimariesOff(&undone.world, id);
  const auto plan = UndoOf(undone);
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  EXPECT_EQ(plan->undo->tier, 1);
  EXPECT_FALSE(plan->undo->lossy);
  EXPECT_EQ(plan->undo->loss, "no loss");
  ASSERT_EQ(plan->members.size(), 1U);
  EXPECT_EQ(plan->members[0].volume, VolumeChange::kSetAside);
  EXPECT_TRUE(plan->Startable());
  Harness h = Back(undone, *plan);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_EQ(h.most_down, 1U);
  EXPECT_EQ(h.members[upgraded].running_version, testing::kOld);
  EXPECT_EQ(h.members[upgraded].kept, testing::kNew);
  EXPECT_THAT(h.settings, IsEmpty());
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("kept: the volume of " + upgraded)));
}

// A node that dies between the gate and the volume leaves the last copy on it.
TEST(RollbackTest, TheLastCopyOfAShardIsNotSetAside) {
  std::string upgraded;
  Harness h = TierOne(
      [](const Harness& now) {
        return now.Count("StopService " + now.rollout().plan->members[0].name) > 0;
      },
      &upgraded);
  const std::vector<ShardView> shards = h.world.cluster.shards;
  for (ShardView& shard : h.world.cluster.shards) shard.state = ShardState::kUnassigned;
  h.Run([&] {
    return h.rollout().members[0].wait.has_value() &&
           h.rollout().members[0].wait->ends_when.kind == WaitKind::kShardCopies;
  });
  EXPECT_EQ(h.Count("SetAsideVolume " + upgraded), 0);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("its volume was not emptied: shard 0 of logs"));
  EXPECT_EQ(h.Count("SetAsideVolume " + upgraded), 0);
  EXPECT_EQ(h.members[upgraded].running_version, testing::kNew) << "it serves that copy again";
  h.world.cluster.shards = shards;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
}

// Nobody knows then what is on the volume: the old image must not open it.
TEST(RollbackTest, AnAbortLeavesAVolumeThatMayBeHalfSetAside) {
  std::string upgraded;
  Harness h = TierOne([](const Harness& now) { return now.rollout().phase == Phase::kChecking; },
                      &upgraded);
  h.override = [](const Outstanding& o) -> std::optional<EventBody> {
    const auto* start = std::get_if<StartOperation>(&o.action);
    if (start == nullptr || !std::holds_alternative<SetAsideVolume>(start->order.verb)) return {};
    OperationEnd end;
    end.state = OperationState::kFailed;
    end.error = OperationErrorCode::kComposeFailed;
    end.message = "the container is running";
    return OperationEnded{o.id, end};
  };
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  const size_t before = h.verbs().size();
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_EQ(h.verbs().size(), before) << "nothing more is ordered";
  EXPECT_THAT(h.rollout().outcome,
              Contains(AllOf(HasSubstr(upgraded), HasSubstr("drover rollout rollback 7f3c9a1e"))));
}

TEST(RollbackTest, TierOneIsNotOpenWhereAPrimaryIsOnANewNode) {
  Harness undone = PausedRoll();
  const std::string upgraded = undone.rollout().plan->members.front().name;
  const std::string id = testing::Node(undone.world, upgraded).id;
  for (ShardView& shard : undone.world.cluster.shards) shard.primary = shard.node_id == id;
  const auto plan = UndoOf(undone, 1);
  EXPECT_THAT(Message(plan.status()), HasSubstr("from replicas (tier 1): "));
  const auto best = UndoOf(undone);
  ASSERT_TRUE(best.ok()) << best.status().ToString();
  EXPECT_EQ(best->undo->tier, 3);
  EXPECT_TRUE(best->undo->lossy);
}

TEST(RollbackTest, TierTwoPutsEveryColdCopyBack) {
  Harness undone = FullStop();
  undone.Run();
  ASSERT_EQ(undone.rollout().phase, Phase::kSucceeded) << undone.rollout().reason;
  EXPECT_THAT(undone.rollout().rollback, HasSubstr("no client has written"));
  const auto plan = UndoOf(undone);
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  EXPECT_EQ(plan->undo->tier, 2);
  EXPECT_FALSE(plan->undo->lossy);
  Harness h = Back(undone, *plan);
  // As in the copies: what the rollout had changed before the stop.
  h.settings = {{"cluster.routing.allocation.enable", "primaries"},
                {"cluster.routing.rebalance.enable", "none"}};
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_THAT(h.settings, IsEmpty());
  for (const auto& [name, member] : h.members) {
    EXPECT_EQ(member.running_version, testing::kOld) << name;
    EXPECT_EQ(member.opened, testing::kOld) << name;
    EXPECT_EQ(member.kept, testing::kNew) << name;
  }
}

TEST(RollbackTest, OnlyANodeOutsideTheClusterIsStoppedWithoutItsHooks) {
  for (const Boot boot : {Boot::kJoins, Boot::kCrashes}) {
    Harness undone = FullStop();
    for (auto& [name, member] : undone.members) member.boot = boot;
    undone.Run([&] { return undone.rollout().phase == Phase::kPaused; });
    Harness h = Back(undone, UndoOf(undone).value());
    std::optional<bool> by_engine;
    h.override = [&by_engine](const Outstanding& action) {
      const auto* start = std::get_if<StartOperation>(&action.action);
      const auto* stop = start == nullptr ? nullptr : std::get_if<StopService>(&start->order.verb);
      if (stop != nullptr) by_engine = stop->by_engine;
      return std::nullopt;
    };
    h.Ask(Request::kStart);
    h.Run([&by_engine] { return by_engine.has_value(); });
    EXPECT_EQ(by_engine, std::optional(boot == Boot::kCrashes));
  }
}

TEST(RollbackTest, TierTwoWorksWhereTheNewVersionNeverCameUp) {
  Harness undone = FullStop();
  for (auto& [name, member] : undone.members) member.boot = Boot::kCrashes;
  undone.Run([&] { return undone.rollout().phase == Phase::kPaused; });
  ASSERT_EQ(undone.rollout().phase, Phase::kPaused);
  const auto plan = UndoOf(undone);
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  EXPECT_EQ(plan->undo->tier, 2);
  EXPECT_THAT(plan->undo->loss, HasSubstr("no client has made one"));
  Harness h = Back(undone, *plan);
  for (auto& [name, member] : h.members) member.boot = Boot::kJoins;
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_THAT(h.settings, IsEmpty());
  for (const auto& [name, member] : h.members) {
    EXPECT_EQ(member.running_version, testing::kOld) << name;
  }
}

// The cluster is down, and what it undoes has ended: where it is refused it waits to be mended.
TEST(RollbackTest, ThatIsRefusedWhereTheClusterIsDownGoesOnLater) {
  Harness undone = FullStop();
  for (auto& [name, member] : undone.members) member.boot = Boot::kCrashes;
  undone.Run([&] { return undone.rollout().phase == Phase::kPaused; });
  const auto plan = UndoOf(undone);
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  Harness h = Back(undone, *plan);
  for (auto& [name, member] : h.members) member.boot = Boot::kJoins;
  h.world.other_rollout = "c0c0c0c0";
  h.world.cluster_error = "no endpoint answers";
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kPaused; });
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("B3"));
  EXPECT_FALSE(CanAsk(h.rollout(), Request::kAbort).ok());
  h.world.other_rollout.clear();
  h.world.cluster_error.clear();
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
}

// A fresh cluster has no settings of ours; one that is left as it is does.
TEST(RollbackTest, TierThreeTakesOverWhatIsOwedToo) {
  Harness undone = PausedRoll();
  Rollout owing = undone.rollout();
  RecordedSetting setting;
  setting.name = "cluster.routing.allocation.enable";
  setting.now = "primaries";
  setting.changed = true;
  owing.cleanup = {};
  owing.cleanup.Record(setting);
  owing.cleanup.Excludes("os-1");
  const World world = testing::Told(undone.Now());
  const auto request = UndoRequest(owing, 3, world);
  ASSERT_TRUE(request.ok()) << request.status();
  const auto plan =
      MakeUndoPlan(PlanId("b0b0b0b0"), *request, owing, testing::HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ(plan->undo->settings.count("cluster.routing.allocation.enable"), 1U);
  EXPECT_THAT(plan->undo->exclusions, ElementsAre("os-1"));
}

// What a pause put back is put back in another cluster than the one of the copies.
TEST(RollbackTest, SettingsInTheCopiesArePutBackAfterAPauseToo) {
  Harness undone = FullStop();
  undone.Run();
  const auto plan = UndoOf(undone);
  ASSERT_TRUE(plan.ok());
  ASSERT_THAT(plan->undo->settings, Not(IsEmpty()));
  Harness h = Back(undone, *plan);
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kPrefetching; });
  h.Ask(Request::kPause);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  h.Ask(Request::kResume);
  h.Run([&] { return h.Count("RestoreVolume os-1") > 0; });
  h.settings["cluster.routing.rebalance.enable"] = "none";
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_THAT(h.settings, IsEmpty());
}

TEST(RollbackTest, TierTwoBlocksWhereACopyIsGone) {
  Harness undone = FullStop();
  undone.Run();
  World world = undone.Now();
  for (const char* host : {"h1", "h2", "h3"}) {
    world.hosts_with_copies_told.insert(host);
    if (host != std::string("h2")) {
      world.cold_copies.insert(std::string(host) + "/search/opensearch " +
                               undone.rollout().backups.name());
    }
  }
  const auto request = UndoRequest(undone.rollout(), 2, world);
  ASSERT_TRUE(request.ok());
  const auto plan = MakeUndoPlan(PlanId("b0b0b0b0"), *request, undone.rollout(),
                                 testing::HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok());
  EXPECT_FALSE(plan->Startable());
  EXPECT_THAT(plan->checks[3].evidence, HasSubstr("of os-2 on h2 is gone"));
}

TEST(RollbackTest, TierThreeFillsAFreshClusterFromTheSnapshot) {
  Harness undone(testing::HealthyPlan());
  undone.Ask(Request::kStart);
  undone.Run();
  ASSERT_EQ(undone.rollout().phase, Phase::kSucceeded);
  const auto plan = UndoOf(undone);
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  EXPECT_EQ(plan->undo->tier, 3);
  EXPECT_TRUE(plan->undo->lossy);
  Harness h = Back(undone, *plan);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  ASSERT_TRUE(h.repository);
  EXPECT_EQ(h.repository->settings.at("readonly"), "true");
  ASSERT_EQ(h.restored.size(), 2U);
  EXPECT_THAT(h.restored[0].indices, ElementsAre("logs"));
  EXPECT_TRUE(h.restored[0].global_state);
  EXPECT_FALSE(h.restored[0].rest);
  EXPECT_FALSE(h.restored[1].global_state);
  EXPECT_TRUE(h.restored[1].rest);
  for (const auto& [name, member] : h.members) {
    EXPECT_EQ(member.running_version, testing::kOld) << name;
    EXPECT_EQ(member.kept, testing::kNew) << name;
  }
}

TEST(RollbackTest, TierThreeBlocksWhereNoClusterWouldForm) {
  Harness undone(testing::HealthyPlan());
  undone.Ask(Request::kStart);
  undone.Run();
  World world = undone.Now();
  auto request = UndoRequest(undone.rollout(), 3, world);
  ASSERT_TRUE(request.ok());
  request->waivers.push_back({"B13", "no client runs", "owner"});
  const auto plan = MakeUndoPlan(PlanId("b0b0b0b0"), *request, undone.rollout(),
                                 testing::HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok());
  EXPECT_FALSE(plan->Startable());
}

TEST(RollbackTest, AMemberThatWasChangedNeverStartsTheNewImageAgain) {
  Harness undone = FullStop();
  undone.Run();
  const auto plan = testing::DiscardOf(undone);
  ASSERT_TRUE(plan.ok());
  Harness h = Back(undone, *plan);
  h.members["os-2"].boot = Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(Message(CanAsk(h.rollout(), Request::kAbort)), HasSubstr("--tier 3"));
  h.members["os-2"].boot = Boot::kJoins;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_EQ(h.Count("RestoreVolume os-2"), 1);
}

TEST(RollbackTest, APausedRolloutHandsOver) {
  Harness undone = PausedRoll();
  undone.Give(Asked{Request::kHandOver, "tester", "rolled back by rollout b0b0b0b0"});
  EXPECT_EQ(undone.rollout().phase, Phase::kAborted);
  EXPECT_THAT(undone.rollout().reason, HasSubstr("rolled back by"));
  EXPECT_THAT(undone.rollout().outstanding, IsEmpty());
}

// The verbs change one folder: in the others the old image would find what the new one wrote.
TEST(RollbackTest, AMemberWithSeveralDataFoldersIsNotChanged) {
  World world = testing::HealthyWorld();
  testing::Node(world, "os-2").data_paths = {"/d1", "/d2"};
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), testing::UpgradeRequest(),
                                 testing::HealthySpec(), testing::HealthyWorld(), {});
  ASSERT_TRUE(plan.ok());
  EXPECT_THAT(plan->members[0].more_data_paths, IsEmpty());
  Harness undone(*plan);
  undone.Ask(Request::kStart);
  undone.Run();
  // As it is seen now, of a plan that did not say.
  undone.world.cluster.nodes = world.cluster.nodes;
  const auto back = UndoOf(undone, 3);
  EXPECT_EQ(back.status().code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(back.status()), HasSubstr("os-2 keeps its data in 2 directories (/d1, /d2)"));
}

TEST(RollbackTest, ThePlanKnowsTheFoldersOfAMemberThatIsDown) {
  World world = testing::HealthyWorld();
  testing::Node(world, "os-2").data_paths = {"/d1", "/d2"};
  StatusOr<Plan> plan =
      MakePlan(PlanId("7f3c9a1e"), testing::UpgradeRequest(), testing::HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok());
  Harness undone(*plan);
  undone.Ask(Request::kStart);
  undone.Run();
  undone.members["os-2"].running = false;
  const auto back = UndoOf(undone, 3);
  EXPECT_THAT(Message(back.status()), HasSubstr("os-2 keeps its data in 2 directories (/d1, /d2)"));
}

TEST(WrittenSinceTest, CountsWhatIsNewGoneAndMore) {
  ClusterObservation cluster;
  const auto add = [&](const std::string& name, uint64_t operations) {
    IndexView index;
    index.name = name;
    index.operations = operations;
    cluster.indices.push_back(index);
  };
  add("logs", 10);
  add(".tasks", 99);
  EXPECT_EQ(WrittenSince({{"logs", 10}}, cluster), 0U);
  EXPECT_EQ(WrittenSince({{"logs", 7}}, cluster), 3U);
  EXPECT_EQ(WrittenSince({{"logs", 10}, {"gone", 5}}, cluster), 1U);
  add("fresh", 0);
  EXPECT_EQ(WrittenSince({{"logs", 10}}, cluster), 1U);
  for (IndexView& index : cluster.indices) index.operations.reset();
  EXPECT_EQ(WrittenSince({{"logs", 10}}, cluster), std::nullopt);
}

}  // namespace
}  // namespace drover::rollout
