// What a snapshot costs, when it is taken again, and how often a waiting rollout asks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "controller/rollout/control.h"
#include "controller/rollout/polling.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/harness.h"

namespace drover::rollout::testing {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::StartsWith;

constexpr uint64_t kMebibyte = uint64_t{1024} * 1024;
constexpr Millis kOneMinute{60'000};

// One index of 8,000 MiB, with primaries on two nodes.
World SizedWorld(const std::optional<SnapshotBase>& base) {
  World world = HealthyWorld();
  world.cluster.indices.front().primary_bytes = 8'000 * kMebibyte;
  world.snapshot_base = base;
  return world;
}

Plan SizedPlan(const World& world, bool automatic, const History& history = {}) {
  ClusterSpec spec = HealthySpec();
  spec.snapshot.auto_folder = automatic;
  return MakePlan(PlanId("7f3c9a1e"), UpgradeRequest(), spec, world, history).value();
}

SnapshotBase Nightly(uint64_t mebibytes) {
  return {"backups", "nightly", kStart, {{"logs", mebibytes * kMebibyte}}};
}

TEST(SnapshotCostTest, AFileWithoutTheKeyShowsTheFullCopy) {
  const Plan plan = SizedPlan(SizedWorld(SnapshotBase()), false);
  EXPECT_EQ(plan.snapshot_cost.copy_bytes, 8'000 * kMebibyte);
  EXPECT_EQ(plan.snapshot_cost.expected, Millis(105'000));
  EXPECT_THAT(plan.snapshot_cost.basis, HasSubstr("upgrade_folder: auto"));
  EXPECT_EQ(plan.preparation, Millis(105'000));
}

TEST(SnapshotCostTest, CountsWhatChangedSinceTheNewestSnapshot) {
  EXPECT_EQ(SizedPlan(SizedWorld(Nightly(7'200)), true).snapshot_cost.copy_bytes, 800 * kMebibyte);
  EXPECT_EQ(SizedPlan(SizedWorld(Nightly(8'000)), true).snapshot_cost.copy_bytes, 0U);
  World recreated = SizedWorld(Nightly(8'000));
  recreated.cluster.indices.front().created_at = kStart + kOneMinute;
  EXPECT_EQ(SizedPlan(recreated, true).snapshot_cost.copy_bytes, 8'000 * kMebibyte);
}

TEST(SnapshotCostTest, TheSlowerOfTheLimitAndTheMeasuredRateCounts) {
  World world = SizedWorld(Nightly(7'200));
  world.repository.settings["max_snapshot_bytes_per_sec"] = "4mb";
  EXPECT_EQ(SizedPlan(world, true).snapshot_cost.expected, Millis(105'000));
  const History slow{.snapshot_bytes_per_second = kMebibyte};
  EXPECT_EQ(SizedPlan(world, true, slow).snapshot_cost.expected, Millis(805'000));
}

TEST(SnapshotCostTest, UnknownStaysUnknown) {
  const Plan unread = SizedPlan(SizedWorld(SnapshotBase{.error = "no answer"}), true);
  EXPECT_EQ(unread.snapshot_cost.total_bytes, 8'000 * kMebibyte);
  EXPECT_EQ(unread.snapshot_cost.copy_bytes, std::nullopt);
  EXPECT_EQ(unread.snapshot_cost.expected, std::nullopt);
  EXPECT_THAT(unread.expected_from, HasSubstr("the snapshot's time is unknown"));
  World unsized = SizedWorld(Nightly(1));
  unsized.cluster.indices.front().primary_bytes.reset();
  EXPECT_EQ(SizedPlan(unsized, true).snapshot_cost.total_bytes, std::nullopt);
  EXPECT_EQ(SizedPlan(unsized, true).snapshot_cost.copy_bytes, std::nullopt);
}

template <typename Action>
void Collect(Harness& h, std::vector<Action>* into) {
  h.override = [into](const Outstanding& o) -> std::optional<EventBody> {
    if (const auto* action = std::get_if<Action>(&o.action)) into->push_back(*action);
    return std::nullopt;
  };
}

TEST(SnapshotRetryTest, UsesTheEarlierRepositoryAndNeverUnregistersIt) {
  SnapshotBase kept = Nightly(8'000);
  kept.repository = "backups-drover-1";
  Harness h(SizedPlan(SizedWorld(kept), false));
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().snapshot.started_at.has_value(); });
  std::vector<DeleteSnapshot> deleted;
  Collect(h, &deleted);
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(deleted, (std::vector<DeleteSnapshot>{{"backups-drover-1", "drover-7f3c9a1e", false}}));
}

Harness WithStatusErrors(Millis lasting) {
  Harness h;
  h.Ask(Request::kStart);
  SnapshotView begun;
  begun.state = "IN_PROGRESS";
  h.override = [&h, begun, lasting](const Outstanding& o) -> std::optional<EventBody> {
    if (!std::holds_alternative<TakeSnapshot>(o.action) || h.now() > kStart + lasting) return {};
    return SnapshotSeen{o.id, begun, "answered 503"};
  };
  h.Run();
  return h;
}

TEST(SnapshotPollTest, FailuresAreToleratedUntilTheSnapshotCountsAsStalled) {
  EXPECT_EQ(WithStatusErrors(29 * kOneMinute).rollout().phase, Phase::kSucceeded);
  const Harness h = WithStatusErrors(31 * kOneMinute);
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("answered 503"));
}

Harness ApprovedAfter(Millis wait) {
  Plan plan = HealthyPlan();
  plan.spec.rules.pause_after = {"start"};
  Harness h(plan);
  h.Ask(Request::kStart);
  h.Run();
  h.Advance(wait);
  h.Ask(Request::kApprove);
  return h;
}

TEST(SnapshotRefreshTest, AQuickApprovalNeedsNone) {
  Harness h = ApprovedAfter(kOneMinute);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
  EXPECT_EQ(h.rollout().SnapshotName(), "drover-7f3c9a1e");
}

TEST(SnapshotRefreshTest, ALateApprovalTakesOneAndARollbackRestoresIt) {
  Harness h = ApprovedAfter(60 * kOneMinute);
  std::vector<TakeSnapshot> taken;
  Collect(h, &taken);
  h.Run([&h] { return HasStopped(h.rollout()); });
  ASSERT_THAT(taken, SizeIs(1));
  EXPECT_TRUE(h.rollout().snapshot_done);
  EXPECT_EQ(taken[0].repository, "backups-drover-7f3c9a1e");
  EXPECT_THAT(taken[0].name, StartsWith("drover-7f3c9a1e-2023"));
  h.Advance(60 * kOneMinute);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(taken, SizeIs(1));
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr(taken[0].name)));
  const auto request = UndoRequest(h.rollout(), 3, h.Now());
  ASSERT_TRUE(request.ok()) << request.status();
  const auto undo = MakeUndoPlan(PlanId("1"), *request, h.rollout(), HealthySpec(), h.Now(), {});
  ASSERT_TRUE(undo.ok()) << undo.status();
  EXPECT_EQ(undo->snapshot, taken[0].name);
  EXPECT_EQ(undo->repository.settings.at("location"), "/snap/drover-7f3c9a1e");
}

TEST(SnapshotRefreshTest, AnAbortDeletesOnlyTheUnfinishedOne) {
  Harness h = ApprovedAfter(60 * kOneMinute);
  h.Run([&h] { return !h.rollout().snapshot_done && h.rollout().snapshot.started_at; });
  const std::string name = h.rollout().SnapshotName();
  std::vector<DeleteSnapshot> deleted;
  Collect(h, &deleted);
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(deleted, (std::vector<DeleteSnapshot>{{"backups-drover-7f3c9a1e", name, false}}));
  EXPECT_THAT(h.rollout().outcome,
              Contains(StartsWith("snapshot: drover-7f3c9a1e was not deleted")));
}

TEST(SnapshotRefreshTest, NoneIsTakenOnceANodeRunsTheNewVersion) {
  Harness h = ApprovedAfter(60 * kOneMinute);
  h.members.at("os-1").running_version = kNew;
  h.Run([&h] { return HasStopped(h.rollout()); });
  EXPECT_TRUE(HasStopped(h.rollout()));
  EXPECT_THAT(h.KindsSaid(), Not(Contains("snapshot.outdated")));
}

TEST(WaitForWindowTest, PoliciesRunAndAPauseIsImmediateWhileItWaits) {
  Plan plan = HealthyPlan();
  plan.spec.windows = {{{5}, 1320, 240, "UTC"}};
  plan.request.wait_for_window = true;
  Harness h(plan);
  *h.world.cluster.snapshot_policies = {{"nightly", true}};
  h.world.open.times = {{kStart + 600 * kOneMinute, kStart + 900 * kOneMinute, "then", "later"}};
  h.Ask(Request::kStart);
  h.Run([&h] { return WaitsFor(h.rollout().wait, WaitKind::kWindow); });
  EXPECT_TRUE(h.snapshot);
  EXPECT_THAT(h.policies_stopped, IsEmpty());
  EXPECT_EQ(h.most_down, 0U);
  const Time asked = h.now();
  h.Ask(Request::kPause);
  h.Run([&h] { return h.rollout().phase == Phase::kPaused; });
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_LT(h.now(), asked + Millis(1'000));
  h.Give(Asked{Request::kResume, "ada", "urgent", "", true});
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_LT(h.now(), kStart + 600 * kOneMinute);
}

Plan LargePlan() {
  Plan plan = HealthyPlan();
  plan.observed_shards = 30'000;
  return plan;
}

TEST(PollingTest, ALargeStateIsFetchedRarelyDuringRecoveryAndGreenIsSeenAtOnce) {
  Harness h(LargePlan());
  h.Ask(Request::kStart);
  h.Run([&h] { return h.state("os-2").step == MemberStep::kRecovered; });
  const Time green = h.now() + 5 * kOneMinute;
  h.world.cluster.health.status = "yellow";
  h.world.cluster.health.initializing = 8;
  int states = 0;
  h.override = [&](const Outstanding& o) -> std::optional<EventBody> {
    states += std::holds_alternative<ObserveWorld>(o.action) ? 1 : 0;
    const auto* await = std::get_if<AwaitHealth>(&o.action);
    if (await == nullptr) return {};
    if (h.now() >= green) return HealthSeen{o.id, HealthyWorld().cluster.health, ""};
    h.Advance(await->timeout);
    HealthView health = h.world.cluster.health;
    health.timed_out = true;
    return HealthSeen{o.id, health, ""};
  };
  h.Run([&h] { return h.state("os-2").step == MemberStep::kDone; });
  EXPECT_GE(states, 5);
  EXPECT_LE(states, 8);
  EXPECT_LT(h.now(), green + Millis(6'000));
}

TEST(PollingTest, IntervalsStartShortAndAreBounded) {
  EXPECT_EQ(StateInterval(HealthyPlan()), Millis(1'000));
  Plan impatient = LargePlan();
  impatient.spec.rules.recover_stall = kOneMinute;
  EXPECT_EQ(StateInterval(impatient), kOneMinute / 4);
  EXPECT_EQ(SnapshotInterval(Millis(0)), Millis(50));
  EXPECT_EQ(SnapshotInterval(600 * kOneMinute), Millis(10'000));
}

}  // namespace
}  // namespace drover::rollout::testing
