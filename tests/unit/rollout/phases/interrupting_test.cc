// No wait holds back a pause or an abort for long, and none keeps a node down without a limit.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/control.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using testing::Harness;
using ::testing::HasSubstr;

constexpr Millis kSecond{1'000};

// Moves the clock as the cluster's own waits do, and leaves the actions that `hangs` unanswered.
void RunInTime(Harness& h, const std::function<bool()>& until,
               const std::function<bool(const Outstanding&)>& hangs = nullptr) {
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (hangs && hangs(o)) return TimerFired{};
    if (const auto* await = std::get_if<AwaitHealth>(&o.action)) h.Advance(await->timeout);
    return std::nullopt;
  };
  h.Run(until);
  h.override = nullptr;
}

// How long the rollout takes to reach `phase` after the request.
Millis TimeUntil(Phase phase, Request request, Harness& h,
                 const std::function<bool(const Outstanding&)>& hangs = nullptr) {
  const Time asked = h.now();
  h.Ask(request);
  RunInTime(
      h, [&] { return h.rollout().phase == phase; }, hangs);
  EXPECT_EQ(h.rollout().phase, phase) << h.rollout().reason;
  return h.now() - asked;
}

void RunUntilJoinIsLate(Harness& h) {
  h.Ask(Request::kStart);
  RunInTime(h, [&] {
    return std::ranges::any_of(h.rollout().members, [&](const MemberState& m) {
      return m.step == MemberStep::kJoined &&
             h.now() - m.step_since.value_or(h.now()) > 40 * kSecond;
    });
  });
}

TEST(InterruptingTest, APauseEndsTheWaitForANodeThatDoesNotJoin) {
  Harness h;
  Harness::Member& first = h.members.at(h.rollout().plan->members.front().name);
  first.boot = Harness::Member::Boot::kHangs;
  RunUntilJoinIsLate(h);
  EXPECT_LT(TimeUntil(Phase::kPaused, Request::kPause, h), 5 * kSecond);
  EXPECT_THAT(h.settings, ::testing::IsEmpty());

  first.running = true;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(InterruptingTest, ARollbackThatFormsNoClusterCanBePausedAndReverted) {
  Harness upgrade;
  upgrade.Ask(Request::kStart);
  upgrade.Run();
  const auto plan = testing::UndoOf(upgrade, 3);
  ASSERT_TRUE(plan.ok()) << plan.status();
  Harness h = testing::Back(upgrade, *plan);
  for (auto& [name, member] : h.members) member.boot = Harness::Member::Boot::kHangs;
  RunUntilJoinIsLate(h);
  EXPECT_THAT(Message(CanAsk(h.rollout(), Request::kAbort)), HasSubstr("drover rollout pause"));

  // Without a cluster manager, requests hang until they time out.
  const auto is_request = [](const Outstanding& o) {
    return !std::holds_alternative<SetTimer>(o.action);
  };
  EXPECT_LT(TimeUntil(Phase::kPaused, Request::kPause, h, is_request), 12 * kSecond);
  EXPECT_TRUE(CanAsk(h.rollout(), Request::kHandOver).ok());
}

TEST(InterruptingTest, APausedSnapshotRunsOn) {
  Harness h;
  h.Ask(Request::kStart);
  h.override = [&h](const Outstanding& o) -> std::optional<EventBody> {
    if (!std::holds_alternative<TakeSnapshot>(o.action)) return std::nullopt;
    h.snapshot = true;
    SnapshotView running;
    running.state = "IN_PROGRESS";
    return SnapshotSeen{o.id, running, ""};
  };
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kSnapshotting);
  EXPECT_LT(TimeUntil(Phase::kPaused, Request::kPause, h), 6 * kSecond);
  EXPECT_TRUE(h.snapshot);

  Harness aborted = h;
  TimeUntil(Phase::kAborted, Request::kAbort, aborted);
  EXPECT_FALSE(aborted.snapshot);
  TimeUntil(Phase::kSucceeded, Request::kResume, h);
}

class LostHostTest : public ::testing::Test {
 protected:
  // The host loses power while its node starts.
  void SetUp() override {
    h_.Ask(Request::kStart);
    h_.Run([this] { return h_.state(node_.name).step == MemberStep::kUp; });
    h_.Give(AgentLost{node_.host, "no answer"});
  }
  static bool IsOrder(const Outstanding& o) {
    return std::holds_alternative<StartOperation>(o.action);
  }

  Harness h_;
  const PlannedMember node_ = h_.rollout().plan->members.front();
};

TEST_F(LostHostTest, TheSettingsAreRestoredAfterTheJoinTimeout) {
  const Time lost = h_.now();
  RunInTime(
      h_, [this] { return h_.rollout().phase == Phase::kPaused; }, IsOrder);
  ASSERT_EQ(PauseCauseOf(h_.rollout()), PauseCause::kFailure);
  EXPECT_THAT(h_.rollout().reason,
              HasSubstr("the agent of " + node_.host + " has been disconnected"));
  EXPECT_THAT(h_.settings, ::testing::IsEmpty());
  EXPECT_GE(h_.now() - lost, Rules().join_timeout);
  EXPECT_LT(h_.now() - lost, Rules().join_timeout + 5 * kSecond);
}

TEST_F(LostHostTest, APauseDoesNotWaitForTheAgent) {
  EXPECT_LT(TimeUntil(Phase::kPaused, Request::kPause, h_, IsOrder), 35 * kSecond);
  EXPECT_THAT(h_.settings, ::testing::IsEmpty());
}

TEST_F(LostHostTest, NeitherDoesAnAbortAndItLeavesNoOrderForAReplacement) {
  EXPECT_LT(TimeUntil(Phase::kAborted, Request::kAbort, h_, IsOrder), 35 * kSecond);
  EXPECT_THAT(h_.rollout().outstanding, ::testing::IsEmpty());
  EXPECT_THAT(h_.rollout().outcome, Contains(HasSubstr("docker compose up -d --no-deps")));
}

TEST(InterruptingTest, AWaitForAJoinNamesTheErrorThatHidesIt) {
  Harness h;
  h.Ask(Request::kStart);
  const std::string name = h.rollout().plan->members.front().name;
  h.Run([&] { return h.state(name).step == MemberStep::kJoined; });
  h.override = [&h](const Outstanding& o) -> std::optional<EventBody> {
    if (!std::holds_alternative<ReadNodes>(o.action)) return std::nullopt;
    h.Advance(30 * kSecond);
    return NodesSeen{o.id, {}, "401: Unauthorized"};
  };
  h.Run([&] { return h.state(name).wait.value_or(Wait()).reason.ends_with("401: Unauthorized"); });
  EXPECT_EQ(h.state(name).step, MemberStep::kJoined);
}

TEST(InterruptingTest, ANodeThatStillBootsIsNotExpectedToAnswer) {
  Harness h;
  h.Ask(Request::kStart);
  const std::string name = h.rollout().plan->members.front().name;
  h.Run([&] { return h.state(name).step == MemberStep::kJoined; });
  int requests = 0;
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    if (std::holds_alternative<ReadContainer>(o.action)) {
      ContainerSeen seen{o.id, true, h.members.at(name).container};
      seen.container->run =
          health::NodeRun{.started = requests > 5, .listening_ports = std::set<int>()};
      if (requests > 5) seen.container->run->listening_ports = std::set{9200};
      return seen;
    }
    if (!std::holds_alternative<ReadNodes>(o.action)) return std::nullopt;
    ++requests;
    h.Advance(30 * kSecond);
    return NodesSeen{o.id, {}, "connection refused"};
  };
  h.Run([&] { return h.state(name).wait.value_or(Wait()).reason.ends_with("refused"); });
  EXPECT_EQ(requests, 7);
}

}  // namespace
}  // namespace drover::rollout
