// Shards that recover, and copies that hang.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"

namespace drover::rollout {
namespace {

using ::testing::ElementsAre;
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

// One copy of the index "products" stays unassigned once `from` holds, until `cured_by_retry`.
class UnassignedCopyTest : public ::testing::Test {
 protected:
  void Start(Plan plan, bool primary, MemberStep from = MemberStep::kRecovered) {
    h = std::make_unique<Harness>(std::move(plan));
    copy = testing::CopyOf("products", primary);
    h->override = [this, from](const Outstanding& action) -> std::optional<EventBody> {
      const MemberState& first = h->rollout().members.front();
      if (!since && first.step == from && h->rollout().phase == Phase::kRolling) since = h->now();
      if (!since || is_cured) return std::nullopt;
      if (const auto* retry = std::get_if<RetryFailedShards>(&action.action)) {
        retries.push_back(retry->only_unassigned);
        is_cured = cured_by_retry;
        waited = h->now() - *since;
      }
      const auto* await = std::get_if<AwaitHealth>(&action.action);
      if (await != nullptr && !await->condition.status.empty()) {
        h->Advance(await->timeout);
        HealthView health = Now().cluster.health;
        health.timed_out = true;
        return HealthSeen{action.id, health, ""};
      }
      const auto* observe = std::get_if<ObserveWorld>(&action.action);
      if (observe == nullptr) return std::nullopt;
      World world = Now();
      if (observe->with_explanation) world.cluster.explanation = {"it is throttled", copy.index};
      return Observed{action.id, world};
    };
    h->Ask(Request::kStart);
  }

  World Now() const {
    World world = h->Now();
    ClusterObservation& cluster = world.cluster;
    cluster.health.status = copy.primary ? "red" : "yellow";
    cluster.health.unassigned = 1;
    if (!copy.primary) {
      ShardView primary = testing::CopyOf("products", true);
      primary.state = ShardState::kStarted;
      primary.node_id = h->rollout().plan->members[holder].node_id;
      cluster.shards.push_back(primary);
    }
    cluster.shards.push_back(copy);
    change(cluster);
    return world;
  }

  void Fail() {
    copy.unassigned_reason = "ALLOCATION_FAILED";
    copy.retries_exhausted = true;
    copy.explanation = "Failed to build synonyms";
  }

  void Delay() {
    copy.unassigned_reason = "NODE_LEFT";
    copy.explanation = "still waiting for the departed node";
    change = [](ClusterObservation& cluster) { cluster.health.delayed_unassigned = 1; };
  }

  void ExpectPauseAtOnceAndRetryOnResume(const std::string& which) {
    h->Run();
    ASSERT_EQ(h->rollout().phase, Phase::kPaused);
    EXPECT_THAT(h->rollout().reason,
                HasSubstr(which + " of shard 0 of products: Failed to build synonyms"));
    EXPECT_LE(h->now() - *since, Millis(11'000));
    EXPECT_THAT(retries, ElementsAre(true));
    cured_by_retry = true;
    h->Ask(Request::kResume);
    h->Run();
    EXPECT_EQ(h->rollout().phase, Phase::kSucceeded) << h->rollout().reason;
    EXPECT_THAT(retries, ElementsAre(true, true));
    EXPECT_EQ(h->Count("StopService os-2"), 1);
  }

  // What the first node's wait says after a minute.
  std::string WaitAfterAMinute() {
    h->Run([this] { return since && h->now() - *since >= Millis(55'000); });
    const std::optional<Wait>& wait = h->rollout().members.front().wait;
    return wait ? wait->reason : "";
  }

  std::unique_ptr<Harness> h;
  ShardView copy;
  size_t holder = 2;  // of the primary, if `copy` is a replica
  std::function<void(ClusterObservation&)> change = [](ClusterObservation&) {};
  std::optional<Time> since;
  Millis waited{};
  bool cured_by_retry = false, is_cured = false;
  std::vector<bool> retries;  // only_unassigned of each
};

TEST_F(UnassignedCopyTest, AFailedPrimaryEndsAFullClusterRestartAtOnce) {
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  request.accept_downtime = true;
  const auto plan =
      MakePlan(PlanId("p"), request, testing::HealthySpec(), testing::HealthyWorld(), {});
  ASSERT_TRUE(plan.ok()) << plan.status();
  Start(*plan, true);
  Fail();
  ExpectPauseAtOnceAndRetryOnResume("the primary");
}

TEST_F(UnassignedCopyTest, AFailedReplicaEndsARollingUpgradeAtOnceAlsoInABusyCluster) {
  Start(testing::HealthyPlan(), false);
  Fail();
  change = [](ClusterObservation& cluster) {
    cluster.health.pending_tasks = 3;
    cluster.health.initializing = 1;
  };
  ExpectPauseAtOnceAndRetryOnResume("a replica");
}

TEST_F(UnassignedCopyTest, AFailedReplicaEndsTheWaitForASafeStop) {
  Start(testing::HealthyPlan(), false, MemberStep::kPending);
  holder = 0;
  Fail();
  ExpectPauseAtOnceAndRetryOnResume("a replica");
}

TEST_F(UnassignedCopyTest, AFailureThatARetryCuresCausesNoPause) {
  Start(testing::HealthyPlan(), false);
  Fail();
  cured_by_retry = true;
  h->Run();
  EXPECT_EQ(h->rollout().phase, Phase::kSucceeded) << h->rollout().reason;
}

TEST_F(UnassignedCopyTest, APrimaryWithoutDataIsNotAwaited) {
  Start(testing::HealthyPlan(), true);
  copy.allocation_status = "no_valid_shard_copy";
  copy.explanation = "all copies are corrupt";
  h->Run();
  EXPECT_THAT(h->rollout().reason, HasSubstr("shard 0 of products: all copies are corrupt"));
  EXPECT_LE(h->now() - *since, Millis(30'000));
}

TEST_F(UnassignedCopyTest, TheDelayEndsOnceAllNodesAreBack) {
  Start(testing::HealthyPlan(), false);
  Delay();
  cured_by_retry = true;
  h->Run();
  EXPECT_EQ(h->rollout().phase, Phase::kSucceeded) << h->rollout().reason;
  EXPECT_THAT(retries, ElementsAre(true));
  EXPECT_LE(waited, Millis(2'000));
}

TEST_F(UnassignedCopyTest, TheDelayEndsBeforeAStopToo) {
  Start(testing::HealthyPlan(), false, MemberStep::kPending);
  holder = 0;
  Delay();
  cured_by_retry = true;
  h->Run();
  EXPECT_EQ(h->rollout().phase, Phase::kSucceeded) << h->rollout().reason;
  EXPECT_THAT(retries, ElementsAre(true));
}

TEST_F(UnassignedCopyTest, TheDelayStaysWhileANodeIsAwayAndIsExplained) {
  Start(testing::HealthyPlan(), false);
  Delay();
  change = [](ClusterObservation& cluster) {
    cluster.health.delayed_unassigned = 1;
    std::erase_if(cluster.nodes, [](const NodeView& node) { return node.name == "os-3"; });
  };
  EXPECT_THAT(WaitAfterAMinute(), HasSubstr("products: still waiting for the departed node"));
  EXPECT_THAT(retries, IsEmpty());
}

TEST_F(UnassignedCopyTest, ADelayThatCannotBeEndedStillPauses) {
  Start(testing::HealthyPlan(), false);
  Delay();
  h->Run();
  EXPECT_EQ(h->rollout().phase, Phase::kPaused);
  EXPECT_THAT(h->rollout().reason, HasSubstr("still waiting for the departed node"));
}

TEST_F(UnassignedCopyTest, IsExplainedWithinAMinuteWhileAnotherRecoveryHangs) {
  Start(testing::HealthyPlan(), false);
  change = [](ClusterObservation& cluster) { cluster.health.initializing = 1; };
  EXPECT_THAT(WaitAfterAMinute(), HasSubstr("the cluster says: it is throttled"));
}

TEST_F(UnassignedCopyTest, ASpareReplicaIsNotBlamedForAnotherShardsRecovery) {
  Plan plan = testing::HealthyPlan();
  plan.homeless = {{"products", 0, 1}};
  Start(plan, false);
  change = [](ClusterObservation& cluster) {
    cluster.health.initializing = 1;
    cluster.shards.push_back(testing::CopyOf("orders", false));
    cluster.shards.back().state = ShardState::kInitializing;
  };
  const std::string wait = WaitAfterAMinute();
  EXPECT_THAT(wait, HasSubstr("shard 0 of orders is still recovering"));
  EXPECT_THAT(wait, ::testing::Not(HasSubstr("the cluster says")));
}

}  // namespace
}  // namespace drover::rollout
