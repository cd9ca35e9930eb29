#include "controller/driver/open_times.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/windows.h"

namespace drover::driver {
namespace {

using rollout::OpenTimes;
using rollout::Window;
using ::testing::HasSubstr;

constexpr Millis kHour{3'600'000};
constexpr char kBerlin[] = "Europe/Berlin";
const Window kWeekend{{5, 6}, 1320, 240, kBerlin};  // sat, sun 22:00–04:00

Time Utc(int64_t seconds) { return FromUnixMillis(seconds * 1000); }
const Time kMonday = Utc(1'766'404'800);  // 2025-12-22 12:00 UTC

TEST(OpenTimesTest, AWindowOverMidnightBelongsToTheDayOnWhichItBegins) {
  const OpenTimes open = OpenTimesOf({kWeekend}, kMonday);
  ASSERT_GE(open.times.size(), 4U);
  EXPECT_EQ(open.times[0].opens, "Sat 2025-12-27 22:00 (Europe/Berlin)");
  EXPECT_EQ(open.times[0].closes, "Sun 2025-12-28 04:00 (Europe/Berlin)");
  EXPECT_EQ(open.times[1].closes, "Mon 2025-12-29 04:00 (Europe/Berlin)");
  const Time monday_morning = open.times[1].until - kHour;
  EXPECT_EQ(OpenTimesOf({kWeekend}, monday_morning).times[0].until, open.times[1].until);
  const Time saturday_morning = open.times[0].from - 20 * kHour;
  EXPECT_EQ(OpenTimesOf({kWeekend}, saturday_morning).times[0].from, open.times[0].from);
}

TEST(OpenTimesTest, WindowsThatTouchAreOne) {
  const Window whole{{5, 6}, 0, 1440, kBerlin};
  const Window evening{{4}, 1200, 0, kBerlin};  // fri 20:00 – 00:00
  const OpenTimes open = OpenTimesOf({whole, evening}, kMonday);
  EXPECT_EQ(open.times[0].until - open.times[0].from, 52 * kHour);
  EXPECT_EQ(open.times[0].closes, "Mon 2025-12-29 00:00 (Europe/Berlin)");
  const Window always{{0, 1, 2, 3, 4, 5, 6}, 0, 1440, kBerlin};
  EXPECT_EQ(OpenTimesOf({always}, kMonday).times.size(), 1U);
}

TEST(OpenTimesTest, ClocksThatChangeMakeAWindowShorterOrLonger) {
  const Time before_spring = Utc(1'774'612'800);  // 2026-03-27 12:00 UTC
  const OpenTimes spring = OpenTimesOf({kWeekend}, before_spring);
  EXPECT_EQ(spring.times[0].until - spring.times[0].from, 5 * kHour);
  EXPECT_EQ(spring.times[1].until - spring.times[1].from, 6 * kHour);
  const Time before_autumn = Utc(1'792'756'800);  // 2026-10-23 12:00 UTC
  const OpenTimes autumn = OpenTimesOf({kWeekend}, before_autumn);
  EXPECT_EQ(autumn.times[0].until - autumn.times[0].from, 7 * kHour);
  const Window skipped{{6}, 120, 180, kBerlin};  // sun 02:00–03:00
  EXPECT_EQ(OpenTimesOf({skipped}, before_spring).times[0].opens,
            "Sun 2026-04-05 02:00 (Europe/Berlin)");
}

TEST(OpenTimesTest, AZoneThatIsNotKnownIsSaid) {
  EXPECT_THAT(OpenTimesOf({{{5}, 0, 60, "Europe/Atlantis"}}, kMonday).error,
              HasSubstr("Europe/Atlantis"));
  EXPECT_EQ(OpenTimesOf({}, kMonday).error, "");
}

TEST(MayStartTest, AClosedWindowLeavesThePlanForLater) {
  rollout::Plan plan;
  plan.id = PlanId("7f3c9a1e");
  plan.spec.windows = {kWeekend};
  plan.expected = 2 * kHour;
  Refusal refusal;
  const Status no = MayStart(plan, kMonday, &refusal);
  EXPECT_THAT(Message(no), HasSubstr("cannot start now: no maintenance window is open"));
  EXPECT_EQ(refusal.reason, RefusalReason::kCheck);
  ASSERT_EQ(refusal.checks.size(), 1U);
  const rollout::OpenTime next = OpenTimesOf({kWeekend}, kMonday).times[0];
  EXPECT_TRUE(MayStart(plan, next.until - 2 * kHour, &refusal).ok());
  EXPECT_FALSE(MayStart(plan, next.until - kHour, &refusal).ok());
}

TEST(MayResumeTest, OnlyWhatHasStoppedNoMemberWaitsForAWindow) {
  auto plan = std::make_shared<rollout::Plan>();
  plan->spec.windows = {kWeekend};
  rollout::Rollout paused;
  paused.id = RolloutId("7f3c9a1e");
  paused.phase = rollout::Phase::kPaused;
  paused.plan = plan;
  paused.members.resize(1);
  const Status no = MayResume(paused, kMonday);
  EXPECT_EQ(no.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(no), HasSubstr("the next one opens Sat 2025-12-27 22:00 (Europe/Berlin)"));
  EXPECT_THAT(Message(no),
              HasSubstr("drover rollout resume 7f3c9a1e --outside-window --reason TEXT"));
  EXPECT_TRUE(MayResume(paused, OpenTimesOf({kWeekend}, kMonday).times[0].from).ok());
  paused.members[0].node.StopOrdered();
  EXPECT_TRUE(MayResume(paused, kMonday).ok());
}

}  // namespace
}  // namespace drover::driver
