// Trial starts, the return to service, and the stack around the nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/node/failing.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/returning/return_to_service.h"
#include "controller/rollout/rollback/rollback.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using testing::Harness;
using ::testing::HasSubstr;

Harness Safeguarded(PlanRequest request, Strategy strategy, World world = testing::HealthyWorld()) {
  testing::AllowReturns(world);
  request.strategy = strategy;
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, testing::HealthySpec(), world, {});
  EXPECT_TRUE(plan.ok()) << plan.status();
  Harness h(*plan, world);
  h.Ask(Request::kStart);
  return h;
}

template <typename Wanted>
Harness::Override Ending(const OperationEnd& end) {
  return [end](const Outstanding& action) -> std::optional<EventBody> {
    const auto* start = std::get_if<StartOperation>(&action.action);
    if (start == nullptr || !std::holds_alternative<Wanted>(start->order.verb)) return {};
    return OperationEnded{action.id, end};
  };
}

OperationEnd FailedWith(std::string message) {
  OperationEnd end;
  end.state = OperationState::kFailed;
  end.message = std::move(message);
  return end;
}

Harness::Override FailingTrial(const std::string& line) {
  OperationEnd end;
  end.trial = {.outcome = TrialOutcome::kExited, .exit_code = 1, .log = {line}};
  end.current_trial.outcome = TrialOutcome::kStarted;
  return Ending<TrialStart>(end);
}

TEST(TrialTest, AFailureRefusesTheRolloutBeforeAnyStop) {
  Harness h = Safeguarded(testing::UpgradeRequest(), Strategy::kRolling);
  h.override = FailingTrial("Unrecognized VM option 'X'");
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_EQ(h.rollout().refused, Refused::kCheck);
  EXPECT_THAT(h.rollout().reason, HasSubstr("Unrecognized VM option"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST(TrialTest, AnInconclusiveOrWaivedOneDoesNot) {
  Harness h = Safeguarded(testing::UpgradeRequest(), Strategy::kRolling);
  h.override = Ending<TrialStart>(FailedWith("no room"));
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
  EXPECT_THAT(h.rollout().checks,
              ::testing::Contains(::testing::Field(
                  &CheckResult::evidence,
                  ::testing::AllOf(HasSubstr("inconclusive"), HasSubstr("no room")))));

  PlanRequest request = testing::UpgradeRequest();
  request.waivers = {{"T1", "known", "tester"}};
  Harness waived = Safeguarded(request, Strategy::kRolling);
  waived.Run();
  EXPECT_EQ(waived.rollout().phase, Phase::kSucceeded);
  EXPECT_EQ(waived.Count("TrialStart os-1"), 0);
}

TEST(TrialTest, IsRepeatedAfterAPause) {
  Harness h = Safeguarded(testing::UpgradeRequest(), Strategy::kRolling);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  h.Ask(Request::kPause);
  h.Run();
  h.override = FailingTrial("edited");
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("the trial start failed"));
  EXPECT_EQ(h.most_down, 0U);
}

Harness CrashingUpgrade(const PlanRequest& request = testing::UpgradeRequest()) {
  Harness h = Safeguarded(request, Strategy::kFull);
  for (auto& [name, member] : h.members) member.boot = Harness::Member::Boot::kCrashes;
  return h;
}

void RunToPause(Harness& h) {
  h.Run([&] { return h.rollout().phase == Phase::kPaused; });
}

TEST(ReturnTest, TheOldVersionServesAgainAndResumeCompletes) {
  Harness h = CrashingUpgrade();
  RunToPause(h);
  EXPECT_TRUE(HasReturned(h.rollout())) << h.rollout().reason;
  for (const auto& [name, member] : h.members) {
    EXPECT_TRUE(member.running) << name;
    EXPECT_THAT(member.file_image, ::testing::EndsWith(testing::kOld));
  }
  EXPECT_TRUE(h.settings.empty());
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.Count("CopyVolume os-1"), 2);
}

TEST(ReturnTest, AnotherImageThatTheOwnerHasStartedIsNeitherStoppedNorSetBack) {
  for (const Request request : {Request::kResume, Request::kAbort}) {
    Harness h = CrashingUpgrade();
    RunToPause(h);
    for (auto& [name, member] : h.members) {
      member.container->image = member.file_image = "other:" + std::string(testing::kNew);
      member.running_version = member.opened = testing::kNew;
      member.container->started_at = h.now();
    }
    for (auto& [key, project] : h.world.projects)
      project.services[0].container->image_id = "sha256:other";
    const auto stops = h.Count("StopService os-1");
    // The controller observes a paused rollout before it takes an abort.
    if (request == Request::kAbort) h.Give(Observed{{}, h.Now()});
    h.Ask(request);
    h.Run();
    EXPECT_FALSE(HasReturned(h.rollout()));
    EXPECT_EQ(h.rollout().phase, request == Request::kAbort ? Phase::kAborted : Phase::kPaused)
        << h.rollout().reason;
    if (request == Request::kResume) {
      EXPECT_THAT(h.rollout().reason, HasSubstr("other:2.19.1, which is not in the plan"));
    }
    EXPECT_EQ(h.Count("StopService os-1"), stops);
    EXPECT_THAT(h.members["os-1"].file_image, HasSubstr("other:"));
    const WayBack way = FindWayBack(h.rollout(), nullptr);
    EXPECT_EQ(way.tier, 2) << way.because;
    EXPECT_TRUE(way.lossy);
  }
}

TEST(ReturnTest, WhileTheClusterIsDownAnUnplannedImageIsJudgedByItsTag) {
  for (const std::string tag : {testing::kOld, testing::kNewMajor}) {
    Engine e(CrashingUpgrade().rollout(), Time{});
    ContainerView container;
    container.image = "other:" + tag;
    container.image_id = "sha256:other";
    container.started_at = Time{} + Millis(1);
    NoteNewImage(e, 0, container);
    EXPECT_EQ(e.member(0).NewImageRan(), tag != testing::kOld);
  }
}

TEST(ReturnTest, NoSettingIsSentWhileEveryNodeIsKnownToBeDown) {
  Harness h = Safeguarded(testing::UpgradeRequest(), Strategy::kFull);
  h.override = Ending<CopyVolume>(FailedWith("no space"));
  int sent_to_nobody = 0;
  h.after_step = [&](const Rollout& rollout) {
    if (std::ranges::any_of(h.members, [](const auto& one) { return one.second.running; })) return;
    for (const Outstanding& o : rollout.outstanding)
      sent_to_nobody += std::holds_alternative<PutSettings>(o.action) ? 1 : 0;
  };
  RunToPause(h);
  EXPECT_EQ(sent_to_nobody, 0);
  EXPECT_TRUE(h.settings.empty());
}

TEST(ReturnTest, NothingIsRestoredIfAShardWasOpened) {
  Harness h = CrashingUpgrade();
  OperationEnd opened;
  opened.added = "translog-2.tlog";
  h.override = Ending<CompareVolume>(opened);
  RunToPause(h);
  EXPECT_THAT(h.rollout().reason, HasSubstr("clients may have written"));
  EXPECT_THAT(h.rollout().reason, HasSubstr("start that version yourself and abort"));
  EXPECT_EQ(h.Count("RestoreContainer os-1"), 0);
}

TEST(ReturnTest, ResumeGoesForwardIfAShardWasOpenedJustBeforeTheStop) {
  Harness h = CrashingUpgrade();
  OperationEnd opened;
  opened.added = "translog-2.tlog";
  h.override = [&](const Outstanding& action) {
    const bool is_late =
        action.member == 0 && h.rollout().members[0].return_step == ReturnStep::kCompareAgain;
    return is_late ? Ending<CompareVolume>(opened)(action) : std::nullopt;
  };
  RunToPause(h);
  EXPECT_THAT(h.rollout().reason, HasSubstr("clients may have written"));
  for (auto& [name, member] : h.members) member.boot = {};
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(ReturnTest, AnOptionLeavesTheFailedNodes) {
  PlanRequest request = testing::UpgradeRequest();
  request.leave_failed = true;
  Harness h = CrashingUpgrade(request);
  RunToPause(h);
  EXPECT_EQ(h.Count("CompareVolume os-1"), 0);
}

TEST(ReturnTest, NoNodeStartsOnHalfRestoredData) {
  Harness h = CrashingUpgrade();
  h.override = Ending<RestoreContainer>(FailedWith("I/O error"));
  RunToPause(h);
  EXPECT_THAT(h.rollout().reason, HasSubstr("I/O error"));
  h.override = nullptr;
  h.Ask(Request::kResume);
  RunToPause(h);
  EXPECT_TRUE(HasReturned(h.rollout())) << h.rollout().reason;
  EXPECT_EQ(h.Count("CopyVolume os-1"), 1);
}

TEST(ReturnTest, NoNodeStartsOnHalfRestoredDataAfterAnotherHasOpenedItsShards) {
  Harness h = CrashingUpgrade();
  OperationEnd untouched = FailedWith("no space");
  untouched.intact = true;
  h.override = [&](const Outstanding& action) {
    return Ending<RestoreContainer>(action.member == 0 ? FailedWith("I/O error")
                                                       : untouched)(action);
  };
  RunToPause(h);
  OperationEnd opened;
  opened.added = "translog-2.tlog";
  h.override = Ending<CompareVolume>(opened);
  for (int resumes = 0; resumes < 2; ++resumes) {
    h.Ask(Request::kResume);
    RunToPause(h);
  }
  EXPECT_EQ(h.Count("CopyVolume os-1"), 1);
  EXPECT_FALSE(h.members["os-1"].running);
}

TEST(ReturnTest, BeginsAgainIfDockerHasStartedTheFailedContainerAfterAPowerFailure) {
  Harness h = CrashingUpgrade();
  int stops = -1;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    auto refusal = Ending<RestoreContainer>(FailedWith("container is running"))(action);
    if (!refusal || h.rollout().plan->members[static_cast<size_t>(action.member)].name != "os-1")
      return {};
    if (stops < 0) stops = h.Count("StopService os-1");
    return h.Count("StopService os-1") == stops ? refusal : std::nullopt;
  };
  RunToPause(h);
  EXPECT_TRUE(HasReturned(h.rollout())) << h.rollout().reason;
  EXPECT_EQ(h.Count("CompareVolume os-1"), 4);
}

// An upgrade during which the service `app` exits with that code, and stays down.
Harness WithExitingApp(int exit_code, int* starts, bool aborts = false) {
  World world = testing::HealthyWorld();
  ServiceView app;
  app.name = "app";
  app.container.emplace().state = "running";
  app.container->id = app.container->name = "app-1";
  world.hosts[0].projects.emplace_back().name = "search";
  world.hosts[0].projects.back().services = {app};
  Harness h = Safeguarded(testing::UpgradeRequest(), Strategy::kFull, world);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  ContainerView& container = *h.world.hosts[0].projects.back().services[0].container;
  container.state = "exited";
  container.exit_code = exit_code;
  h.override = [starts](const Outstanding& action) -> std::optional<EventBody> {
    if (action.member >= 0 || !std::holds_alternative<StartOperation>(action.action)) return {};
    ++*starts;
    return OperationEnded{action.id, {}};
  };
  if (aborts) {
    h.Run([&] { return h.rollout().members[0].step == MemberStep::kCopy; });
    h.Ask(Request::kAbort);
  }
  h.Run();
  return h;
}

TEST(StackTest, AnAbortAfterTheStopStartsAFailedService) {
  int starts = 0;
  EXPECT_EQ(WithExitingApp(1, &starts, true).rollout().phase, Phase::kAborted);
  EXPECT_EQ(starts, 1);
}

TEST(StackTest, ARollbackReportsAServiceThatTheUpgradeHasLeftDown) {
  int starts = 0;
  const Harness h = WithExitingApp(1, &starts);
  Harness back = testing::Back(h, testing::UndoOf(h).value());
  back.override = h.override;
  back.Ask(Request::kStart);
  back.Run();
  EXPECT_EQ(back.rollout().phase, Phase::kRolledBack) << back.rollout().reason;
  EXPECT_EQ(starts, 2);
  EXPECT_EQ(back.rollout().stack.problems.size(), 1U);
}

TEST(StackTest, AServiceThatHasFailedIsStartedOnceAndThenReported) {
  int starts = 0;
  const Harness h = WithExitingApp(1, &starts);
  EXPECT_EQ(starts, 1);
  ASSERT_EQ(h.rollout().stack.problems.size(), 1U);
  EXPECT_THAT(h.rollout().stack.problems[0].text, HasSubstr("docker start app-1"));
}

TEST(SummaryTest, OnlyWhatDiffersFromThePlanIsNotRoutine) {
  Harness h = Safeguarded(testing::UpgradeRequest(), Strategy::kFull);
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  Harness losing = h;
  h.Run();
  for (const std::string& line : h.rollout().outcome) {
    const bool is_routine = std::ranges::count(h.rollout().summary.routine, line) > 0;
    EXPECT_NE(is_routine, line.starts_with("not compared")) << line;
  }
  EXPECT_TRUE(h.rollout().summary.documents.has_value());

  losing.Run([&] { return losing.rollout().phase == Phase::kFinishing; });
  losing.world.cluster.indices[0].docs = 0;
  losing.Run();
  EXPECT_FALSE(losing.rollout().summary.documents.has_value());
  EXPECT_THAT(losing.rollout().summary.routine, Not(Contains(HasSubstr("documents"))));
}

TEST(SummaryTest, TheIndexesThatOpenSearchWritesAreNotCounted) {
  Engine e(Harness().rollout(), Time{});
  SummarizeDocuments(e, {{"books", 9},
                         {".ds-logs-000001", 1},
                         {".opendistro_security", 10},
                         {"security-auditlog-2026.01.01", 43}});
  EXPECT_EQ(e.r().summary.documents, 10U);
  EXPECT_EQ(e.r().summary.indexes, 2);
}

TEST(StackTest, AJobThatHasFinishedIsNotRunAgain) {
  int starts = 0;
  EXPECT_TRUE(WithExitingApp(0, &starts).rollout().stack.problems.empty());
  EXPECT_EQ(starts, 0);
}

TEST(StackTest, ADiskBlockIsAWarningBeforeAndAProblemAfter) {
  World world = testing::HealthyWorld();
  world.cluster.indices[0].settings["index.blocks.read_only_allow_delete"] = "true";
  testing::ExpectWarns(testing::RunOne("P19", world), "flood-stage block on logs");
  Harness h = Safeguarded(testing::UpgradeRequest(), Strategy::kRolling, world);
  h.Run();
  ASSERT_EQ(h.rollout().stack.problems.size(), 1U);
  EXPECT_THAT(h.rollout().stack.problems[0].text, HasSubstr("writes are refused"));
}

}  // namespace
}  // namespace drover::rollout
