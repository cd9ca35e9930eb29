#include <gtest/gtest.h>

#include "controller/rollout/planning/windows.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::RunOne;
using testing::UpgradeRequest;

constexpr Millis kHour{3'600'000};

ClusterSpec SpecWithWindows() {
  ClusterSpec spec = HealthySpec();
  spec.windows = {{{5}, 1320, 240, "UTC"}};
  return spec;
}

// From now on: open for two hours, closed for ten, open for six.
World HalfOpen() {
  World world = HealthyWorld();
  const Time now = world.at;
  world.open.times = {{now - kHour, now + 2 * kHour, "Fri", "Fri 02:00"},
                      {now + 12 * kHour, now + 18 * kHour, "Sat 22:00", "Sun 04:00"}};
  return world;
}

CheckResult Begin(const World& world, Millis takes, const PlanRequest& request = UpgradeRequest()) {
  return CheckWindows(request, SpecWithWindows(), world, takes);
}

TEST(P40Test, ARolloutBeginsWhereItsExpectedTimeStillFits) {
  ExpectPasses(Begin(HalfOpen(), 2 * kHour), "open until Fri 02:00");
  ExpectBlocks(Begin(HalfOpen(), 3 * kHour),
               "expected to take 3 h 0 min, and the maintenance window closes Fri 02:00; the next "
               "one that is long enough opens Sat 22:00");
  const CheckResult never = Begin(HalfOpen(), 7 * kHour);
  ExpectBlocks(never, "expected to take 7 h 0 min, and no maintenance window is that long");
  EXPECT_NE(never.remedy.find("--outside-window --reason TEXT"), std::string::npos);
}

TEST(P40Test, AClosedOneSaysWhenTheNextOneOpensAndWhatPassesIt) {
  World world = HalfOpen();
  world.open.times.erase(world.open.times.begin());
  const CheckResult closed = Begin(world, kHour);
  ExpectBlocks(closed, "no maintenance window is open; the next one opens Sat 22:00");
  EXPECT_NE(closed.remedy.find("--outside-window --reason TEXT"), std::string::npos);
  ExpectWarns(RunOne("P40", world, SpecWithWindows()), "the next one opens Sat 22:00");
}

TEST(P40Test, IsPassedByNameLikeAnyCheck) {
  PlanRequest request = UpgradeRequest();
  request.waivers = {{"P40", "the disk fails", "ada"}};
  const CheckResult passed = Begin(HalfOpen(), 7 * kHour, request);
  EXPECT_EQ(passed.verdict, Verdict::kWaived);
  EXPECT_EQ(passed.waived_by + ": " + passed.waived_reason, "ada: the disk fails");
  ExpectPasses(Begin(HalfOpen(), kHour, request), "open until Fri 02:00");
}

TEST(P40Test, NeverKeepsAWayBackOrAnAdoptionWaiting) {
  World closed = HealthyWorld();
  PlanRequest request = UpgradeRequest();
  request.adopt = true;
  ExpectPasses(Begin(closed, kHour, request), "may finish");
  request = UpgradeRequest();
  request.kind = Kind::kRollback;
  ExpectPasses(Begin(closed, kHour, request), "rollbacks");
  ExpectPasses(RunOne("P40", closed), "no maintenance windows");
}

TEST(P40Test, AMachineWithoutTimeZonesIsNoOpenWindow) {
  World world = HealthyWorld();
  world.open.error = "install tzdata";
  ExpectBlocks(Begin(world, kHour), "cannot be evaluated: install tzdata");
}

TEST(P40Test, APlanWarnsWithItsExpectedTime) {
  ClusterSpec spec = SpecWithWindows();
  World world = HalfOpen();
  world.open.times.pop_back();
  History slow;
  slow.rollouts = 1;
  slow.member = 2 * kHour;
  const auto plan = MakePlan(PlanId("p"), UpgradeRequest(), spec, world, slow);
  ASSERT_TRUE(plan.ok());
  EXPECT_TRUE(plan->Startable());
  ExpectWarns(*FindCheck(plan->checks, "P40"), "no maintenance window is that long");
}

}  // namespace
}  // namespace drover::rollout
