// Maintenance windows while a rollout runs: they count until its first member stops.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/control.h"
#include "tests/unit/rollout/harness.h"

namespace drover::rollout::testing {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

constexpr Millis kHour{3'600'000};

// Begun in a window of six hours.
Harness InWindow() {
  Plan plan = HealthyPlan();
  plan.spec.windows = {{{5}, 1320, 240, "UTC"}};
  Harness h(plan);
  h.world.open.times = {{kStart - kHour, kStart + 5 * kHour, "Sat 22:00", "Sun 04:00"}};
  return h;
}

void Close(Harness& h) {
  h.world.open.times = {{kStart + 100 * kHour, kStart + 106 * kHour, "Sat 22:00", "Sun 04:00"}};
}

TEST(OpeningTest, NothingBeginsOutsideOfAWindow) {
  Harness h = InWindow();
  Close(h);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_EQ(h.rollout().refused, Refused::kCheck);
  EXPECT_THAT(h.rollout().reason, HasSubstr("the next one opens Sat 22:00"));
  EXPECT_FALSE(h.snapshot);
}

TEST(OpeningTest, AWindowThatClosesBeforeTheFirstStopEndsIt) {
  Harness h = InWindow();
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kRolling; });
  Close(h);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_EQ(h.rollout().refused, Refused::kCheck);
  EXPECT_THAT(h.rollout().reason, HasSubstr("it closed before the first node was stopped"));
  EXPECT_EQ(h.most_down, 0U);
}

// It waits for a window that opens in 100 hours.
Harness Scheduled() {
  Plan plan = HealthyPlan();
  plan.spec.windows = {{{5}, 1320, 240, "UTC"}};
  plan.request.wait_for_window = true;
  Harness h(plan);
  Close(h);
  h.world.applied_file = plan.spec;
  h.Ask(Request::kStart);
  h.Run([&h] { return h.now() > kStart + kHour; });
  EXPECT_TRUE(WaitsFor(h.rollout().wait, WaitKind::kWindow));
  return h;
}

TEST(OpeningTest, APinEndsARolloutThatWaitsForItsWindow) {
  Harness h = Scheduled();
  h.world.applied_file->stay = "2.17";
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("the version was pinned before the first node"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST(OpeningTest, AWaitingRolloutFollowsTheWindowsOfTheCurrentFile) {
  Harness h = Scheduled();
  h.world.open.times = {{kStart + 150 * kHour, kStart + 156 * kHour, "Mon 22:00", "Tue 04:00"}};
  h.Run([&h] { return h.now() > kStart + 2 * kHour; });
  EXPECT_EQ(h.rollout().rolling.window_opens, kStart + 150 * kHour);

  h.world.applied_file->windows.clear();
  h.world.open.times.clear();
  h.Run([&h] { return HasStopped(h.rollout()) || h.now() > kStart + 3 * kHour; });
  EXPECT_TRUE(HasStopped(h.rollout())) << h.rollout().reason;
}

TEST(OpeningTest, WhatHasStoppedAMemberGoesToItsEnd) {
  Harness h = InWindow();
  h.Ask(Request::kStart);
  h.Run([&h] { return HasStopped(h.rollout()); });
  Close(h);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(OpeningTest, APausedOneMayGoOnOutsideByName) {
  Harness h = InWindow();
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kPrefetching; });
  h.Ask(Request::kPause);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  ASSERT_FALSE(HasStopped(h.rollout()));
  Close(h);
  h.Give(Asked{Request::kResume, "ada", "the disk fails", "", true});
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  const auto waived = std::find_if(h.records.begin(), h.records.end(),
                                   [](const Record& r) { return r.kind == "check.waived"; });
  ASSERT_NE(waived, h.records.end());
  EXPECT_THAT(waived->text, HasSubstr("waived by ada: the disk fails"));
}

}  // namespace
}  // namespace drover::rollout::testing
