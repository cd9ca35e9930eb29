// Shards that recover, and copies that hang.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"

namespace drover::rollout {
namespace {

using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// RECOVERED of a member.
class RecoveryTest : public ::testing::Test {
 protected:
  // Yellow for ever; `recovery` says what moves.
  void Yellow(const std::function<RecoveryView()>& recovery) {
    h.override = [this, recovery](const Outstanding& action) -> std::optional<EventBody> {
      const MemberState& first = h.state("os-2");
      if (first.step != MemberStep::kRecovered) return std::nullopt;
      if (std::holds_alternative<AwaitHealth>(action.action)) {
        HealthView health;
        health.status = "yellow";
        health.timed_out = true;
        return HealthSeen{action.id, health, ""};
      }
      if (std::holds_alternative<RetryFailedShards>(action.action)) ++reroutes;
      const auto* observe = std::get_if<ObserveWorld>(&action.action);
      if (observe == nullptr) return std::nullopt;
      h.Advance(Millis(120'000));
      World world = h.world;
      world.cluster.nodes[1].version = testing::kNew;
      world.cluster.health.status = "yellow";
      world.cluster.health.initializing = 1;
      world.cluster.recovery = recovery();
      if (observe->with_explanation)
        world.cluster.explanation.text = "disk watermark exceeded on os-1";
      return Observed{action.id, world};
    };
  }

  Harness h;
  int reroutes = 0;
};

TEST_F(RecoveryTest, OneHugeShardThatMovesIsProgress) {
  uint64_t bytes = 0;
  Yellow([&] {
    RecoveryView recovery;
    recovery.shards = 1;
    recovery.bytes_done = ++bytes * 1'000'000'000;
    recovery.bytes_total = 100'000'000'000;
    if (bytes == 60) h.override = nullptr;  // two hours later
    return recovery;
  });
  std::string wait;
  h.after_step = [&](const Rollout& rollout) {
    const auto& first = rollout.members[0];
    if (first.step == MemberStep::kRecovered && first.wait) wait = first.wait->reason;
  };
  h.Ask(Request::kStart);
  h.Run([&] { return bytes == 30; });
  EXPECT_THAT(wait, HasSubstr("of 100000 MB copied"));
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(reroutes, 0);
}

TEST_F(RecoveryTest, AFailedPrimaryIsRetriedOnceAndNotAwaited) {
  Yellow([] { return RecoveryView{}; });
  const auto yellow = h.override;
  h.override = [&](const Outstanding& action) {
    auto answer = yellow(action);
    if (Observed* seen = answer ? std::get_if<Observed>(&*answer) : nullptr) {
      ClusterObservation& cluster = seen->world.cluster;
      cluster.health.status = "red";
      cluster.health.initializing = 0;
      cluster.shards.push_back(testing::CopyOf("folded", true));
      cluster.shards.back().unassigned_reason = "ALLOCATION_FAILED";
    }
    return answer;
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_THAT(h.rollout().reason,
              HasSubstr("no recovery progress for " + FormatDuration(Millis(5'000))));
  EXPECT_THAT(h.rollout().reason, HasSubstr("the cluster says"));
  EXPECT_EQ(reroutes, 1);
}

TEST_F(RecoveryTest, SaysWhichOtherMemberIsAway) {
  Yellow([] { return RecoveryView{}; });
  const auto yellow = h.override;
  h.override = [&](const Outstanding& action) {
    auto answer = yellow(action);
    Observed* seen = answer ? std::get_if<Observed>(&*answer) : nullptr;
    if (seen != nullptr)
      std::erase_if(seen->world.cluster.nodes,
                    [](const NodeView& node) { return node.name == "os-3"; });
    return answer;
  };
  std::optional<Wait> of_member, own;
  h.after_step = [&](const Rollout& rollout) {
    if (rollout.members[0].step != MemberStep::kRecovered) return;
    of_member = rollout.members[0].wait;
    own = rollout.wait;
  };
  h.Ask(Request::kStart);
  h.Run([&] { return of_member && of_member->reason.find("os-3") != std::string::npos; });
  ASSERT_TRUE(of_member);
  EXPECT_THAT(of_member->reason, HasSubstr("os-3 is not in the cluster"));
  ASSERT_TRUE(own);
  EXPECT_THAT(own->reason, HasSubstr("the shards of os-2 to recover"));
  EXPECT_TRUE(own->until);
}

// What was said when the cluster was asked to begin anew.
std::string SaidOfRetry(const Harness& h) {
  for (const Record& record : h.records) {
    if (record.kind == "recovery.retry") return record.text;
  }
  return "";
}

TEST_F(RecoveryTest, ACopyThatIsSeenToStandStillBeginsAnewSoon) {
  Yellow([] {
    RecoveryView recovery;
    recovery.shards = 1;
    return recovery;
  });
  h.Ask(Request::kStart);
  h.Run([&] { return reroutes == 1; });
  EXPECT_THAT(SaidOfRetry(h), HasSubstr("no recovery progress for 2 min"));
}

// It may be large, and nearly there.
TEST_F(RecoveryTest, ACopyOfWhichTheClusterTellsNothingIsWaitedForLonger) {
  Yellow([] { return RecoveryView{}; });
  h.Ask(Request::kStart);
  h.Run([&] { return reroutes == 1; });
  EXPECT_THAT(SaidOfRetry(h), HasSubstr("no recovery progress for 15 min"));
}

TEST_F(RecoveryTest, AStallIsRetriedOnceThenExplained) {
  Yellow([] { return RecoveryView{}; });
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_EQ(reroutes, 1);
  EXPECT_THAT(h.rollout().reason, HasSubstr("no recovery progress for 15 min"));
  EXPECT_THAT(h.rollout().reason, HasSubstr("disk watermark exceeded on os-1"));
  EXPECT_THAT(h.settings, IsEmpty());
  h.override = nullptr;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.Count("StopService os-2"), 1);
}

// A member's turn comes while a copy on another one stands as `copy`, for ever or until the cluster
// is asked to begin anew with it.
class HungCopyTest : public ::testing::Test {
 protected:
  void Run(ShardState state, const std::string& why, bool asking_helps) {
    h.override = [=, this](const Outstanding& action) -> std::optional<EventBody> {
      ShardView& copy = h.world.cluster.shards[1];
      if (std::holds_alternative<RetryFailedShards>(action.action)) {
        ++asked;
        if (asking_helps) copy.state = ShardState::kStarted;
      }
      if (std::holds_alternative<ObserveWorld>(action.action)) h.Advance(Millis(60'000));
      return std::nullopt;
    };
    h.after_step = [=, this](const Rollout& rollout) {
      if (rollout.phase != Phase::kRolling || begun) return;
      begun = true;
      h.world.cluster.shards[1].state = state;
      h.world.cluster.shards[1].unassigned_reason = why;
    };
    h.Ask(Request::kStart);
    h.Run();
  }

  Harness h;
  int asked = 0;
  bool begun = false;
};

TEST_F(HungCopyTest, BeginsAnewBeforeTheNextStop) {
  Run(ShardState::kInitializing, "", true);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(asked, 1);
}

TEST_F(HungCopyTest, IsAskedForOnceThenPauses) {
  Run(ShardState::kInitializing, "", false);
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_EQ(asked, 1);
  EXPECT_EQ(h.Count("StopService os-2"), 0);
  EXPECT_THAT(h.rollout().reason, HasSubstr("nothing changed for 15 min"));
}

TEST_F(HungCopyTest, OneThatTheClusterGaveUpIsTriedAgain) {
  Run(ShardState::kUnassigned, "ALLOCATION_FAILED", true);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(asked, 1);
}

TEST_F(HungCopyTest, OneThatHasNoPlaceIsNoMatterOfAsking) {
  Run(ShardState::kUnassigned, "NODE_LEFT", false);
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_EQ(asked, 0);
}

}  // namespace
}  // namespace drover::rollout
