// A request that carries a confirmation is refused if, and only if, its consequences have changed.
#include "controller/api/advice/confirmation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "controller/api/advice/actions.h"
#include "controller/api/campaigns/campaign_view.h"
#include "drover/control/v1/rollout.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;

template <typename Actions>
std::string ConfirmationIn(const Actions& actions, pb::ActionKind kind) {
  const auto found = std::ranges::find(actions, kind, &pb::Action::kind);
  EXPECT_NE(found, actions.end());
  return found == actions.end() ? "" : found->confirmation();
}

class ConfirmationTest : public ::testing::Test {
 protected:
  static rollout::Rollout WithUpgraded(size_t nodes) {
    rollout::Rollout rollout = TestRollout();
    rollout.phase = rollout::Phase::kRolling;
    rollout.batch = static_cast<int>(nodes);
    for (size_t i = 0; i < nodes; ++i) rollout.members.at(i).node.StartOrdered(true);
    return rollout;
  }

  static std::string AbortOf(const rollout::Rollout& shown) {
    return ConfirmationIn(ActionsOf(shown), pb::ACTION_KIND_ABORT);
  }

  grpc::Status Abort(const rollout::Rollout& present, const std::string& confirmation) {
    served_.coordinator.Commit(present, {});
    grpc::ClientContext context;
    pb::AbortRolloutRequest request;
    request.set_id(present.id.str());
    request.set_confirmation(confirmation);
    pb::AbortRolloutResponse answer;
    return pb::RolloutService::NewStub(served_.channel)->AbortRollout(&context, request, &answer);
  }

  Served served_;
};

TEST_F(ConfirmationTest, AnAbortWithoutLossIsRefusedOnceANodeIsUpgraded) {
  const grpc::Status status = Abort(WithUpgraded(1), AbortOf(WithUpgraded(0)));
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), ::testing::HasSubstr("the consequences have changed"));
  EXPECT_THAT(served_.coordinator.asked, ::testing::IsEmpty());
}

TEST_F(ConfirmationTest, EachUpgradedNodeOutdatesAnAbort) {
  ASSERT_EQ(TestRollout().members.size(), 3U);
  EXPECT_FALSE(Abort(WithUpgraded(2), AbortOf(WithUpgraded(1))).ok());
  EXPECT_TRUE(Abort(WithUpgraded(2), AbortOf(WithUpgraded(2))).ok());
}

TEST_F(ConfirmationTest, ARequestWithoutOneIsCarriedOut) {
  EXPECT_TRUE(Abort(WithUpgraded(1), "").ok());
  EXPECT_EQ(served_.coordinator.asked.size(), 1U);
}

TEST_F(ConfirmationTest, APauseNeedsNone) {
  EXPECT_EQ(ConfirmationIn(ActionsOf(WithUpgraded(1)), pb::ACTION_KIND_PAUSE), "");
}

TEST_F(ConfirmationTest, AnApprovalIsForOneBatch) {
  const auto paused_after = [](size_t nodes) {
    rollout::Rollout rollout = WithUpgraded(nodes);
    rollout.phase = rollout::Phase::kPaused;
    rollout.holds = {{rollout::PauseCause::kRule}};
    return ActionsOf(rollout);
  };
  const std::string first = ConfirmationIn(paused_after(1), pb::ACTION_KIND_APPROVE);
  EXPECT_TRUE(CheckConfirmation(first, paused_after(1)).ok());
  EXPECT_FALSE(CheckConfirmation(first, paused_after(2)).ok());
}

TEST_F(ConfirmationTest, TheResumeOfACampaignAcceptsOnlyTheFailuresThatWereShown) {
  campaign::Campaign stopped;
  stopped.id = "e4c10b77";
  stopped.phase = campaign::Phase::kStopped;
  stopped.waves.resize(1);
  stopped.clusters = {{.name = "a", .standing = campaign::Standing::kFailed},
                      {.name = "b", .standing = campaign::Standing::kRolling},
                      {.name = "c"}};
  const auto resume = [&stopped] {
    pb::Campaign shown;
    ToProto(stopped, Time(), &shown);
    return ConfirmationIn(shown.actions(), pb::ACTION_KIND_RESUME);
  };
  const std::string first = resume();
  stopped.clusters[1].standing = campaign::Standing::kDone;
  EXPECT_EQ(resume(), first);
  stopped.clusters[1].standing = campaign::Standing::kFailed;
  const std::string second = resume();
  EXPECT_NE(second, first);
  ++stopped.clusters[1].seen;  // it has failed again
  EXPECT_NE(resume(), second);
}

}  // namespace
}  // namespace drover::api
