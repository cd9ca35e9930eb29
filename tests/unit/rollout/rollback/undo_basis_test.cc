// What makes a saved rollback stale, and what does not.
#include "controller/rollout/rollback/undo_basis.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using testing::PausedRoll;
using Boot = Harness::Member::Boot;

void MovePrimariesOff(Harness& h) {
  const std::string& upgraded = h.rollout().plan->members.front().name;
  testing::MovePrimariesOff(&h.world, testing::Node(h.world, upgraded).id);
}

// A plan as the controller saves it.
Plan Saved(const Harness& undone, const std::vector<Rollout>& rollbacks = {}) {
  StatusOr<Plan> plan = testing::UndoOf(undone);
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  plan->undo->basis = BasisOf(undone.rollout(), rollbacks);
  return *plan;
}

std::vector<std::string> Changes(const Plan& plan, const Harness& undone) {
  return ChangedSince(plan, undone.rollout(), {});
}

TEST(UndoBasisTest, AMemberThatRanTheNewImageMeanwhileIsNamed) {
  Harness h = testing::PausedStop();
  ASSERT_FALSE(h.state("os-3").NewImageRan());
  const Plan plan = Saved(h);
  EXPECT_THAT(Changes(plan, h), IsEmpty());
  for (const char* name : {"os-1", "os-2"}) h.members[name].boot = Boot::kJoins;
  h.members["os-3"].boot = Boot::kCrashes;
  h.Ask(Request::kResume);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(Changes(plan, h),
              Contains(AllOf(HasSubstr("member os-3 changed: the new image has not run"),
                             HasSubstr("→ the new image has run"))));
}

TEST(UndoBasisTest, ARolloutThatGoesOnOrEndsMakesItStale) {
  Harness h = PausedRoll();
  MovePrimariesOff(h);
  const Plan plan = Saved(h);
  h.Ask(Request::kResume);
  EXPECT_THAT(Changes(plan, h),
              ElementsAre(HasSubstr("rollout 7f3c9a1e changed: PAUSED → ROLLING")));
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_THAT(Changes(plan, h), Contains(HasSubstr("PAUSED → ABORTED")));
}

// The cluster is down, so that the pause cannot put its settings back and tries on.
TEST(UndoBasisTest, WhatIsTriedOnInAPauseDoesNotMakeItStale) {
  Harness h = testing::PausedStop();
  const Plan plan = Saved(h);
  int steps = 0;
  const auto check = [&](const Rollout& now) {
    ++steps;
    EXPECT_THAT(ChangedSince(plan, now, {}), IsEmpty());
  };
  h.after_step = check;
  h.Run([&] { return steps > 50; });
  EXPECT_GT(steps, 50) << "it owes nothing";
  h.Give(AgentLost{"h1", "test"});
  h.Give(AgentConnected{"h1"});
  h.Give(Recovered{});
}

// What it puts back meanwhile takes it through RESTORING.
TEST(UndoBasisTest, SettingsThatAreTakenAtLastDoNotMakeItStale) {
  Harness h(testing::HealthyPlan());
  h.members[h.rollout().plan->members.front().name].boot = Boot::kCrashes;
  bool refuses = true;
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    const Phase phase = h.rollout().phase;
    const bool leaves = phase == Phase::kRestoring || phase == Phase::kPaused;
    if (!refuses || !leaves || !std::holds_alternative<PutSettings>(o.action)) return std::nullopt;
    h.Advance(Millis(30'000));
    return CallEnded{o.id, "no cluster manager"};
  };
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kPaused; });
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  MovePrimariesOff(h);
  const Plan plan = Saved(h);
  ASSERT_THAT(plan.undo->settings, Not(IsEmpty()));
  bool restored = false;
  h.after_step = [&](const Rollout& now) {
    restored = restored || now.phase == Phase::kRestoring;
    EXPECT_THAT(ChangedSince(plan, now, {}), IsEmpty());
  };
  refuses = false;
  h.Run();
  EXPECT_TRUE(restored);
  EXPECT_THAT(h.settings, IsEmpty());
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
}

TEST(UndoBasisTest, ASettingThatIsOwedAgainIsInThePlanOrItIsStale) {
  Harness h = PausedRoll();
  MovePrimariesOff(h);
  const Plan plan = Saved(h);
  Rollout later = h.rollout();
  ASSERT_FALSE(later.cleanup.settings().empty());
  later.cleanup.MayHaveChanged(later.cleanup.settings().front().name);
  EXPECT_THAT(ChangedSince(plan, later, {}),
              ElementsAre(HasSubstr("the plan does not restore it")));
}

TEST(UndoBasisTest, WhatAnotherRollbackHasChangedMakesItStale) {
  Harness h = testing::FullStop();
  h.Run();
  const Plan plan = Saved(h);
  Harness other = testing::Back(h, plan);
  EXPECT_THAT(ChangedSince(plan, h.rollout(), {other.rollout()}), IsEmpty())
      << "it has changed nothing yet";
  other.Ask(Request::kStart);
  other.Run();
  EXPECT_THAT(ChangedSince(plan, h.rollout(), {other.rollout()}),
              ElementsAre(AllOf(HasSubstr("rollback b0b0b0b0 is new"), HasSubstr("os-1"))));
  EXPECT_THAT(BasisOf(h.rollout(), {h.rollout(), other.rollout()}),
              BasisOf(h.rollout(), {other.rollout()}))
      << "other rollouts do not count";
}

TEST(UndoBasisTest, ASkippedMemberAndAMissingBasisMakeItStale) {
  Harness h = testing::PausedStop();
  Plan plan = Saved(h);
  Rollout later = h.rollout();
  later.members[1].skipped = true;
  EXPECT_THAT(ChangedSince(plan, later, {}), ElementsAre(HasSubstr("skipped")));
  plan.undo->basis.clear();
  EXPECT_THAT(ChangedSince(plan, h.rollout(), {}), ElementsAre(HasSubstr("cannot be verified")));
}

}  // namespace
}  // namespace drover::rollout
