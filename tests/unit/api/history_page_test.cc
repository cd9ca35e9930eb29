#include "controller/api/rollouts/history_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "drover/control/v1/rollout.grpc.pb.h"
#include "tests/support/sample_rollout.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

using ::testing::ElementsAre;

class HistoryPageTest : public ::testing::Test {
 protected:
  void Add(const std::string& id, rollout::Phase phase, size_t bytes = 0) {
    rollout::Rollout rollout = drover::testing::SampleRollout(id);
    rollout.phase = phase;
    rollout.started_by.assign(bytes, 'x');
    served_.coordinator.Commit(rollout, {});
  }
  grpc::Status Fetch() {
    grpc::ClientContext context;
    return control::v1::RolloutService::NewStub(served_.channel)
        ->ListRollouts(&context, request_, &response_);
  }
  // The IDs of each page, followed by "+" if open rollouts remain.
  std::vector<std::string> Pages() {
    std::vector<std::string> pages;
    while (Fetch().ok()) {
      std::string& page = pages.emplace_back();
      for (const auto& rollout : response_.rollouts()) page += rollout.id();
      if (response_.more_open()) page += "+";
      request_.set_page_token(response_.next_page_token());
      if (request_.page_token().empty()) break;
    }
    return pages;
  }

  Served served_;
  control::v1::ListRolloutsRequest request_;
  control::v1::ListRolloutsResponse response_;
};

TEST_F(HistoryPageTest, ListsOpenRolloutsOnTheFirstPageAndFiltersBeforeCutting) {
  Add("a", rollout::Phase::kPaused);
  Add("b", rollout::Phase::kFailed);
  for (const char* id : {"c", "d", "e", "f"}) Add(id, rollout::Phase::kSucceeded);
  Add("g", rollout::Phase::kRolling);
  request_.set_page_size(2);
  EXPECT_THAT(Pages(), ElementsAre("gfa", "ed", "cb"));
  request_.set_open_only(true);
  EXPECT_THAT(Pages(), ElementsAre("ga"));
  request_.set_open_only(false);
  request_.add_states(control::v1::ROLLOUT_STATE_PAUSED);
  EXPECT_THAT(Pages(), ElementsAre("a"));
  request_.add_states(control::v1::ROLLOUT_STATE_FAILED);
  EXPECT_THAT(Pages(), ElementsAre("ba"));
}

TEST_F(HistoryPageTest, APageFitsIntoOneMessage) {
  for (const char* id : {"a", "b", "c", "d", "e"})
    Add(id, rollout::Phase::kPaused, kFullPageBytes / 3);
  Add("f", rollout::Phase::kSucceeded);
  EXPECT_THAT(Pages(), ElementsAre("edc+", "fba"));
}

TEST_F(HistoryPageTest, RefusesInvalidTokensAndStates) {
  for (const char* token : {"x", "5", "0.0", "1.-2", "1.2x", "0.99999999999999999999"}) {
    request_.set_page_token(token);
    EXPECT_EQ(Fetch().error_code(), grpc::StatusCode::INVALID_ARGUMENT) << token;
  }
  request_.clear_page_token();
  request_.add_states(control::v1::ROLLOUT_STATE_UNSPECIFIED);
  EXPECT_EQ(Fetch().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

}  // namespace
}  // namespace drover::api
