// Every member down at the same time (opensearch.md M3).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/control.h"
#include "controller/rollout/rollback/rollback.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::ElementsAre;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using Boot = Harness::Member::Boot;

// os-3 has data and no vote; the endpoints are of cluster managers.
World MixedWorld() {
  World world = testing::HealthyWorld();
  testing::Node(world, "os-3").roles = {"data"};
  world.cluster.endpoints = {{"http://h1:9200", "os-1", "search", "uuid", ""}};
  return world;
}

Plan FullPlan(const World& world) {
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, testing::HealthySpec(), world, {});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  return *plan;
}

Harness Full(const World& world = testing::HealthyWorld()) {
  return Harness(FullPlan(world), world);
}

// Where the last of `first` stands before the first of `then`.
void ExpectAllBefore(const Harness& h, const std::string& first, const std::string& then) {
  const auto& verbs = h.verbs();
  size_t last = 0, next = verbs.size();
  for (size_t i = 0; i < verbs.size(); ++i) {
    if (verbs[i].starts_with(first)) last = i;
    if (verbs[i].starts_with(then)) next = std::min(next, i);
  }
  EXPECT_LT(last, next) << "each " << first << " before any " << then;
}

size_t IndexOf(const Harness& h, const std::string& verb) {
  const auto it = std::find(h.verbs().begin(), h.verbs().end(), verb);
  EXPECT_NE(it, h.verbs().end()) << verb;
  return static_cast<size_t>(it - h.verbs().begin());
}

TEST(FullStopTest, GoesThroughWithEveryMemberDownAtOnce) {
  Harness h = Full();
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.most_down, 3U);
  EXPECT_EQ(h.flushes, 2);
  EXPECT_FALSE(h.stopped_before_snapshot);
  EXPECT_THAT(h.settings, IsEmpty());
  for (const auto& [name, member] : h.members) {
    EXPECT_EQ(member.running_version, testing::kNew) << name;
    EXPECT_EQ(member.copied, testing::kOld) << name;
  }
}

TEST(FullStopTest, ABackupStartsTheSameContainersDespiteAnEditedFile) {
  PlanRequest request;
  request.kind = Kind::kRestart;
  request.strategy = Strategy::kFull;
  request.backup_only = true;
  World world = testing::HealthyWorld();
  testing::Project(world, "h1").services.front().image = "opensearch:3";
  Harness h(MakePlan(PlanId("7f3c9a1e"), request, testing::HealthySpec(), world, {}).value(),
            world);
  h.members["os-1"].file_image = "opensearch:3";
  const auto before = h.members;
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_FALSE(h.snapshot);
  EXPECT_THAT(h.settings, IsEmpty());
  ExpectAllBefore(h, "StopService", "CopyVolume");
  for (const auto& [name, member] : h.members) {
    EXPECT_EQ(member.copied, testing::kOld) << name;
    EXPECT_EQ(member.container->id, before.at(name).container->id) << name;
  }
}

TEST(FullStopTest, EachPartIsDoneEverywhereBeforeTheNextBegins) {
  Harness h = Full();
  h.Ask(Request::kStart);
  h.Run();
  ExpectAllBefore(h, "StopService", "CopyVolume");
  ExpectAllBefore(h, "CopyVolume", "SetImage");
  ExpectAllBefore(h, "SetImage", "UpService");
}

TEST(FullStopTest, DataStopsFirstAndClusterManagersStartFirst) {
  Harness h = Full(MixedWorld());
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_LT(IndexOf(h, "StopService os-3"), IndexOf(h, "StopService os-1"));
  EXPECT_LT(IndexOf(h, "StopService os-3"), IndexOf(h, "StopService os-2"));
  EXPECT_GT(IndexOf(h, "UpService os-3"), IndexOf(h, "UpService os-1"));
  EXPECT_GT(IndexOf(h, "UpService os-3"), IndexOf(h, "UpService os-2"));
}

TEST(FullStopTest, DataWaitsUntilTheClusterManagersHaveFoundEachOther) {
  Harness h = Full(MixedWorld());
  h.members["os-2"].boot = Boot::kHangs;
  h.Ask(Request::kStart);
  h.Run([&] { return h.Count("UpService os-2") > 0 && h.Count("UpService os-1") > 0; });
  for (int i = 0; i < 50 && !h.actions.empty(); ++i)
    h.Run([&, n = 0]() mutable { return ++n > 1; });
  EXPECT_EQ(h.Count("UpService os-3"), 0);
}

TEST(FullStopTest, SecuredClusterManagersCannotAnswerBeforeTheDataNodesStart) {
  ClusterSpec spec = testing::HealthySpec();
  const PlanRequest request = FullPlan(MixedWorld()).request;
  EXPECT_TRUE(MakePlan(PlanId("7f3c9a1e"), request, spec, MixedWorld(), {})->managers_answer);
  spec.auth.username = "admin";
  EXPECT_FALSE(MakePlan(PlanId("7f3c9a1e"), request, spec, MixedWorld(), {})->managers_answer);
}

TEST(FullStopTest, ACopyThatFailsLetsTheOldImageStartAgain) {
  Harness h = Full();
  h.override = [](const Outstanding& action) -> std::optional<EventBody> {
    const auto* start = std::get_if<StartOperation>(&action.action);
    if (start == nullptr || !std::holds_alternative<CopyVolume>(start->order.verb)) return {};
    if (action.member != 1) return {};
    OperationEnd end;
    end.state = OperationState::kFailed;
    end.error = OperationErrorCode::kDiskFull;
    end.message = "no room";
    return OperationEnded{action.id, end};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("no room"));
  EXPECT_THAT(h.settings, IsEmpty());
  for (const auto& [name, member] : h.members) {
    EXPECT_TRUE(member.running) << name;
    EXPECT_EQ(member.running_version, testing::kOld) << name;
  }
}

// The members have served since: what clients wrote meanwhile is not in those copies.
TEST(FullStopTest, CopiesOfAnEarlierStopAreNotUsed) {
  Harness h = Full();
  std::map<std::string, std::string> copied_as;  // member → name of the newest copy
  bool no_room = true;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    const auto* start = std::get_if<StartOperation>(&action.action);
    if (start == nullptr) return {};
    const auto* copy = std::get_if<CopyVolume>(&start->order.verb);
    if (copy == nullptr) return {};
    OperationEnd end;
    if (action.member == 1 && no_room) {
      end.state = OperationState::kFailed;
      end.error = OperationErrorCode::kDiskFull;
      return OperationEnded{action.id, end};
    }
    copied_as[h.rollout().plan->members[static_cast<size_t>(action.member)].name] = copy->name;
    end.state = OperationState::kSucceeded;
    end.started_at = h.now();
    end.copy = "/copies/" + copy->name;
    return OperationEnded{action.id, end};
  };
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  for (const MemberState& m : h.rollout().members) EXPECT_EQ(m.backup.path(), "");
  no_room = false;
  const std::string of_before = copied_as["os-1"];
  ASSERT_NE(of_before, "");
  const int flushes = h.flushes;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_GT(h.flushes, flushes) << "through its gate and a flush, as the first time";
  ASSERT_EQ(copied_as.size(), 3U);
  EXPECT_NE(copied_as["os-1"], of_before);
  for (const auto& [member, name] : copied_as) EXPECT_EQ(name, copied_as["os-1"]) << member;
  const StatusOr<Plan> back = testing::UndoOf(h, 2);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->undo->copies, copied_as["os-1"]);
}

// As after a reboot of the hosts, or after a controller that put them back in service before this
// one was restored from an older backup.
TEST(FullStopTest, WhatHasRunSinceItsCopyIsCopiedAgain) {
  Harness h = Full();
  h.Ask(Request::kStart);
  h.Run([&] {
    const std::vector<MemberState>& all = h.rollout().members;
    return std::all_of(all.begin(), all.end(),
                       [](const auto& m) { return m.backup.unchecked_since(); });
  });
  for (auto& [name, member] : h.members) {
    member.running = true;
    member.container->state = "running";
    member.container->started_at = h.now() + Millis(1);
  }
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  for (const char* name : {"os-1", "os-2", "os-3"}) {
    EXPECT_EQ(h.Count(std::string("CopyVolume ") + name), 2) << name;
  }
  ExpectAllBefore(h, "CopyVolume", "UpService");
}

// As after a controller that went further died, and this one was restored from an older backup:
// the Compose files name the new image already.
TEST(FullStopTest, AnAbortStartsTheOldImageWhateverTheFilesName) {
  Harness h = Full();
  h.Ask(Request::kStart);
  h.Run([&] { return h.most_down == 3; });
  for (const PlannedMember& planned : h.rollout().plan->members) {
    h.members[planned.name].file_image = planned.to_image;
  }
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  for (const auto& [name, member] : h.members) {
    EXPECT_TRUE(member.running) << name;
    EXPECT_EQ(member.running_version, testing::kOld) << name;
  }
}

// The same, and nobody is left to answer.
TEST(FullStopTest, GoesOnWhereEveryMemberIsDownAlready) {
  Harness h = Full();
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  for (auto& [name, member] : h.members) {
    member.running = false;
    member.container->state = "exited";
  }
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.Count("CopyVolume os-1"), 1);
  EXPECT_THAT(h.rollout().rollback, HasSubstr("tier 2"));
  // The copies hold what the other one had frozen.
  const StatusOr<Plan> back = testing::UndoOf(h, 2);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_TRUE(back->undo->settings.contains("cluster.routing.allocation.enable"));
}

// The same, and the new image has run on a member.
TEST(FullStopTest, NothingIsCopiedWhereTheNewImageHasRun) {
  Harness h = Full();
  h.Ask(Request::kStart);
  h.Run([&] { return h.Count("StopService os-2") == 1; });
  Harness::Member& ahead = h.members["os-2"];
  ahead.opened = testing::kNew;
  ahead.container->image = h.rollout().plan->members[1].to_image;
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  for (const char* name : {"os-1", "os-2", "os-3"}) {
    EXPECT_EQ(h.Count(std::string("CopyVolume ") + name), 0) << name;
  }
  EXPECT_THAT(h.rollout().rollback, HasSubstr("there is no volume backup of os-1"));
}

TEST(FullStopTest, ANewImageThatDoesNotBootStartsNoOldOneBesideIt) {
  Harness h = Full();
  h.members["os-2"].boot = Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("os-2"));
  for (const auto& [name, member] : h.members) {
    EXPECT_NE(member.running_version == testing::kOld && member.running, true) << name;
  }
  // Between two versions it is not left.
  const Status abort = CanAsk(h.rollout(), Request::kAbort);
  EXPECT_EQ(abort.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(abort), HasSubstr("drover rollout rollback 7f3c9a1e"));
  // The cause is mended.
  h.members["os-2"].boot = Boot::kJoins;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.settings, IsEmpty());
  EXPECT_EQ(h.Count("CopyVolume os-2"), 1);
}

TEST(FullStopTest, APauseBeforeTheStopLeavesTheClusterAsItWas) {
  Harness h = Full();
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kSnapshotting; });
  h.Ask(Request::kPause);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_EQ(h.most_down, 0U);
  EXPECT_TRUE(CanAsk(h.rollout(), Request::kAbort).ok());
}

TEST(FullStopTest, IsForUpgradesOnly) {
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  request.kind = Kind::kRestart;
  request.to_version.clear();
  const auto plan =
      MakePlan(PlanId("1"), request, testing::HealthySpec(), testing::HealthyWorld(), {});
  EXPECT_EQ(plan.status().code(), StatusCode::kInvalidArgument);
  EXPECT_THAT(Message(plan.status()), HasSubstr("--strategy full applies only to new upgrades"));
}

// Its only cluster manager has ended before the gate, and nobody answers: it is not taken the whole
// way alone while the others serve.
TEST(FullStopTest, CopiesNothingWhileOthersServeWithoutTheirManager) {
  World world = testing::HealthyWorld();
  testing::Node(world, "os-2").roles = testing::Node(world, "os-3").roles = {"data"};
  world.cluster.last_committed_config = world.cluster.last_accepted_config = {"id-1"};
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  request.accept_downtime = true;
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, testing::HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  Harness h(*plan, world);
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  h.members["os-1"].running = false;
  h.members["os-1"].container->state = "exited";
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (h.members["os-1"].running) return std::nullopt;
    if (std::holds_alternative<PutSettings>(action.action)) return CallEnded{action.id, "503"};
    if (!std::holds_alternative<ObserveWorld>(action.action)) return std::nullopt;
    h.Advance(Millis(30'000));
    World silent = h.Now();
    silent.cluster = {};
    silent.cluster_error = "cluster_manager_not_discovered_exception";
    return Observed{action.id, silent};
  };
  h.Run([&] { return h.rollout().phase == Phase::kPaused; });
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_EQ(h.Count("CopyVolume os-1"), 0);
  EXPECT_EQ(h.Count("StopService os-1"), 0);
  h.members["os-1"].running = true;
  h.members["os-1"].container->state = "running";
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(FullStopTest, OfOneClusterManagerNeedsNoAcceptedDowntime) {
  World world = testing::HealthyWorld();
  testing::Node(world, "os-2").roles = testing::Node(world, "os-3").roles = {"data"};
  world.cluster.last_committed_config = world.cluster.last_accepted_config = {"id-1"};
  PlanRequest request = testing::UpgradeRequest();
  testing::ExpectBlocks(testing::RunOne("P5", world, testing::HealthySpec(), request), "only");
  request.strategy = Strategy::kFull;
  testing::ExpectPasses(testing::RunOne("P5", world, testing::HealthySpec(), request), "together");
}

TEST(FullStopTest, ARunOfTheOldImageAfterItsBackupRepeatsEveryBackup) {
  Harness h = Full();
  bool has_run = false;
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (o.id.str().find("/since-copy/") == std::string::npos || std::exchange(has_run, true)) {
      return std::nullopt;
    }
    ContainerView container;
    container.image = h.rollout().plan->members.front().from_image;
    container.started_at = h.now() + Millis(1);
    container.state = "exited";
    return ContainerSeen{o.id, true, container};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  for (const PlannedMember& node : h.rollout().plan->members) {
    EXPECT_EQ(h.Count("CopyVolume " + node.name), 2);
  }
}

// What the primaries had at the stop, whoever looks how late.
TEST(FullStopTest, RemembersWhatTheCopiesHold) {
  Harness h = Full();
  for (HostView& host : h.world.hosts) host.projects = {testing::Project(h.world, host.name)};
  for (IndexView& index : h.world.cluster.indices) index.operations = 90;
  h.Ask(Request::kStart);
  h.Run([&h] { return HasStopped(h.rollout()); });
  for (IndexView& index : h.world.cluster.indices) {
    index.operations = 120;
    index.new_operations = 20;
  }
  h.Run();
  ASSERT_TRUE(h.rollout().backups.operations());
  EXPECT_EQ(h.rollout().backups.operations()->at("logs"), 100U);
  EXPECT_THAT(h.rollout().rollback, HasSubstr("tier 2"));
  EXPECT_THAT(h.rollout().rollback, HasSubstr("and then the writes since"));
}

}  // namespace
}  // namespace drover::rollout
