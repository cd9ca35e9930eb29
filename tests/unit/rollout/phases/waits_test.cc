// Promise 10, and limits that count progress in place of the clock.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using testing::Fails;
using testing::Harness;
using ::testing::HasSubstr;
using testing::Orders;
using Boot = Harness::Member::Boot;

bool Waits(const Rollout& rollout) {
  if (rollout.wait) return true;
  for (const MemberState& m : rollout.members) {
    if (m.wait) return true;
  }
  return false;
}

void ExpectSound(const Wait& wait) {
  EXPECT_FALSE(wait.reason.empty());
  EXPECT_FALSE(EndsWhen(wait).empty()) << wait.reason;
  EXPECT_GT(ToUnixMillis(wait.since), 0) << wait.reason;
}

// After every Step: a rollout that goes on says what it waits for.
void WatchWaits(Harness& h) {
  h.after_step = [](const Rollout& rollout) {
    if (HasEnded(rollout.phase) || rollout.phase == Phase::kPlanned) return;
    EXPECT_TRUE(Waits(rollout)) << Name(rollout.phase);
    if (rollout.wait) ExpectSound(*rollout.wait);
    for (const MemberState& m : rollout.members) {
      if (m.wait) ExpectSound(*m.wait);
    }
    for (const Outstanding& o : rollout.outstanding) {
      if (o.member >= 0) {
        EXPECT_TRUE(rollout.members[static_cast<size_t>(o.member)].wait.has_value()) << o.id.str();
      } else if (o.member == -1) {
        EXPECT_TRUE(rollout.wait.has_value()) << o.id.str();
      }
    }
  };
}

TEST(WaitsTest, AWholeUpgradeAlwaysSaysWhatItWaitsFor) {
  Harness h;
  *h.world.cluster.snapshot_policies = {{"nightly", true}};
  WatchWaits(h);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
}

TEST(WaitsTest, SoDoFailuresPausesAndAborts) {
  for (const Boot boot : {Boot::kHangs, Boot::kCrashes}) {
    Harness h;
    WatchWaits(h);
    h.members["os-3"].boot = boot;
    h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
      if (std::holds_alternative<AwaitHealth>(action.action)) h.Advance(Millis(30'000));
      return std::nullopt;
    };
    h.Ask(Request::kStart);
    h.Run();
    ASSERT_EQ(h.rollout().phase, Phase::kPaused);
    EXPECT_THAT(h.rollout().wait->reason, HasSubstr("os-3"));
    EXPECT_THAT(EndsWhen(*h.rollout().wait), HasSubstr("drover rollout resume"));
    h.Ask(Request::kResume);
    h.Run();
    ASSERT_EQ(h.rollout().phase, Phase::kPaused);
    h.Ask(Request::kAbort);
    h.Run();
    EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  }
}

// Each verb fails once in a passing way; agents come and go; the controller restarts.
TEST(WaitsTest, SoDoRetriesAndAbsences) {
  for (const OperationErrorCode code :
       {OperationErrorCode::kEngineDown, OperationErrorCode::kDeadlinePassed,
        OperationErrorCode::kRegistryUnreachable, OperationErrorCode::kStaleEpoch}) {
    Harness h;
    WatchWaits(h);
    std::set<std::string> failed;
    h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
      const auto* start = std::get_if<StartOperation>(&action.action);
      if (start == nullptr) return std::nullopt;
      if (!failed.insert(VerbName(start->order.verb)).second) return std::nullopt;
      h.Give(AgentLost{start->order.host, "link down"});
      h.Give(Recovered{});
      h.Give(AgentConnected{start->order.host});
      return Fails(action, code, "away");
    };
    h.Ask(Request::kStart);
    h.Run();
  }
}

TEST(WaitsTest, NoTimePassesForAJoinWhileTheControllerWasAway) {
  Harness h;
  h.members["os-2"].boot = Boot::kHangs;
  h.Ask(Request::kStart);
  h.Run([&] { return h.state("os-2").step == MemberStep::kJoined; });
  for (int i = 0; i < 5; ++i) {
    h.Advance(Millis(590'000));
    h.actions.clear();
    h.Give(Recovered{});
    for (const char* host : {"h1", "h2", "h3"}) h.Give(AgentConnected{host});
    int answers = 0;
    h.Run([&] { return ++answers > 3; });
    ASSERT_EQ(h.state("os-2").step, MemberStep::kJoined);
  }
  h.members["os-2"].running = true;
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(WaitsTest, AJoinHasItsWholeTimeoutAfterItsAgentIsBack) {
  Harness h;
  h.members["os-2"].boot = Boot::kHangs;
  h.Ask(Request::kStart);
  h.Run([&] { return h.state("os-2").step == MemberStep::kJoined; });
  h.Give(AgentLost{"h2", "link down"});
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (std::holds_alternative<ReadContainer>(action.action)) {
      return ContainerSeen{action.id, false, {}};
    }
    return std::nullopt;
  };
  h.Advance(Millis(500'000));
  int answers = 0;
  h.Run([&] { return ++answers > 9; });
  ASSERT_EQ(h.rollout().phase, Phase::kRolling);
  EXPECT_THAT(h.state("os-2").wait->reason, HasSubstr("the agent of h2 is not connected"));
  const Time back = h.now();
  h.Give(AgentConnected{"h2"});
  h.override = nullptr;
  answers = 0;
  h.Run([&] { return ++answers > 9; });
  ASSERT_EQ(h.state("os-2").step, MemberStep::kJoined);
  EXPECT_GE(h.state("os-2").wait->until, back + h.rollout().plan->spec.rules.join_timeout);
  h.members["os-2"].running = true;
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
}

// Somebody has mended its file and made its container anew: that one has its own time.
TEST(WaitsTest, AnotherContainerIsProgressOfAJoin) {
  Harness h;
  h.members["os-2"].boot = Boot::kHangs;
  int looks = 0;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<ReadContainer>(action.action)) return std::nullopt;
    if (action.member != 0) return std::nullopt;
    h.Advance(Millis(500'000));
    h.members["os-2"].container->id = "by-hand-" + std::to_string(++looks);
    if (looks == 4) h.members["os-2"].running = true;
    return std::nullopt;
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

// The start of its container is corrected by a clock offset and differs from look to look.
TEST(WaitsTest, AJoinEndsWhenItsLimitSays) {
  Harness h;
  h.members["os-2"].boot = Boot::kHangs;
  std::optional<Time> begun;
  std::set<Time> limits;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (std::holds_alternative<AwaitHealth>(action.action)) h.Advance(Millis(3'000));
    if (std::holds_alternative<ReadContainer>(action.action) && h.members["os-2"].container) {
      h.members["os-2"].container->started_at += Millis(1);
    }
    return std::nullopt;
  };
  h.after_step = [&](const Rollout& rollout) {
    const MemberState& m = rollout.members[0];
    if (m.step != MemberStep::kJoined) return;
    if (!begun) begun = h.now();
    if (m.wait && m.wait->until) limits.insert(*m.wait->until);
  };
  h.Ask(Request::kStart);
  h.Run([&] { return h.state("os-2").step == MemberStep::kFailed; });
  ASSERT_TRUE(begun);
  EXPECT_EQ(h.state("os-2").step, MemberStep::kFailed);
  EXPECT_LT(h.now() - *begun, h.rollout().plan->spec.rules.join_timeout + Millis(5'000));
  const std::set<Time> shown = {*begun + h.rollout().plan->spec.rules.join_timeout};
  EXPECT_EQ(limits, shown) << "it does not recede";
}

TEST(WaitsTest, AClockThatIsAnHourOffFailsNobody) {
  Harness h;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!Orders<UpService>(action)) return std::nullopt;
    // The report still shows the old container, which ended "in the future".
    const size_t i = static_cast<size_t>(action.member);
    auto& member = h.members[h.rollout().plan->members[i].name];
    OperationEnd end;
    end.container_id = "new";
    member.opened = member.running_version = testing::kNew;
    member.container->image = member.file_image;
    member.container->state = "exited";
    member.container->started_at = h.now() + Millis(3'600'000);
    return OperationEnded{action.id, end};
  };
  h.after_step = [&](const Rollout& rollout) {
    for (size_t i = 0; i < rollout.members.size(); ++i) {
      if (rollout.members[i].attempts < 0) return;
      EXPECT_FALSE(rollout.members[i].failure.has_value());
    }
  };
  int looks = 0;
  h.Ask(Request::kStart);
  h.Run([&] {
    if (h.rollout().phase == Phase::kRolling && ++looks % 20 == 0) {
      for (auto& [name, member] : h.members) {
        if (member.container->state == "exited" && member.opened == testing::kNew) {
          member.running = true;
        }
      }
    }
    return false;
  });
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

// The one endpoint is the member's own: its host says that it is down, and that is enough.
TEST(WaitsTest, WhereNobodyAnswersTheContainerSaysThatAMemberHasLeft) {
  Harness h;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (h.members["os-2"].running) return std::nullopt;
    if (std::holds_alternative<AwaitHealth>(action.action)) {
      return HealthSeen{action.id, {}, "no endpoint answers"};
    }
    if (!std::holds_alternative<ReadNodes>(action.action)) return std::nullopt;
    return NodesSeen{action.id, {}, "no endpoint answers"};
  };
  std::optional<Time> stopped, edited;
  h.after_step = [&](const Rollout& rollout) {
    const MemberStep step = rollout.members[0].step;
    if (step == MemberStep::kLeft && !stopped) stopped = h.now();
    if (step == MemberStep::kSetImage && !edited) edited = h.now();
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  ASSERT_TRUE(stopped && edited);
  EXPECT_LT(*edited - *stopped, Millis(5'000));
}

TEST(WaitsTest, AControllerThatStartsDuringTheChecksAwaitsItsAgents) {
  Harness h;
  h.Ask(Request::kStart);
  for (HostView& host : h.world.hosts) host.connected = false;
  h.Give(Recovered{});
  int answers = 0;
  h.Run([&] { return ++answers > 5; });
  EXPECT_EQ(h.rollout().phase, Phase::kChecking);
  EXPECT_THAT(h.rollout().wait->reason, HasSubstr("to connect to the controller again"));
  for (HostView& host : h.world.hosts) host.connected = true;
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
}

}  // namespace
}  // namespace drover::rollout
