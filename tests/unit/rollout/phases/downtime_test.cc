// What the cluster and its clients lose while all cluster managers are down.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/phases/closing.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

SettingTexts OwnersTransient() { return {{"cluster.max_shards_per_node", "2000"}}; }

Harness StopWithTransient() {
  Harness h = testing::FullStop();
  h.transient = OwnersTransient();
  return h;
}

// The nodes crash on the new version, and stay down.
Harness FailWithTransient() {
  Harness h = StopWithTransient();
  for (auto& [name, node] : h.members) node.boot = Harness::Member::Boot::kCrashes;
  h.Run([&h] { return h.rollout().phase == Phase::kPaused; });
  EXPECT_THAT(h.transient, IsEmpty());
  return h;
}

TEST(TransientSettingsTest, AreSetAgainAfterAFullClusterRestart) {
  Harness h = StopWithTransient();
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.transient, OwnersTransient());
  EXPECT_THAT(h.rollout().outcome, Contains("settings: as before"));
}

TEST(TransientSettingsTest, OneThatLooksLikeAWriteHoldIsTheOwners) {
  Harness h = testing::FullStop();
  const SettingTexts owners = h.transient = {{"action.auto_create_index", "false"}};
  h.Run();
  EXPECT_EQ(h.transient, owners);
}

TEST(TransientSettingsTest, AreSetAgainAfterAnAbort) {
  Harness h = StopWithTransient();
  h.Run([&h] { return h.most_down == h.members.size(); });
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted) << h.rollout().reason;
  EXPECT_EQ(h.transient, OwnersTransient());
}

TEST(TransientSettingsTest, AreSetAgainByTheRollbackOfAFailedUpgrade) {
  const Harness failed = FailWithTransient();
  const StatusOr<Plan> plan = testing::DiscardOf(failed);
  ASSERT_TRUE(plan.ok()) << plan.status();
  Harness back = testing::Back(failed, *plan);
  for (auto& [name, node] : back.members) node.boot = Harness::Member::Boot::kJoins;
  back.Ask(Request::kStart);
  back.Run();
  EXPECT_EQ(back.rollout().phase, Phase::kRolledBack) << back.rollout().reason;
  EXPECT_EQ(back.transient, OwnersTransient());
}

TEST(TransientSettingsTest, AreAmongTheRequestsOfAClose) {
  EXPECT_THAT(CleanupLeft(FailWithTransient().rollout()),
              Contains(HasSubstr(R"({"transient": {"cluster.max_shards_per_node": "2000"}})")));
}

TEST(TransientSettingsTest, ARollingUpgradeLeavesThemToTheOwner) {
  Harness h;
  h.transient = OwnersTransient();
  h.Ask(Request::kStart);
  h.Run([&h] { return h.most_down > 0; });
  h.transient.clear();
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.transient, IsEmpty());
  EXPECT_FALSE(h.rollout().summary.downtime.has_value());
}

TEST(TransientSettingsTest, ASecretIsNotStored) {
  Harness h = StopWithTransient();
  h.Run([&h] { return h.rollout().phase == Phase::kRolling; });  // P6 has passed
  h.transient["plugins.x.password"] = "hunter2";
  h.Run();
  EXPECT_EQ(h.transient, OwnersTransient());
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(DowntimeTest, LastsFromTheFirstStopUntilTheNodesServe) {
  Harness h = testing::FullStop();
  h.Run([&h] { return h.most_down > 0; });
  const Time stopped = h.now();
  h.Advance(Millis(9'000));
  h.Run();
  const Downtime down = h.rollout().summary.downtime.value_or(Downtime());
  ASSERT_TRUE(down.from && down.until);
  EXPECT_LE(down.from, stopped);
  EXPECT_GE(down.until, stopped + Millis(9'000));
}

TEST(DowntimeTest, NamesOnlyTheIndexesThatClientsWriteTo) {
  Harness h = testing::FullStop();
  const auto mark = [&h](const std::string& index, uint64_t operations) {
    h.world.contents.marks.indexes[index].shards = {{operations, 1, "history"}};
  };
  h.world.contents.marks.is_read = true;
  for (const char* index : {"logs", "archive", "top_queries-1"}) mark(index, 5);
  h.Run([&h] { return h.most_down > 0; });
  for (const char* index : {".ds-app-000001", ".ds-app-000002", "logs", "new", "top_queries-1"})
    mark(index, 6);
  h.Run();
  EXPECT_THAT(h.rollout().summary.written_indexes, ElementsAre("app", "logs", "new"));
}

// A rolling upgrade, during which `change` happens.
std::vector<StackProblem> ProblemsAfter(const std::function<void(World&)>& change) {
  Harness h;
  const std::string index = h.world.cluster.indices.front().name;
  h.world.contents.write_indexes.objects = {{"alias pages", index}, {"alias all", ""}};
  h.Ask(Request::kStart);
  h.Run([&h] { return h.most_down > 0; });
  change(h.world);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  return h.rollout().stack.problems;
}

TEST(RefusedWritesTest, AnAliasThatHasLostItsWriteIndexIsAProblem) {
  const auto names = [](const char* cause) {
    return ElementsAre(::testing::Field(
        &StackProblem::text, AllOf(HasSubstr("alias pages took writes"), HasSubstr(cause))));
  };
  EXPECT_THAT(ProblemsAfter([](World& w) { w.contents.write_indexes.objects["alias pages"] = ""; }),
              names("no write index"));
  EXPECT_THAT(ProblemsAfter([](World& w) {
                w.cluster.indices.front().settings["index.blocks.write"] = "true";
              }),
              names("has index.blocks.write"));
}

TEST(RefusedWritesTest, AnAliasThatWasRolledOverOrRemovedIsNone) {
  EXPECT_THAT(
      ProblemsAfter([](World& w) { w.contents.write_indexes.objects["alias pages"] = "p-2"; }),
      IsEmpty());
  EXPECT_THAT(ProblemsAfter([](World& w) { w.contents.write_indexes.objects.clear(); }), IsEmpty());
}

}  // namespace
}  // namespace drover::rollout
