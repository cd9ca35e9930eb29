// Companions follow the last member (opensearch.md 1.3, "Dashboards").
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using testing::Fails;
using testing::Harness;
using ::testing::HasSubstr;
using testing::HealthySpec;
using testing::HealthyWorld;
using ::testing::IsEmpty;
using testing::kNew;
using testing::kOld;
using testing::Orders;
using testing::RunOne;
using testing::UpgradeRequest;

using Boot = Harness::Member::Boot;

constexpr char kDashboards[] = "registry.test:5000/dashboards";

ClusterSpec Spec() {
  ClusterSpec spec = HealthySpec();
  for (const char* host : {"h1", "h2"}) {
    spec.companions.push_back({host, "ui", "dash", std::string(kDashboards) + ":{version}"});
  }
  return spec;
}

World WorldWithCompanions() {
  World world = HealthyWorld();
  for (const char* host : {"h1", "h2"}) {
    ServiceView service;
    service.comparison.emplace();
    service.name = "dash";
    service.image = std::string(kDashboards) + ":" + kOld;
    service.container.emplace();
    service.container->image = service.image;
    service.container->state = "running";
    ProjectView project;
    project.name = "ui";
    project.services = {service};
    world.projects[{host, "ui"}] = project;
  }
  return world;
}

Plan PlanOf(const PlanRequest& request = UpgradeRequest()) {
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, Spec(), WorldWithCompanions(), {});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  EXPECT_TRUE(plan->Startable());
  return *plan;
}

Harness Cluster() { return Harness(PlanOf(), WorldWithCompanions()); }

// The verbs of companions, in order.
std::vector<std::string> OfCompanions(const Harness& h) {
  std::vector<std::string> verbs;
  for (const std::string& verb : h.verbs()) {
    if (verb.find("dash@") != std::string::npos) verbs.push_back(verb);
  }
  return verbs;
}

// Both companions have been started and have answered.
Harness BeforeTheFinalObservation() {
  Harness h = Cluster();
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kFinishing; });
  return h;
}

TEST(CompanionsTest, OneThatDoesNotRunAtTheEndIsAProblem) {
  const std::map<std::string, std::string> texts = {{"exited", "docker start ui-dash-1"},
                                                    {"paused", "docker unpause ui-dash-1"},
                                                    {"restarting", "keeps restarting"},
                                                    {"", "been removed"}};
  for (const auto& [state, text] : texts) {
    Harness h = BeforeTheFinalObservation();
    std::optional<ContainerView>& container = h.companions.at("dash@h1").container;
    container->name = "ui-dash-1";
    container->state = state;
    if (state.empty())
      container = h.world.projects.at({"h1", "ui"}).services[0].container = std::nullopt;
    h.Run();
    ASSERT_EQ(h.rollout().stack.problems.size(), 1U) << state;
    EXPECT_THAT(h.rollout().stack.problems[0].text, HasSubstr(text));
  }
}

TEST(CompanionsTest, OneThatCannotBeInspectedAtTheEndPausesTheRollout) {
  Harness h = BeforeTheFinalObservation();
  h.world.projects.erase({"h1", "ui"});
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("the container of dash@h1 cannot be inspected"));
}

TEST(CompanionsTest, OneWithAnotherImageAtTheEndFailsTheRollout) {
  Harness h = BeforeTheFinalObservation();
  h.companions.at("dash@h2").container->image = std::string(kDashboards) + ":" + kOld;
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("dash@h2 runs registry.test:5000/dashboards:2.17.1"));
}

Harness AskingForItsStatus() {
  Plan plan = PlanOf();
  for (PlannedMember& companion : plan.companions) companion.checks_start = true;
  return {plan, WorldWithCompanions()};
}

// An agent may take a process that has just ended for one that it cannot see.
TEST(CompanionsTest, OneThatExitsWhileItIsAskedPausesTheRollout) {
  for (const auto code : {OperationErrorCode::kInvalidProject, OperationErrorCode::kInternal}) {
    Harness h = AskingForItsStatus();
    std::optional<Time> ended_at;
    h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
      if (ended_at && h.now() > *ended_at + Millis(1'000))
        h.companions.at("dash@h1").container->state = "exited";
      if (!Orders<AwaitAnswer>(action)) return std::nullopt;
      ended_at = h.now();
      return Fails(action, code, "the agent does not see its processes");
    };
    h.Ask(Request::kStart);
    h.Run();
    EXPECT_EQ(h.rollout().phase, Phase::kPaused);
    EXPECT_THAT(h.rollout().reason, HasSubstr("dash@h1: its container exited"));
  }
}

TEST(CompanionsTest, OneThatItsOwnerRecreatesIsFollowedIfItHasThePlannedImage) {
  for (const std::string version : {kNew, kOld}) {
    Harness h = AskingForItsStatus();
    h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
      if (!Orders<AwaitAnswer>(action) || action.member != 3) return std::nullopt;
      ContainerView& container = *h.companions.at("dash@h1").container;
      if (container.id == "recreated") return std::nullopt;
      container.id = "recreated";
      container.image = WithTag(container.image, version);
      return Fails(action, OperationErrorCode::kInternal, "no such container");
    };
    h.Ask(Request::kStart);
    h.Run();
    EXPECT_EQ(h.rollout().phase, version == kNew ? Phase::kSucceeded : Phase::kPaused)
        << h.rollout().reason;
    EXPECT_EQ(h.rollout().companions[0].container == "recreated", version == kNew);
  }
}

TEST(CompanionsTest, OnlyARequestThatCanNeverBeSentIsNotChecked) {
  for (const auto code : {OperationErrorCode::kInvalidProject, OperationErrorCode::kEngineDown}) {
    Harness h = AskingForItsStatus();
    h.override = [code](const Outstanding& action) -> std::optional<EventBody> {
      if (!Orders<AwaitAnswer>(action)) return std::nullopt;
      return Fails(action, code, "no way to it");
    };
    h.Ask(Request::kStart);
    h.Run();
    EXPECT_EQ(h.rollout().phase,
              code == OperationErrorCode::kEngineDown ? Phase::kPaused : Phase::kSucceeded);
  }
}

TEST(CompanionsTest, AReportFromBeforeItsStartIsNoCrash) {
  Harness h = AskingForItsStatus();
  h.override = [&h](const Outstanding& action) -> std::optional<EventBody> {
    const auto* read = std::get_if<ReadContainer>(&action.action);
    if (read == nullptr || read->service != "dash" || read->fresh) return std::nullopt;
    ContainerView reported = *h.companions.at("dash@" + read->host).container;
    reported.state = "exited";
    return ContainerSeen{action.id, true, reported};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

bool AnyCompanionTouched(const Rollout& rollout) {
  for (const MemberState& m : rollout.companions) {
    if (m.step != MemberStep::kPending) return true;
  }
  return false;
}

TEST(Companions, AllStopThenOneStartsThenTheOther) {
  Harness h = Cluster();
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(OfCompanions(h),
              ElementsAre("PullImage dash@h1", "PullImage dash@h2", "StopService dash@h1",
                          "StopService dash@h2", "SetImage dash@h1", "SetImage dash@h2",
                          "UpService dash@h1", "AwaitAnswer dash@h1", "UpService dash@h2",
                          "AwaitAnswer dash@h2"));
  EXPECT_EQ(h.companions["dash@h1"].file_image, std::string(kDashboards) + ":" + kNew);
}

// They go back with the cluster, to the images from before, once its last member is back.
TEST(Companions, ARollbackTakesThemBack) {
  Harness undone = Cluster();
  undone.Ask(Request::kStart);
  undone.Run();
  World world = testing::Told(undone.Now());
  for (const char* host : {"h1", "h2"}) {
    ServiceView& dash = world.projects.at({host, "ui"}).services.front();
    dash.image = dash.container->image = std::string(kDashboards) + ":" + kNew;
  }
  const auto request = UndoRequest(undone.rollout(), 3, world);
  ASSERT_TRUE(request.ok()) << request.status();
  const auto plan = MakeUndoPlan(PlanId("b0b0b0b0"), *request, undone.rollout(), Spec(), world, {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  Harness h = testing::Back(undone, *plan);
  h.companions = undone.companions;
  for (auto& [name, companion] : h.companions) companion.opened.clear();  // they have no volume
  h.after_step = [](const Rollout& rollout) {
    // They stop with the nodes, and start after them.
    const auto has_gone_on = [](const MemberState& one) { return one.step >= MemberStep::kUp; };
    if (std::ranges::none_of(rollout.companions, has_gone_on)) return;
    for (const MemberState& m : rollout.members) EXPECT_EQ(m.step, MemberStep::kDone);
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
  EXPECT_THAT(OfCompanions(h),
              ElementsAre("PullImage dash@h1", "PullImage dash@h2", "StopService dash@h1",
                          "StopService dash@h2", "SetImage dash@h1", "SetImage dash@h2",
                          "UpService dash@h1", "AwaitAnswer dash@h1", "UpService dash@h2",
                          "AwaitAnswer dash@h2"));
  for (const char* name : {"dash@h1", "dash@h2"}) {
    EXPECT_EQ(h.companions[name].file_image, std::string(kDashboards) + ":" + kOld) << name;
  }
}

TEST(Companions, NoneIsTouchedBeforeTheLastMemberIsDone) {
  Harness h = Cluster();
  h.after_step = [](const Rollout& rollout) {
    if (!AnyCompanionTouched(rollout)) return;
    for (const MemberState& m : rollout.members) EXPECT_EQ(m.step, MemberStep::kDone);
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_TRUE(AnyCompanionTouched(h.rollout()));
}

TEST(Companions, TheSecondStartsOnlyOnceTheFirstIsHealthy) {
  Harness h = Cluster();
  h.companions["dash@h1"].boot = Boot::kHangs;
  h.Ask(Request::kStart);
  h.Run([&] { return h.Count("UpService dash@h1") == 1; });
  h.Run([&] {
    return h.rollout().companions[0].wait &&
           h.rollout().companions[0].wait->reason.find("health check") != std::string::npos;
  });
  EXPECT_EQ(h.Count("UpService dash@h2"), 0);
  ASSERT_TRUE(h.rollout().companions[0].wait.has_value());
  EXPECT_THAT(h.rollout().companions[0].wait->reason, HasSubstr("health check"));
  EXPECT_TRUE(h.rollout().companions[0].wait->until.has_value());
  h.companions["dash@h1"].container->health = "healthy";
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
  EXPECT_EQ(h.Count("UpService dash@h2"), 1);
}

TEST(Companions, OneThatNeverServesPausesAndItsNewImageStays) {
  Harness h = Cluster();
  h.companions["dash@h1"].boot = Boot::kHangs;
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("dash@h1: was not ready within 10 min"));
  EXPECT_THAT(h.rollout().reason, HasSubstr("may not work with the upgraded cluster"));
  EXPECT_EQ(h.companions["dash@h1"].file_image, std::string(kDashboards) + ":" + kNew);
  EXPECT_EQ(h.Count("UpService dash@h2"), 0);
  EXPECT_TRUE(h.settings.empty());
  h.companions["dash@h1"].boot = Boot::kJoins;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.Count("StopService os-2"), 1) << "the members are done";
  EXPECT_EQ(h.Count("PullImage dash@h1"), 2) << "a mended image may have the same tag";
}

TEST(Companions, OneThatEndsAtBootIsStopped) {
  Harness h = Cluster();
  h.companions["dash@h1"].boot = Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_EQ(h.Count("StopService dash@h1"), 2);
  ASSERT_TRUE(h.rollout().companions[0].failure.has_value());
  EXPECT_THAT(h.rollout().companions[0].failure->log_lines, Contains("last line"));
}

TEST(Companions, OneThatIsSkippedEndsAsFailedAndTheOtherGoesOn) {
  Harness h = Cluster();
  h.companions["dash@h1"].boot = Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  h.Skip("dash@h1");
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("skipped: dash@h1"));
  EXPECT_EQ(h.Count("UpService dash@h2"), 1);
}

TEST(Companions, AnAbortStartsThemWithWhatTheirFilesName) {
  Harness h = Cluster();
  h.Ask(Request::kStart);
  h.Run([&] { return h.Count("SetImage dash@h1") == 1; });
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_TRUE(h.companions["dash@h1"].running);
  EXPECT_TRUE(h.companions["dash@h2"].running);
  EXPECT_EQ(h.Count("RestoreFile dash@h1"), 0);
  EXPECT_THAT(h.rollout().outcome,
              Contains("dash@h1 was started again with the image that its file names"));
}

TEST(Companions, AVerbThatFailsStopsTheLine) {
  Harness h = Cluster();
  h.override = [](const Outstanding& action) -> std::optional<EventBody> {
    if (!Orders<SetImage>(action) || action.member != 3) return std::nullopt;
    return Fails(action, OperationErrorCode::kFileChanged, "the image is another one");
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("the image is another one"));
  EXPECT_EQ(h.Count("UpService dash@h1") + h.Count("UpService dash@h2"), 0);
}

TEST(Companions, ARestartLeavesThemAlone) {
  PlanRequest request;
  request.cluster = "search-prod";
  request.kind = Kind::kRestart;
  EXPECT_THAT(PlanOf(request).companions, IsEmpty());
}

TEST(Companions, OneThatHasTheImageHasNothingToDo) {
  World world = WorldWithCompanions();
  world.projects[{"h1", "ui"}].services.front().image = std::string(kDashboards) + ":" + kNew;
  const auto plan = MakePlan(PlanId("x"), UpgradeRequest(), Spec(), world, {});
  ASSERT_EQ(plan->companions.size(), 1u);
  EXPECT_EQ(plan->companions[0].name, "dash@h2");
  EXPECT_EQ(plan->companions[0].to_image, std::string(kDashboards) + ":" + kNew);
}

TEST(Companions, OneThatCannotBeReachedBlocks) {
  World world = WorldWithCompanions();
  world.projects[{"h2", "ui"}].services.clear();
  const CheckResult check = RunOne("P23", world, Spec());
  EXPECT_EQ(check.verdict, Verdict::kBlock);
  EXPECT_THAT(check.evidence, HasSubstr("companion h2/ui/dash: the project has no such service"));
  world = WorldWithCompanions();
  world.projects[{"h1", "ui"}].denials = {"/etc/drover/agent.yaml does not allow the image x"};
  world.projects[{"h1", "ui"}].denied_by_policy = true;
  EXPECT_THAT(RunOne("P23", world, Spec()).evidence, HasSubstr("does not allow"));
}

World WorldWithDashboards(const std::string& tag) {
  World world = WorldWithCompanions();
  ServiceView& service = world.projects.at({"h1", "ui"}).services[0];
  service.image = service.container->image = WithTag(service.image, tag);
  return world;
}

TEST(DashboardsVersionTest, AnotherVersionIsReported) {
  const auto find = [](const std::string& tag) {
    return FindDashboardsMismatches(Spec(), WorldWithDashboards(tag));
  };
  for (const char* tag : {kOld, "2", "latest", "26.1.0"}) EXPECT_TRUE(find(tag).empty()) << tag;
  EXPECT_EQ(find("1.3.20").at(0).text, "dash@h1 runs Dashboards 1.3.20, but the nodes run 2.17.1");
  EXPECT_THAT(find("1").at(0).command, HasSubstr("--to 2.17.1"));
  EXPECT_TRUE(find("2.17.0").at(0).only_patch);
  EXPECT_FALSE(find("3.5.0").at(0).upgradable);
  World mixed = WorldWithDashboards("1.3.20");
  mixed.cluster.nodes[0].version = kNew;
  EXPECT_TRUE(FindDashboardsMismatches(Spec(), mixed).empty());
}

TEST(DashboardsVersionTest, ItIsUpgradedWithoutStoppingANode) {
  const World world = WorldWithDashboards("1.3.20");
  PlanRequest request = UpgradeRequest();
  request.to_version = kOld;
  const auto plan = MakePlan(PlanId("7f3c9a1e"), ForCompanionsOnly(request), Spec(), world, {});
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  ASSERT_TRUE(plan->Startable());
  EXPECT_TRUE(plan->members.empty());
  ASSERT_EQ(plan->companions.size(), 1U);
  EXPECT_EQ(plan->companions[0].to_image, WithTag(kDashboards, kOld));
  Harness h(*plan, world);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(OfCompanions(h), h.verbs());
  EXPECT_THAT(h.verbs(), Contains(HasSubstr("SetImage")));
}

TEST(CompanionsTest, ARollbackFromTheSnapshotAlsoStopsOneThatWasNotUpgraded) {
  Harness undone = Cluster();
  undone.Ask(Request::kStart);
  undone.Run();
  World world = testing::Told(undone.Now());
  for (const char* host : {"h1", "h2"})
    world.projects.at({host, "ui"}) = WorldWithCompanions().projects.at({host, "ui"});
  world.projects.at({"h2", "ui"}).services.front().container->state = "exited";
  const auto request = UndoRequest(undone.rollout(), 3, world);
  ASSERT_TRUE(request.ok()) << request.status();
  const auto plan = MakeUndoPlan(PlanId("b0b0b0b0"), *request, undone.rollout(), Spec(), world, {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  ASSERT_EQ(plan->companions.size(), 1U);
  EXPECT_EQ(plan->companions.front().name, "dash@h1");
}

TEST(CompanionsTest, ARollbackAndItsRevertGoByTheContainerIfTheFileIsBackAlready) {
  Harness undone = Cluster();
  undone.Ask(Request::kStart);
  undone.Run();
  World world = testing::Told(undone.Now());
  const std::string newer = std::string(kDashboards) + ":" + kNew;
  for (const char* host : {"h1", "h2"}) {
    ServiceView& dash = world.projects.at({host, "ui"}).services.front();
    dash.image = std::string(kDashboards) + ":" + kOld;
    dash.container->image = newer;
    dash.container->state = "restarting";
  }
  const auto request = UndoRequest(undone.rollout(), 3, world);
  ASSERT_TRUE(request.ok()) << request.status();
  const auto plan = MakeUndoPlan(PlanId("b0b0b0b0"), *request, undone.rollout(), Spec(), world, {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  ASSERT_EQ(plan->companions.size(), 2U);
  EXPECT_EQ(plan->companions.front().from_image, newer);
}

}  // namespace
}  // namespace drover::rollout
