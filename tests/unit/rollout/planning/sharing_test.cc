// One variable or anchor that is the version of several services: one edit, then one container
// after the other.
#include "controller/rollout/planning/sharing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/shared_world.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using testing::AddSharer;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using testing::Fails;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using testing::kNew;
using testing::kOld;
using ::testing::Not;
using testing::RunOne;
using testing::SharedSpec;
using testing::SharedWorld;
using ::testing::UnorderedElementsAre;
using testing::UpgradeRequest;
using testing::VerbOf;

constexpr char kDashboards[] = "registry.test:5000/opensearch-dashboards";

World WithDashboards() {
  World world = SharedWorld();
  AddSharer(world, "dashboards", std::string(kDashboards) + ":" + kOld);
  return world;
}

Plan PlanOf(const World& world, const std::vector<std::string>& pause_after = {}) {
  ClusterSpec spec = SharedSpec();
  spec.rules.pause_after = pause_after;
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), UpgradeRequest(), spec, world, {});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  for (const CheckResult& check : plan->checks) {
    EXPECT_NE(check.verdict, Verdict::kBlock) << check.id << " " << check.evidence;
  }
  return *plan;
}

TEST(SharedVersion, MembersGoAlongWithEachOther) {
  const Plan plan = PlanOf(SharedWorld());
  ASSERT_EQ(plan.members.size(), 3u);
  EXPECT_EQ(plan.members[0].name, "os-2");
  EXPECT_THAT(plan.members[0].along, UnorderedElementsAre("os-1", "os-3"));
}

TEST(SharedVersion, DashboardsThatNobodyNamedFollowTheLastMember) {
  const Plan plan = PlanOf(WithDashboards());
  ASSERT_EQ(plan.companions.size(), 1u);
  EXPECT_EQ(plan.companions[0].to_image, std::string(kDashboards) + ":" + kNew);
  EXPECT_THAT(plan.members[0].along, Contains("dashboards"));
  Harness h(plan, WithDashboards());
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.verbs().back(), "AwaitAnswer dashboards@h1");
  for (const auto& [name, member] : h.members) {
    EXPECT_EQ(member.running_version, kNew) << name;
    EXPECT_EQ(h.Count("StopService " + name), 1) << name;
  }
}

TEST(SharedVersion, DashboardsWithoutAContainerDoNotMatter) {
  World world = WithDashboards();
  testing::Project(world, "h1").services.back().container.reset();
  EXPECT_THAT(PlanOf(world).companions, IsEmpty());
}

// Somebody wrote the new version into the file: Dashboards still runs the old one.
TEST(SharedVersion, ServicesThatWereCreatedAfterTheUpgradeDoNotStopItsRollback) {
  Harness h(PlanOf(SharedWorld()), SharedWorld());
  h.Ask(Request::kStart);
  h.Run();
  World world = testing::Told(h.Now());
  AddSharer(world, "dashboards", std::string(kDashboards) + ":" + kNew);
  AddSharer(world, "exporter", std::string("registry.test:5000/exporter:") + kNew);
  for (ImageEdit& edit : testing::Project(world, "h1").edits) {
    edit.image = WithTag(edit.image, kOld);
    for (auto& [name, image] : edit.others) image = WithTag(image, kOld);
  }
  const PlanRequest request = UndoRequest(h.rollout(), 0, world).value();
  const Plan plan =
      MakeUndoPlan(PlanId("b0b0b0b0"), request, h.rollout(), SharedSpec(), world, {}).value();
  EXPECT_THAT(plan.members[0].along, AllOf(Contains("dashboards"), Contains("exporter")));
  ASSERT_EQ(plan.companions.size(), 1U);
  EXPECT_EQ(plan.companions[0].to_image, std::string(kDashboards) + ":" + kOld);
}

TEST(SharedVersion, DashboardsGoAlongWhereTheFileIsAhead) {
  World world = WithDashboards();
  for (ServiceView& service : testing::Project(world, "h1").services) {
    service.image = service.image.substr(0, service.image.rfind(':') + 1) + kNew;
  }
  const Plan plan = PlanOf(world);
  ASSERT_EQ(plan.companions.size(), 1u);
  EXPECT_EQ(plan.companions[0].from_image, std::string(kDashboards) + ":" + kOld);
}

TEST(SharedVersion, AnotherProductIsNamedAndRefusedRunningOrNot) {
  World world = SharedWorld();
  AddSharer(world, "logstash", "registry.test:5000/logstash:2.17.1");
  const CheckResult result = RunOne("P23", world, SharedSpec());
  testing::ExpectBlocks(result, "is shared with h1/search/logstash");
  EXPECT_THAT(result.remedy, HasSubstr("give each its own tag"));
  EXPECT_THAT(result.remedy, HasSubstr("registry.test:5000/logstash:2.17.1"));
  testing::Project(world, "h1").services.back().container.reset();
  testing::ExpectBlocks(RunOne("P23", world, SharedSpec()), "it is set in /srv/search/");
}

// A job beside the members that made their certificates with the same image.
TEST(SharedVersion, AJobThatHasEndedIsNotInTheWay) {
  World world = SharedWorld();
  ServiceView& job = AddSharer(world, "setup", "registry.test:5000/opensearch:2.17.1");
  job.container->state = "exited";
  EXPECT_THAT(PlanOf(world).members[0].along, Contains("setup"));
  job.container->exit_code = 1;
  testing::ExpectBlocks(RunOne("P23", world, SharedSpec()), "is shared with h1/search/setup");
}

// The new container of the second member cannot be made; the first one runs the new image already.
TEST(SharedVersion, AMemberThatGoesBackLeavesTheFileToThoseThatWentOn) {
  Harness h(PlanOf(SharedWorld()), SharedWorld());
  std::vector<SetImage> back;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (const auto* set = VerbOf<SetImage>(action); set != nullptr && set->or_leave) {
      back.push_back(*set);
    }
    const bool second = action.member == 1 && VerbOf<UpService>(action) != nullptr;
    if (!second || !VerbOf<UpService>(action)->former.empty()) return std::nullopt;
    return Fails(action, OperationErrorCode::kComposeFailed, "no space left on device");
  };
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused) << h.rollout().reason;
  EXPECT_TRUE(h.members["os-3"].running);
  EXPECT_EQ(h.members["os-3"].running_version, kOld);
  ASSERT_THAT(back, Not(IsEmpty()));
  EXPECT_THAT(back.front().along, IsEmpty());
  EXPECT_THAT(h.rollout().outcome, Contains("the file of os-3 names 2.19.1, as os-2 runs it; "
                                            "`docker compose up` there would upgrade os-3"));
  h.override = nullptr;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(SharedVersion, TheLastOneThatGoesBackPutsTheFileBack) {
  Harness h(PlanOf(SharedWorld()), SharedWorld());
  h.Ask(Request::kStart);
  h.Run([&] { return h.state("os-2").step == MemberStep::kSetImage; });
  h.Ask(Request::kAbort);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_EQ(h.Count("SetImage os-2"), 1) << "it was under way";
  EXPECT_EQ(h.Count("RestoreFile os-2"), 1);
  for (const auto& [name, member] : h.members) {
    EXPECT_TRUE(member.running) << name;
    EXPECT_THAT(member.file_image, HasSubstr(kOld)) << name;
  }
  EXPECT_THAT(h.rollout().outcome, Each(Not(HasSubstr("the file of"))));
}

// Nothing went wrong, and whoever looks at the file now could take it for what all are to run.
TEST(SharedVersion, APauseSaysWhoseFileIsAhead) {
  Harness h(PlanOf(SharedWorld(), {"first"}), SharedWorld());
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("the file of os-1 names 2.19.1, as os-2")));
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("the file of os-3 names 2.19.1, as os-2")));
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("`docker compose up` there would upgrade")));
}

// What the rollout did itself is known also where the world at its end does not show it.
std::vector<std::string> OutcomeOfAnAbortWhere(const std::function<void(ProjectView&)>& hide) {
  Harness h(PlanOf(SharedWorld(), {"first"}), SharedWorld());
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<ObserveWorld>(action.action)) return std::nullopt;
    World world = h.Now();
    for (auto& [place, project] : world.projects) hide(project);
    return Observed{action.id, world};
  };
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  return h.rollout().outcome;
}

TEST(SharedVersion, AnEndSaysWhoseFileIsAheadAlsoOfASilentHost) {
  const auto outcome =
      OutcomeOfAnAbortWhere([](ProjectView& project) { project.services.clear(); });
  EXPECT_THAT(outcome, Contains(HasSubstr("the file of os-1 names 2.19.1, as os-2")));
  EXPECT_THAT(outcome, Contains(HasSubstr("the file of os-3 names 2.19.1, as os-2")));
}

TEST(SharedVersion, AnEndSaysWhoseFileIsAheadAlsoOfWhatIsNotSeen) {
  const auto outcome = OutcomeOfAnAbortWhere([](ProjectView& project) {
    std::erase_if(project.services,
                  [](const ServiceView& service) { return service.name == "os-2"; });
  });
  EXPECT_THAT(outcome, Contains(HasSubstr("the file of os-1 names 2.19.1, as os-2")));
}

TEST(SharedVersion, ADenialCountsWithoutAnEdit) {
  World world = SharedWorld();
  ProjectView& project = testing::Project(world, "h1");
  project.edits.clear();
  testing::ExpectPasses(RunOne("P23", world, SharedSpec()), "");
  project.denials = {"The tag 2.17.1 is shared with other services whose image would change too"};
  testing::ExpectBlocks(RunOne("P23", world, SharedSpec()), "is shared with other services");
}

}  // namespace
}  // namespace drover::rollout
