// Situations that used to have no way out, and the cluster that a rollout talks to.
#include <gmock/gmock.h>
#include "common/base/words.h"
#include "controller/model/ism_index.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/rollback/undo_validation.h"
#include "controller/rollout/rollback/upgrade_history.h"
#include "controller/rollout/writes/closed_start.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout::testing {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

std::string ImageAt(const std::string& version) { return std::string(kImage) + ":" + version; }

Harness Finished(Harness h) {
  h.Ask(Request::kStart);
  h.Run();
  return h;
}

// A tier 3 rollback that has paused, because the old image exits on the empty volumes.
Harness FailedRollback(const Harness& upgrade) {
  Harness h = Back(upgrade, AcceptingLoss(*UndoOf(upgrade, 3)));
  for (auto& [name, member] : h.members) member.boot = Harness::Member::Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kPaused; });
  return h;
}

// The revert of `rollback`, on hosts that have retained the data of `upgrade`.
Harness RevertOf(const Harness& rollback, const Harness& upgrade) {
  Plan plan = DraftRevert(PlanId("c0c0c0c0"), rollback.rollout(), upgrade.rollout(), HealthySpec());
  World world = upgrade.world;
  for (const PlannedMember& member : plan.members) {
    world.hosts_with_copies_told.insert(member.host);
    world.cold_copies.insert(CopyName(member, "drover-b0b0b0b0"));
  }
  plan.request.discard_writes = true;
  CompleteRevert(rollback.rollout(), world, &plan);
  Harness h = Back(rollback, plan);
  h.world = world;
  for (auto& [name, member] : h.members) {
    member.copied = member.kept;
    member.boot = Harness::Member::Boot::kJoins;
  }
  return h;
}

TEST(RevertTest, Issue32EachNodeReturnsToItsDataAndVersion) {
  for (const Harness& upgrade : {Finished(Harness()), PausedRoll()}) {
    const Harness rollback = FailedRollback(upgrade);
    const Harness h = Finished(RevertOf(rollback, upgrade));
    ASSERT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
    for (const auto& [name, member] : h.members) {
      EXPECT_EQ(member.running_version, upgrade.members.at(name).running_version);
      EXPECT_EQ(h.Count("RestoreVolume " + name), 1);
    }
    EXPECT_EQ(IdentityOf(h.rollout()).uuid, "uuid-1");
    const std::vector<Rollout> newest = {h.rollout(), rollback.rollout(), upgrade.rollout()};
    EXPECT_EQ(UpgradeHistory(newest).UndoneBy("7f3c9a1e"), nullptr);
    EXPECT_THAT(Message(FindRollbackToRevert(rollback.rollout().id, newest).status()),
                HasSubstr("has changed the cluster since"));
  }
}

TEST(DiscardTest, NodesWithIsmStartClosedSoThatNoJobDeletesARestoredIndex) {
  Harness upgrade = Finished(FullStop());
  EXPECT_FALSE(PlansClosedStart(*DiscardOf(upgrade, 2)));
  upgrade.world.way_back.emplace().indices = {kIsmIndex};
  EXPECT_TRUE(PlansClosedStart(*DiscardOf(upgrade, 2)));
}

TEST(RevertTest, CountsWhatWasWrittenSinceARollbackFromVolumeBackups) {
  Harness upgrade = Finished(FullStop());
  const Harness rollback = Finished(Back(upgrade, *DiscardOf(upgrade, 2)));
  auto& operations = upgrade.world.cluster.indices.front().operations;
  operations = operations.value_or(0) + 3;
  const Harness h = Finished(RevertOf(rollback, upgrade));
  EXPECT_THAT(h.rollout().plan->undo.value_or(Undo()).loss, HasSubstr("so far: 3"));
  EXPECT_EQ(h.rollout().backups.operations_lost(), 3U);
}

TEST(RevertTest, CountsWhatWasWrittenSinceARollbackFromTheSnapshot) {
  Harness upgrade = Finished(FullStop());
  for (HostView& host : upgrade.world.hosts) host.projects = {Project(upgrade.world, host.name)};
  const Harness rollback = Finished(Back(upgrade, *UndoOf(upgrade, 3)));
  auto& operations = upgrade.world.cluster.indices.front().operations;
  operations = operations.value_or(0) + 3;
  EXPECT_EQ(Finished(RevertOf(rollback, upgrade)).rollout().backups.operations_lost(), 3U);
}

TEST(RevertTest, ReturnsToAPatchThatTheOwnerInstalledByHand) {
  Harness upgrade = Finished(Harness());
  for (auto& [name, member] : upgrade.members) {
    member.running_version = member.opened = "2.19.4";
    member.container->image = member.file_image = ImageAt("2.19.4");
  }
  const Harness rollback = FailedRollback(upgrade);
  EXPECT_EQ(rollback.rollout().plan->from_version, "2.19.4");
  const Plan revert =
      DraftRevert(PlanId("c0c0c0c0"), rollback.rollout(), upgrade.rollout(), HealthySpec());
  EXPECT_EQ(revert.Target(), "2.19.4");
  EXPECT_EQ(revert.members.front().to_image, ImageAt("2.19.4"));
}

TEST(RollbackValidationTest, ANodeWithoutAContainerBlocksWithTheCommandThatCreatesIt) {
  Harness upgrade = Finished(Harness());
  upgrade.members.at("os-2").container.reset();
  upgrade.members.at("os-2").running = false;
  const auto plan = UndoOf(upgrade, 3);
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ(FindCheck(plan->checks, "B2")->verdict, Verdict::kBlock);
  EXPECT_THAT(FindCheck(plan->checks, "B2")->remedy, HasSubstr("docker compose up --no-start"));
}

TEST(RevertTest, OfTierOneOnlyTheRebuiltNodeStops) {
  std::string name;
  const Harness rollback = TierOne([](const Harness&) { return false; }, &name);
  const Harness h = Finished(RevertOf(rollback, PausedRoll()));
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_EQ(h.most_down, 1U);
  EXPECT_EQ(h.members.at(name).running_version, kNew);
}

TEST(RevertTest, NeedsTheData) {
  const Harness upgrade = Finished(Harness());
  Harness h = RevertOf(FailedRollback(upgrade), upgrade);
  h.world.cold_copies.clear();
  EXPECT_THAT(CheckRetainedData(*h.rollout().plan, h.world).evidence, HasSubstr("no longer on"));
}

TEST(RevertTest, OfSeveralAttemptsTheFirstHasTheData) {
  const Harness upgrade = Finished(Harness());
  const Rollout first = FailedRollback(upgrade).rollout();
  std::vector<Rollout> newest = {first, first, upgrade.rollout()};
  newest[0].id = RolloutId("second");
  EXPECT_EQ(FindRollbackToRevert(newest[0].id, newest).value_or(nullptr), &newest[1]);
  EXPECT_FALSE(FindRollbackToRevert(newest[2].id, newest).ok());
  newest[1].members[0].node = {};
  EXPECT_FALSE(FindRollbackToRevert(newest[0].id, newest).ok());
}

TEST(RollbackValidationTest, Issue32AnImageOfAnotherVersionStopsNothing) {
  const Harness upgrade = Finished(Harness());
  for (const Phase known_in : {Phase::kChecking, Phase::kPrefetching}) {
    Harness h = Back(upgrade, *UndoOf(upgrade, 3));
    h.Ask(Request::kStart);
    h.Run([&] { return h.rollout().phase == known_in; });
    Project(h.world, "h2").images = {{ImageAt(kOld), true, 1, {}, "", {LibraryFolders().front()}}};
    h.Run();
    EXPECT_THAT(h.rollout().reason, HasSubstr("does not contain OpenSearch 2.17.1"));
    EXPECT_EQ(h.most_down, 0U);
  }
}

TEST(RollbackValidationTest, Issue32APassNamesOnlyTheImagesThatWereRead) {
  const Harness upgrade = PausedRoll();
  Harness h = RevertOf(FailedRollback(upgrade), upgrade);
  const Plan& plan = *h.rollout().plan;
  for (const PlannedMember& member : plan.members) {
    Project(h.world, member.host).images = {{ImageAt(kNew), true, 1, {}, "", ProgramPaths(kNew)}};
  }
  const std::string evidence = CheckRollbackImages(plan, h.world).evidence;
  for (const auto& [name, member] : upgrade.members) {
    EXPECT_EQ(evidence.find(name) != std::string::npos, member.running_version == kNew) << evidence;
  }
}

TEST(RollbackValidationTest, RestoreRequestsPassOnlyOnTheWordOfTheCluster) {
  World world;
  EXPECT_EQ(CheckRestoreRequests({}, world).verdict, Verdict::kNotChecked);
  world.restore_validation = FailedPrecondition("null_pointer_exception");
  ExpectBlocks(CheckRestoreRequests({}, world), "null_pointer_exception");
  world.restore_validation = OkStatus();
  ExpectPasses(CheckRestoreRequests({}, world), "has accepted each request");
}

TEST(RollbackValidationTest, Issue32AnAdoptedNodeReturnsToItsOriginalImage) {
  Plan plan = HealthyPlan();
  PlannedMember member = plan.members.front();
  member.from_image = member.to_image;
  SnapshotOrigin& origin = plan.adopted.emplace();
  EXPECT_EQ(OriginalImage(member, plan), ImageAt(kOld));
  origin.images[member.from_image] = "shop:stable";
  EXPECT_EQ(OriginalImage(member, plan), "shop:stable");
}

TEST(HalfUpgradedTest, Issue32TheOtherNodesFollowAndTheSnapshotIsNotOffered) {
  World world = HealthyWorld();
  Harness before;
  Harness::Member& done = before.members["os-3"];
  done.running_version = done.opened = kNew;
  ContainerView container = done.container.value_or(ContainerView());
  done.file_image = container.image = ImageAt(kNew);
  done.container = container;
  const auto plan = MakePlan(PlanId("7f3c9a1e"), UpgradeRequest(), HealthySpec(), before.Now(), {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_THAT(WaysBackAhead(*plan), Not(Contains(HasSubstr("(tier 3)"))));
  EXPECT_THAT(RunOne("P4", before.Now()).remedy, Not(HasSubstr("adopt")));
  Harness h(*plan, world);
  h.members = before.members;
  h = Finished(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.Count("StopService os-3"), 0);
  EXPECT_THAT(Message(UndoOf(h).status()), HasSubstr("before the snapshot"));
}

TEST(CloseTest, Issue32EndsAnAbortAndListsWhatIsLeft) {
  Harness h;
  h.Ask(Request::kStart);
  h.Run([&h] { return h.most_down == 1; });
  h.Ask(Request::kAbort);
  h.Ask(Request::kClose);
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_THAT(
      Joined(h.rollout().outcome, "\n"),
      AllOf(
          HasSubstr("names " + ImageAt(kOld)), HasSubstr("cluster_uuid uuid-1"),
          HasSubstr(
              R"(PUT _cluster/settings {"persistent": {"cluster.routing.allocation.enable": null)"),
          Not(HasSubstr("as before"))));
}

TEST(CloseTest, AnUnfinishedRollbackSaysHowToGetTheDataBack) {
  Harness h = FailedRollback(Finished(Harness()));
  h.Ask(Request::kClose);
  EXPECT_THAT(Joined(h.rollout().outcome, "\n"), HasSubstr("os-1 on h1 is closed to clients"));
  ASSERT_EQ(h.rollout().stack.problems.size(), 1U);
  EXPECT_THAT(h.rollout().stack.problems[0].text, HasSubstr("drover rollout revert b0b0b0b0"));
}

TEST(IdentityTest, ANewClusterIsKnownByItsNodesUntilItHasAUuid) {
  const Harness upgrade = Finished(Harness());
  EXPECT_EQ(IdentityOf(upgrade.rollout()), ClusterIdentity{"uuid-1"});
  Rollout rollback = FailedRollback(upgrade).rollout();
  LearnNewUuid({{"", "stranger", "", "uuid-9", ""}, {"", "os-1", "", "_na_", ""}}, &rollback);
  EXPECT_THAT(IdentityOf(rollback).nodes, Contains("os-1"));
  LearnNewUuid({{"", "os-1", "", "uuid-2", ""}}, &rollback);
  LearnNewUuid({{"", "os-1", "", "uuid-3", ""}}, &rollback);
  EXPECT_EQ(IdentityOf(rollback), (ClusterIdentity{.uuid = "uuid-2", .may_be_closed = true}));
}

TEST(IdentityTest, Issue32ANodeThatFormsAnotherClusterIsStoppedAndStaysDown) {
  Harness h;
  const std::string name = h.rollout().plan->members.front().name;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<ReadNodes>(action.action) ||
        h.state(name).step != MemberStep::kJoined) {
      return std::nullopt;
    }
    return NodesSeen{action.id, {}, "another cluster", {{"http://h", name, "", "uuid-9", ""}}};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("formed another cluster"));
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_FALSE(h.members[name].running);
}

TEST(SilentClusterTest, Issue32ResumeStartsTheNodeBehindTheOnlyEndpoint) {
  Harness h;
  Harness::Member& member = h.members[h.rollout().plan->members.front().name];
  member.boot = Harness::Member::Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run();
  member.boot = Harness::Member::Boot::kJoins;
  member.container.emplace().state = "created";
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (member.running || !std::holds_alternative<ObserveWorld>(action.action)) return std::nullopt;
    World silent;
    silent.cluster_error = "connection refused";
    return Observed{action.id, silent};
  };
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(RollbackOutcomeTest, NamesWhatHasComeBackWithTheData) {
  Harness upgrade = Finished(FullStop());
  for (HostView& host : upgrade.world.hosts) host.projects = {Project(upgrade.world, host.name)};
  // The restart that opens the nodes makes them read the restored key.
  const auto outcome = [&upgrade](int tier, bool starts_open = true) {
    Plan plan = *UndoOf(upgrade, tier);
    if (starts_open) plan.request.waivers.push_back({kClosedStartCheck, "no client runs", "owner"});
    return Joined(Finished(Back(upgrade, plan)).rollout().outcome, "\n");
  };
  EXPECT_THAT(outcome(3), ::testing::Not(HasSubstr("ML Commons")));
  upgrade.world.cluster.indices.front().name = ".plugins-ml-connector";
  EXPECT_THAT(outcome(3), HasSubstr("ML Commons cannot decrypt"));
  EXPECT_THAT(outcome(3, false), ::testing::Not(HasSubstr("ML Commons")));
  EXPECT_THAT(outcome(2), ::testing::Not(HasSubstr("ML Commons")));
}

TEST(RollbackValidationTest, TheSnapshotCannotBeRestoredAcrossTheChangeOfTheDemoCa) {
  Harness upgrade = Finished(FullStop());
  Plan plan = StartingOpen(*Back(upgrade, *UndoOf(upgrade, 3)).rollout().plan);
  World world = testing::HealthyWorld();
  world.cluster.endpoints.emplace_back().certificate_issuer = "CN=Example Com Inc. Root CA";
  const auto is_refused = [&] {
    return std::ranges::any_of(RunUndoChecks(plan, world), [](const CheckResult& check) {
      return check.verdict == Verdict::kBlock &&
             check.evidence.find("security#3268") != std::string::npos;
    });
  };
  for (auto& [place, project] : world.projects)
    project.services[0].environment["cluster.initial_cluster_manager_nodes"] = "os-1,os-2,os-3";
  EXPECT_FALSE(is_refused());
  plan.request.to_version = "2.9.0";
  EXPECT_TRUE(is_refused());
}

}  // namespace

}  // namespace drover::rollout::testing
