// The rollback of an adopted upgrade compares with the snapshot, not with the adoption.
#include <gmock/gmock.h>

#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/rollback/upgrade_history.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout::testing {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

class SnapshotInventoryTest : public ::testing::Test {
 protected:
  SnapshotInventoryTest() {
    first_.world.contents.documents = {{"logs", 1000}};
    first_.Ask(Request::kStart);
    first_.Run();
    restored_ = first_.world;
    CreateIndex("day3");
    first_.settings["cluster.max_shards_per_node"] = "500";
    first_.world.contents.documents["logs"] = 1700;
    adoption_ = first_.rollout();
    adoption_.id = RolloutId("adoption");
    auto plan = std::make_shared<Plan>(*adoption_.plan);
    plan->adopted.emplace().rollout = first_.rollout().id.str();
    adoption_.plan = plan;
    adoption_.inventory = std::make_shared<Inventory>(TakeInventory(plan->spec, first_.Now()));
    CreateIndex("day4");
  }

  void CreateIndex(const std::string& name) {
    first_.world.cluster.indices.emplace_back().name = name;
    first_.world.contents.documents[name] = 10;
  }

  Plan PlanRollback(const std::vector<Rollout>& newest) {
    World world = Told(first_.Now());
    SnapshotView& snapshot = world.way_back.emplace();
    snapshot.state = "SUCCESS";
    snapshot.indices = {"logs"};
    const Rollout upgrade = UpgradeHistory(newest).WithSnapshotInventory(adoption_);
    PlanRequest request = UndoRequest(upgrade, 3, world).value();
    request.discard_writes = true;
    return MakeUndoPlan(PlanId("b0b0b0b0"), request, upgrade, HealthySpec(), world, {}).value();
  }

  void ExpectCleanOutcome(const Plan& plan) {
    Harness h = Back(first_, plan);
    h.Ask(Request::kStart);
    h.Run([&h] { return !h.restored.empty(); });
    h.world.cluster.indices = restored_.cluster.indices;
    h.world.contents = restored_.contents;
    h.settings.erase("cluster.max_shards_per_node");
    h.Run();
    ASSERT_EQ(h.rollout().phase, Phase::kRolledBack) << h.rollout().reason;
    EXPECT_THAT(h.rollout().outcome,
                AllOf(Contains("documents that were not restored: about 720"),
                      Contains("not kept: index day3 and index day4"),
                      Not(Contains(HasSubstr("missing"))), Not(Contains(HasSubstr("clients")))));
  }

  Harness first_;
  World restored_;
  Rollout adoption_;
};

TEST_F(SnapshotInventoryTest, ThePlanNamesAllThatTheSnapshotLacks) {
  const Plan plan = PlanRollback({adoption_, first_.rollout()});
  EXPECT_THAT(plan.undo.value_or(Undo()).loss,
              AllOf(HasSubstr("index day3, index day4 and setting cluster.max_shards_per_node"),
                    HasSubstr("about 720 documents")));
  ExpectCleanOutcome(plan);
}

TEST_F(SnapshotInventoryTest, AnotherControllerNamesTheIndexesAndSaysWhatItCannotKnow) {
  const Plan plan = PlanRollback({adoption_});
  EXPECT_THAT(plan.undo.value_or(Undo()).loss,
              AllOf(HasSubstr("index day3 and index day4"), HasSubstr("could not be counted"),
                    HasSubstr("could not be listed")));
  ExpectCleanOutcome(plan);
}

}  // namespace
}  // namespace drover::rollout::testing
