#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// Three pages of one rollout each. The open rollouts fill the first two.
class RolloutListTest : public CliTest {
 protected:
  RolloutListTest() {
    rollouts_.list = [](const v1::ListRolloutsRequest& request,
                        v1::ListRolloutsResponse& response) {
      const size_t page = request.page_token().size();
      v1::Rollout* rollout = response.add_rollouts();
      rollout->set_id("page" + std::to_string(page));
      rollout->set_state(page < 2 ? v1::ROLLOUT_STATE_PAUSED : v1::ROLLOUT_STATE_FAILED);
      response.set_more_open(page == 0);
      if (page < 2) response.set_next_page_token(request.page_token() + "x");
      return grpc::Status::OK;
    };
  }
};

TEST_F(RolloutListTest, ACutListSaysHowToContinue) {
  EXPECT_THAT(Run({"rollout", "ls"}).out,
              AllOf(HasSubstr("page1"), Not(HasSubstr("page2")), HasSubstr("--page-token xx/")));
  EXPECT_EQ(nlohmann::json::parse(Run({"rollout", "ls", "-o", "json"}).out)["next_page_token"],
            "xx/");
  EXPECT_THAT(Run({"rollout", "ls", "--page-token", "xx/"}).out,
              AllOf(HasSubstr("page2"), Not(HasSubstr("page1")), Not(HasSubstr("--all"))));
  EXPECT_THAT(Run({"rollout", "ls", "--all"}).out,
              AllOf(HasSubstr("page0"), HasSubstr("page2"), Not(HasSubstr("--all"))));
}

TEST_F(RolloutListTest, ChecksTheStateFilter) {
  EXPECT_EQ(Run({"rollout", "ls", "--all", "--state", "open,FAILED"}).exit, Exit::kOk);
  EXPECT_THAT(Run({"rollout", "ls", "--state", "stuck"}).err, HasSubstr("unknown state 'stuck'"));
}

TEST_F(RolloutListTest, RollbackLeavesTheChoiceToANewerController) {
  clusters_.clusters.add_clusters()->set_name("search");
  rollouts_.roll_back = [](const v1::RollBackRolloutRequest& request, auto&) {
    return grpc::Status(grpc::StatusCode::FAILED_PRECONDITION, "last of " + request.cluster());
  };
  EXPECT_THAT(Run({"rollback", "search", "--plan"}).err, HasSubstr("last of search"));
}

TEST_F(RolloutListTest, ARollbackThatOnlyAbortsConfirmsWhatItHasDescribed) {
  clusters_.clusters.add_clusters()->set_name("search");
  rollouts_.roll_back = [](const auto&, v1::RollBackRolloutResponse& response) {
    response.mutable_rollout()->set_id("dbc05878");
    v1::Action& action = *response.mutable_rollout()->add_actions();
    action.set_kind(v1::ACTION_KIND_ABORT);
    action.set_confirmation("no-loss");
    return grpc::Status::OK;
  };
  rollouts_.abort = [](const v1::AbortRolloutRequest& request, auto&) {
    return grpc::Status(grpc::StatusCode::FAILED_PRECONDITION, "got " + request.confirmation());
  };
  EXPECT_THAT(Run({"rollout", "rollback", "dbc05878", "--yes"}).err, HasSubstr("got no-loss"));
}

TEST_F(RolloutListTest, ShowSpeaksOnlyOfNodesThatAreUpAndDoesNotOfferItself) {
  v1::Cluster& cluster = *clusters_.clusters.add_clusters();
  cluster.set_name("search");
  cluster.set_version("2.19.1");
  cluster.mutable_verdict()->set_nodes_up(2);
  for (int i = 0; i < 3; ++i) cluster.add_members();
  rollouts_.get = [](const auto&, v1::GetRolloutResponse& response) {
    v1::Rollout& rollout = *response.mutable_rollout();
    rollout.set_id("dbc05878");
    rollout.set_cluster("search");
    rollout.set_state(v1::ROLLOUT_STATE_PAUSED);
    rollout.add_next_commands("drover rollout show dbc05878");
    rollout.add_next_commands("drover rollout resume dbc05878");
    rollout.add_actions()->set_purpose(v1::ACTION_PURPOSE_SHOW);
    rollout.add_actions()->set_purpose(v1::ACTION_PURPOSE_CONTINUE);
    return grpc::Status::OK;
  };
  EXPECT_THAT(
      Run({"rollout", "show", "search"}).out,
      ::testing::AllOf(HasSubstr("The nodes in the cluster run 2.19.1"),
                       HasSubstr("rollout resume"), ::testing::Not(HasSubstr("rollout show"))));
}

TEST_F(RolloutListTest, AbortNamesTheCluster) {
  rollouts_.abort = [](const v1::AbortRolloutRequest&, v1::AbortRolloutResponse& response) {
    response.mutable_rollout()->set_id("dbc05878");
    response.mutable_rollout()->set_cluster("logs");
    return grpc::Status::OK;
  };
  EXPECT_THAT(Run({"rollout", "abort", "dbc"}).out, HasSubstr("rollout dbc05878 of logs"));
}

}  // namespace
}  // namespace drover::cli
