// What the pause of a rolling upgrade offers, by what the engine has observed.
#include <gmock/gmock.h>

#include "controller/api/advice/actions.h"
#include "controller/api/convert/rollout_view.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout::testing {
namespace {

namespace pb = drover::control::v1;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class OffersTest : public ::testing::Test {
 protected:
  const PlannedMember& Planned(size_t i) const { return h_.rollout().plan->members[i]; }

  void FailAt(size_t i) {
    h_.members[Planned(i).name].boot = Harness::Member::Boot::kCrashes;
    h_.Ask(Request::kStart);
    h_.Run([&] { return h_.rollout().members[i].step == MemberStep::kUp; });
    MovePrimariesOff(&h_.world, Planned(i).node_id);
    h_.Run();
    ASSERT_EQ(h_.rollout().phase, Phase::kPaused);
  }

  void LoseHostOf(size_t i) {
    h_.Ask(Request::kStart);
    h_.Run([&] { return h_.rollout().members[i].step == MemberStep::kUp; });
    h_.actions.clear();
    h_.Give(AgentLost{Planned(i).host, "no answer"});
    for (HostView& host : h_.world.hosts) host.connected = host.name != Planned(i).host;
    h_.Run([&] { return h_.rollout().phase == Phase::kPaused; });
    ASSERT_EQ(h_.rollout().phase, Phase::kPaused);
  }

  // The kind and cost of the commands that change something.
  static std::vector<std::string> Offers(const Rollout& rollout) {
    std::vector<std::string> offers;
    for (const pb::Action& action : api::ActionsOf(rollout)) {
      if (action.kind() == pb::ACTION_KIND_OTHER) continue;
      offers.push_back(pb::ActionKind_Name(action.kind()) + ": " + action.cost());
    }
    return offers;
  }

  Harness h_;
};

TEST_F(OffersTest, TheFirstNodeIsBestRebuilt) {
  FailAt(0);
  EXPECT_THAT(Offers(h_.rollout()),
              ElementsAre(HasSubstr("from replicas, and loses nothing"), HasSubstr("RESUME"),
                          HasSubstr("ABORT: repeats the failed start of " + Planned(0).name)));
  EXPECT_EQ(UndoOf(h_).value().request.tier, 1);
}

TEST_F(OffersTest, TheSecondNodeCannotBeSkippedAndItsRollbackStopsTheCluster) {
  FailAt(1);
  EXPECT_THAT(Offers(h_.rollout()), ElementsAre(HasSubstr("RESUME"), HasSubstr("ABORT"),
                                                HasSubstr("restores the snapshot")));
  EXPECT_EQ(UndoOf(h_).value().request.tier, 3);
}

TEST_F(OffersTest, TheLastNodeCanBeSkipped) {
  FailAt(2);
  EXPECT_THAT(Offers(h_.rollout()), Contains(HasSubstr("SKIP")));
}

TEST_F(OffersTest, WithoutASnapshotTheSecondNodeHasNoRollback) {
  PlanRequest request = UpgradeRequest();
  request.own_backup = OwnBackup{"restic", "tested", "ann"};
  h_ = Harness(MakePlan(PlanId("7f3c9a1e"), request, HealthySpec(), HealthyWorld(), {}).value());
  FailAt(1);
  EXPECT_FALSE(UndoOf(h_).ok());
  EXPECT_THAT(Offers(h_.rollout()), Not(Contains(HasSubstr("ROLL_BACK"))));
}

TEST_F(OffersTest, ALostClusterManagerNeedsNoReplacement) {
  LoseHostOf(1);
  EXPECT_THAT(h_.rollout().reason, Not(HasSubstr("remove")));
  EXPECT_THAT(h_.rollout().outcome, Not(Contains(HasSubstr("cluster manager"))));
  EXPECT_THAT(Offers(h_.rollout()), Not(Contains(HasSubstr("ROLL_BACK"))));
}

TEST_F(OffersTest, TheLastNodeNeedsNoReplacement) {
  LoseHostOf(2);
  EXPECT_THAT(h_.rollout().outcome, Not(Contains(HasSubstr("without " + Planned(2).name))));
}

}  // namespace
}  // namespace drover::rollout::testing
