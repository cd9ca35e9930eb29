// The owner starts other images by hand, and no rollout succeeds with one of them running.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/service_runs.h"

namespace drover::rollout::testing {
namespace {

using ::testing::HasSubstr;

std::string PlannedImage() { return std::string(kImage) + ":" + kNew; }
std::string OtherBuild() { return PlannedImage() + "-other"; }

void StartByHand(Harness& h, const std::string& name, const std::string& image,
                 const std::string& image_id = "sha256:other") {
  Harness::Member& node = h.members.at(name);
  ContainerView& container = node.container.emplace();
  container.id = "new-by-hand";
  container.image = image;
  container.image_id = image_id;
  container.state = "running";
  container.started_at = h.now();
  node.running_version = node.opened = kNew;
}

// os-2 is done; os-3 and os-1 follow.
Harness PausedAfterTheFirstNode() {
  Plan plan = HealthyPlan();
  plan.spec.rules.pause_after = {"first"};
  for (PlannedMember& node : plan.members) node.checks_start = true;
  Harness h(plan);
  h.pulled_id = "sha256:planned";
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  return h;
}

Phase Continue(Harness& h) {
  h.Ask(Request::kResume);
  h.Run();
  return h.rollout().phase;
}

TEST(GoalsTest, AnotherBuildOnAPendingNodeIsTriedAndReplaced) {
  for (const std::string& image : {OtherBuild(), PlannedImage()}) {
    Harness h = PausedAfterTheFirstNode();
    StartByHand(h, "os-3", image);
    const int trials = h.Count("TrialStart os-3");
    EXPECT_EQ(Continue(h), Phase::kSucceeded) << h.rollout().reason;
    EXPECT_GT(h.Count("TrialStart os-3"), trials);
    EXPECT_EQ(h.Count("UpService os-3"), 1) << image;
    EXPECT_EQ(h.Count("CopyVolume os-3"), 0) << "its data is no longer of the old version";
  }
}

TEST(GoalsTest, ThePlannedImageStartedByHandNeedsNoStop) {
  Harness h = PausedAfterTheFirstNode();
  StartByHand(h, "os-3", PlannedImage(), h.pulled_id);
  h.members.at("os-3").file_image = PlannedImage();
  EXPECT_EQ(Continue(h), Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.Count("StopService os-3"), 0);
}

TEST(GoalsTest, AnotherBuildInTheComposeFilePausesBeforeTheStop) {
  Harness h = PausedAfterTheFirstNode();
  StartByHand(h, "os-3", OtherBuild());
  h.members.at("os-3").file_image = OtherBuild();
  EXPECT_EQ(Continue(h), Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("now names " + OtherBuild()));
  EXPECT_EQ(h.Count("StopService os-3"), 0);
}

TEST(GoalsTest, AnotherBuildOnANodeThatIsDoneFailsTheRollout) {
  for (const std::string& image : {OtherBuild(), PlannedImage()}) {
    Harness h = PausedAfterTheFirstNode();
    StartByHand(h, "os-2", image);
    EXPECT_EQ(Continue(h), Phase::kFailed);
    EXPECT_THAT(h.rollout().reason, HasSubstr("os-2 runs "));
    EXPECT_THAT(h.rollout().reason, HasSubstr("If that is intended, keep it"));
    EXPECT_THAT(h.rollout().reason, HasSubstr("drover restart search-prod --members os-2 --image"));
  }
}

TEST(GoalsTest, ANodeThatCannotBeInspectedCountsOnlyIfItHasKeptRunning) {
  for (const bool has_restarted : {false, true}) {
    Harness h = PausedAfterTheFirstNode();
    h.Ask(Request::kResume);
    h.Run([&h] { return h.rollout().phase == Phase::kFinishing; });
    h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
      if (!std::holds_alternative<ObserveWorld>(action.action)) return std::nullopt;
      World world = h.Now();
      world.projects.erase({"h2", "search"});
      world.cluster.at = h.now();
      Node(world, "os-2").uptime = has_restarted ? Millis(1) : h.now() - kStart;
      return Observed{action.id, world};
    };
    h.Run();
    EXPECT_EQ(h.rollout().phase, has_restarted ? Phase::kPaused : Phase::kSucceeded);
    if (!has_restarted) continue;
    EXPECT_THAT(h.rollout().reason, HasSubstr("the agent of h2 is not connected"));
    h.override = nullptr;
    EXPECT_EQ(Continue(h), Phase::kSucceeded);
  }
}

TEST(GoalsTest, AServiceFailsWithAnotherImageOnAContainerThatIsDone) {
  ServiceRun h(ServicePlan(ServiceSpecOf(3), ServiceRequest(kNew)));
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kFinishing; });
  StartByHand(h, "prepper@h1", std::string("registry.test:5000/other:") + kNew);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
}

}  // namespace
}  // namespace drover::rollout::testing
