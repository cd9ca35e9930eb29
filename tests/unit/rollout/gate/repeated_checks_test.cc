// Clients and owners change the cluster after the preflight checks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/checks/allocation_filters.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/windows.h"
#include "tests/unit/rollout/harness.h"

namespace drover::rollout::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// The order is os-2, os-3, os-1.
IndexView& AddIndex(World& world, const std::string& name, const std::vector<std::string>& nodes) {
  IndexView& index = world.cluster.indices.emplace_back();
  index.name = name;
  index.shards = 1;
  index.replicas = static_cast<int>(nodes.size()) - 1;
  index.created_version = kOld;
  for (const std::string& node : nodes)
    world.cluster.shards.push_back(CopyOf(name, node == nodes.front(), node));
  return index;
}

Harness AfterTheChecks(const World& world = HealthyWorld(), const std::string& waived = "",
                       PlanRequest request = UpgradeRequest()) {
  if (!waived.empty()) request.waivers = {{waived, "accepted", "admin"}};
  Harness h(MakePlan(PlanId("7f3c9a1e"), request, HealthySpec(), world, {}).value(), world);
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kRolling; });
  EXPECT_EQ(h.rollout().phase, Phase::kRolling) << h.rollout().reason;
  return h;
}

std::string WaitAfterAMinute(Harness& h) {
  const Time until = h.now() + Millis(60'000);
  h.Run([&] { return h.now() > until; });
  EXPECT_EQ(h.rollout().phase, Phase::kRolling) << h.rollout().reason;
  return h.rollout().wait.value_or(Wait()).reason;
}

void ExpectSuccess(Harness& h) {
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(RepeatedChecksTest, ANewIndexWithoutReplicasHoldsUpItsNodeUntilItHasOne) {
  Harness h = AfterTheChecks();
  AddIndex(h.world, "import", {"id-3"});
  EXPECT_THAT(WaitAfterAMinute(h),
              AllOf(HasSubstr("index import has no replica"), HasSubstr("PUT import/_settings")));
  EXPECT_EQ(h.Count("StopService os-2"), 1);
  EXPECT_EQ(h.Count("StopService os-3"), 0);
  h.world.cluster.indices.back().replicas = 1;
  h.world.cluster.shards.push_back(CopyOf("import", false, "id-2"));
  ExpectSuccess(h);
}

TEST(RepeatedChecksTest, ItPausesAfterTheLimitAlthoughOtherShardsRecover) {
  Harness h = AfterTheChecks();
  AddIndex(h.world, "import", {"id-2"});
  h.after_step = [&h](const Rollout&) { ++h.world.cluster.recovery.bytes_done; };
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("index import has no replica"));
  EXPECT_EQ(h.most_down, 0U);
}

// Before the first node, the backups are renewed several times meanwhile.
TEST(RepeatedChecksTest, ItPausesAfterTheLimitIfOnlyTheSecondPassBlocks) {
  for (const std::string node : {"os-2", "os-3"}) {
    Harness h = AfterTheChecks();
    h.after_step = [&](const Rollout&) {
      h.world.cluster.snapshot_running = h.state(node).step == MemberStep::kFlush;
    };
    const Time until = h.now() + 2 * HealthySpec().rules.recover_stall;
    h.Run([&] { return h.now() > until; });
    EXPECT_EQ(h.rollout().phase, Phase::kPaused) << node;
    EXPECT_THAT(h.rollout().reason, HasSubstr("a snapshot is running"));
  }
}

TEST(RepeatedChecksTest, TheRolloutsOwnExclusionOfANodeBlocksNoFilteredIndex) {
  Harness h = AfterTheChecks();
  AddIndex(h.world, "pinned", {"id-2", "id-3"}).settings = {
      {"index.routing.allocation.exclude._name", "os-1"}};
  bool was_excluded = false;
  h.after_step = [&](const Rollout&) {
    was_excluded = was_excluded || h.settings.contains(kExcludedNodes);
  };
  ExpectSuccess(h);
  EXPECT_TRUE(was_excluded);
}

TEST(RepeatedChecksTest, AWaiverCoversTheIndexesOfItsPlanAndTheirRollovers) {
  World world = HealthyWorld();
  AddIndex(world, "audit-000001", {"id-2"});
  Harness h = AfterTheChecks(world, "P16");
  AddIndex(h.world, "audit-000002", {"id-2"});
  AddIndex(h.world, "import", {"id-3"});
  EXPECT_THAT(WaitAfterAMinute(h), AllOf(HasSubstr("index import"), Not(HasSubstr("audit"))));
  EXPECT_EQ(h.Count("StopService os-2"), 1);
}

TEST(RepeatedChecksTest, AWaiverThatWasNotNeededCoversNothing) {
  Harness h = AfterTheChecks(HealthyWorld(), "P16");
  AddIndex(h.world, "import", {"id-2"});
  EXPECT_THAT(WaitAfterAMinute(h), HasSubstr("index import"));
}

TEST(RepeatedChecksTest, AWaiverOfAnEarlierReleaseCoversEveryIndex) {
  World world = HealthyWorld();
  AddIndex(world, "audit", {"id-2"});
  Plan plan = *AfterTheChecks(world, "P16").rollout().plan;
  for (CheckResult& check : plan.checks) check.subjects.clear();
  Harness h(plan, world);
  h.Ask(Request::kStart);
  ExpectSuccess(h);
}

TEST(RepeatedChecksTest, AWaiverDoesNotCoverALongTaskThatBeganLater) {
  World world = HealthyWorld();
  world.cluster.tasks = {{"n:7", "reindex", 150, 6000, Millis(9'000)}};
  Harness h = AfterTheChecks(world, "P42");
  h.world.cluster.tasks.push_back({"n:8", "reindex", 150, 6000, Millis(9'000)});
  EXPECT_THAT(WaitAfterAMinute(h), AllOf(HasSubstr("task n:8"), Not(HasSubstr("task n:7"))));
  h.world.cluster.tasks.back().running = Millis(100);
  ExpectSuccess(h);
}

TEST(RepeatedChecksTest, TheGateWaitsForEachOtherChange) {
  const std::map<std::string, std::function<void(Harness&)>> changes = {
      {"P7: ",
       [](Harness& h) {
         AddIndex(h.world, "pinned", {"id-2", "id-3"}).settings = {
             {"index.routing.allocation.enable", "none"}};
       }},
      {"P17: a snapshot is running", [](Harness& h) { h.world.cluster.snapshot_running = true; }},
      {"P18: ",
       [](Harness& h) {
         AddIndex(h.world, "strict", {"id-2", "id-3"}).wait_for_active_shards = "all";
       }},
      {"P19: ", [](Harness& h) { Node(h.world, "os-2").disk_used_percent = 88; }},
      {"has a transient value", [](Harness& h) {
         // R1 would pause for it.
         h.Run([&h] { return FindCheck(h.rollout().checks, "R1")->verdict == Verdict::kPass; });
         h.world.cluster.transient_settings = {{"cluster.routing.allocation.enable", "none"}};
       }}};
  for (const auto& [reason, change] : changes) {
    Harness h = AfterTheChecks();
    const World before = h.world;
    change(h);
    EXPECT_THAT(WaitAfterAMinute(h), HasSubstr(reason));
    EXPECT_EQ(h.most_down, 0U) << reason;
    h.world = before;
    ExpectSuccess(h);
  }
}

TEST(RepeatedChecksTest, AnIndexThatTheNextMajorVersionCannotReadIsAwaited) {
  Harness h(MajorPlan(true), OldMajorWorld());
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kRolling; });
  AddIndex(h.world, "restored", {"id-1", "id-3"}).created_version = "1.3.20";
  EXPECT_THAT(WaitAfterAMinute(h), HasSubstr("P9: "));
  EXPECT_EQ(h.most_down, 0U);
}

TEST(RepeatedChecksTest, AProblemOfANodeThatIsDoneHoldsUpNoOther) {
  Harness h = AfterTheChecks();
  h.Run([&h] { return h.state("os-2").step == MemberStep::kDone; });
  AddIndex(h.world, "import", {"id-2"});
  Node(h.world, "os-2").disk_used_percent = 88;
  ExpectSuccess(h);
}

TEST(RepeatedChecksTest, AFullClusterRestartWaitsForASnapshotButNotForReplicas) {
  PlanRequest request = UpgradeRequest();
  request.strategy = Strategy::kFull;
  Harness h = AfterTheChecks(HealthyWorld(), "", request);
  AddIndex(h.world, "import", {"id-2"});
  h.world.cluster.snapshot_running = true;
  EXPECT_THAT(WaitAfterAMinute(h), HasSubstr("a snapshot is running"));
  h.world.cluster.snapshot_running = false;
  ExpectSuccess(h);
}

TEST(RepeatedChecksTest, ComposeInTheForegroundIsFoundAfterAPause) {
  Harness h = AfterTheChecks();
  h.Ask(Request::kPause);
  h.Run();
  Project(h.world, "h2").services.front().comparison.emplace().foreground_pids = {4711};
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("runs in the foreground"));
  EXPECT_EQ(h.most_down, 0U);
}

constexpr char kExcluded[] = "cluster.routing.allocation.exclude._id";

std::map<std::string, std::string> SettingsAtTheFirstStop(Harness& h) {
  h.Run([&h] { return h.most_down > 0; });
  return h.settings;
}

TEST(NewShardsTest, WhereClientsCreateIndexesTheNodeThatStopsGetsNone) {
  Harness h = AfterTheChecks();
  AddIndex(h.world, ".ds-metrics-000002", {"id-1", "id-3"});
  std::map<std::string, std::string> settings = SettingsAtTheFirstStop(h);
  EXPECT_EQ(settings[kExcluded], "drover-rollout,id-2");
  EXPECT_EQ(settings["cluster.routing.allocation.enable"], "new_primaries");
  h.Run([&h] { return h.state("os-2").step == MemberStep::kRecovered; });
  EXPECT_FALSE(h.settings.contains(kExcluded));
  ExpectSuccess(h);
  EXPECT_TRUE(h.settings.empty());
}

TEST(NewShardsTest, NoNodeIsExcludedWithoutNeedOrAtARisk) {
  const std::vector<std::function<void(Harness&)>> changes = {
      [](Harness& h) { h.world.cluster.indices.back().name = ".plugins-ml-config"; },
      [](Harness& h) { h.settings["cluster.routing.allocation.exclude._name"] = "os-9"; },
      [](Harness& h) {
        IndexView& index = h.world.cluster.indices.back();
        index.auto_expand_replicas = "0-all";
        index.settings = {{"index.routing.allocation.exclude._name", "os-3"}};
      }};
  for (const auto& change : changes) {
    Harness h = AfterTheChecks();
    AddIndex(h.world, "orders", {"id-1", "id-3"});
    change(h);
    EXPECT_FALSE(SettingsAtTheFirstStop(h).contains(kExcluded));
    EXPECT_EQ(h.settings["cluster.routing.allocation.enable"], "primaries");
  }
}

TEST(NewShardsTest, AnExclusionThatTheRolloutDoesNotRememberIsRemoved) {
  for (const Phase phase : {Phase::kRolling, Phase::kFinishing}) {
    Harness h = AfterTheChecks();
    h.Run([&] { return h.rollout().phase == phase; });
    h.settings[kExcluded] = "drover-rollout,id-3";
    ExpectSuccess(h);
    EXPECT_TRUE(h.settings.empty());
  }
}

}  // namespace
}  // namespace drover::rollout::testing
