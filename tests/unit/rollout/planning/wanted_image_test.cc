#include "controller/rollout/planning/wanted_image.h"

#include <gtest/gtest.h>

#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using testing::HealthySpec;
using testing::HealthyWorld;
using testing::kImage;
using testing::Project;
using testing::UpgradeRequest;

TEST(KindOfTagTest, ByTheVersionThatTheNodeSays) {
  EXPECT_EQ(KindOfTag("r:5000/os:2.17.1", "2.17.1"), TagKind::kVersion);
  for (const char* image : {"r:5000/os", "os:latest", "os:2", "os:2.17", "os@sha256:aaa"}) {
    EXPECT_EQ(KindOfTag(image, "2.17.1"), TagKind::kFloating) << image;
  }
  for (const char* image : {"os:2.1", "os:5.0.1", "os:26.01.0", "os:2.17-0", "os:stable"}) {
    EXPECT_EQ(KindOfTag(image, "2.17.1"), TagKind::kOther) << image;
  }
}

World WithImages(const std::string& image) {
  World world = HealthyWorld();
  for (auto& [place, project] : world.projects) {
    project.services[0].image = project.services[0].container->image = image;
  }
  return world;
}

TEST(PlannedImageTest, AFloatingTagBecomesTheExactVersion) {
  const World world = WithImages(std::string(kImage) + ":latest");
  const auto plan = MakePlan(PlanId("p"), UpgradeRequest(), HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok());
  EXPECT_TRUE(plan->Startable());
  EXPECT_EQ(plan->members[0].from_image, std::string(kImage) + ":latest");
  EXPECT_EQ(plan->members[0].to_image, std::string(kImage) + ":2.19.1");
  EXPECT_EQ(plan->members[0].note, "latest (runs 2.17.1)");
  EXPECT_EQ(plan->members[2].note, "latest (runs 2.17.1); the elected cluster manager is last");
}

// The next version is only in another repository: the whole image is named, and replaced.
TEST(PlannedImageTest, AnotherRepositoryIsTakenAsItIsNamed) {
  PlanRequest request = UpgradeRequest();
  request.image = "registry.test:5000/mirror/opensearch:2.19.1";
  const auto plan = MakePlan(PlanId("p"), request, HealthySpec(), HealthyWorld(), {});
  ASSERT_TRUE(plan.ok());
  EXPECT_TRUE(plan->Startable());
  EXPECT_EQ(plan->members[0].to_image, request.image);
}

// The file was edited by hand: what runs is what it goes back to.
TEST(PlannedImageTest, AFileThatIsAheadIsNoWayBack) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].image = std::string(kImage) + ":2.19.1";
  const auto plan = MakePlan(PlanId("p"), UpgradeRequest(), HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok());
  EXPECT_EQ(plan->members[0].from_image, std::string(kImage) + ":2.17.1");
  EXPECT_EQ(plan->members[0].to_image, std::string(kImage) + ":2.19.1");
}

// `latest` has moved on since: what ran then goes back by its version.
TEST(PlannedImageTest, AFloatingTagGoesBackToTheVersionThatItMeant) {
  const testing::Harness undone = testing::PausedRoll();
  Rollout before = undone.rollout();
  Plan plan = *before.plan;
  for (PlannedMember& member : plan.members) {
    member.from_image = std::string(kImage) + ":latest";
  }
  before.plan = std::make_shared<const rollout::Plan>(plan);
  World world = undone.Now();
  testing::MovePrimariesOff(&world, testing::Node(world, "os-2").id);
  const auto request = UndoRequest(before, 1, world);
  ASSERT_TRUE(request.ok()) << request.status();
  const ClusterSpec spec = HealthySpec();
  const auto back = MakeUndoPlan(PlanId("b0b0b0b0"), *request, before, spec, world, {});
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->members[0].to_image, std::string(kImage) + ":2.17.1");
  // No registry has that one: then the tag is all there is.
  ImageView image;
  image.reference = std::string(kImage) + ":2.17.1";
  image.not_found = "manifest unknown";
  Project(world, "h2").images = {image};
  const auto other = MakeUndoPlan(PlanId("b0b0b0b0"), *request, before, spec, world, {});
  ASSERT_TRUE(other.ok());
  EXPECT_EQ(other->members[0].to_image, std::string(kImage) + ":latest");
}

}  // namespace
}  // namespace drover::rollout
