// Screens and decisions follow the controller's fields, however its sentences are worded.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/cli/render/listings.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/rollout.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/short/short_ending.h"
#include "controller/cli/render/short/step_log.h"
#include "controller/cli/render/short/wait_log.h"
#include "controller/cli/render/status.h"

namespace drover::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class FactsTest : public ::testing::Test {
 protected:
  FactsTest() {
    rollout_.set_state(v1::ROLLOUT_STATE_PAUSED);
    v1::MemberRef& node = *rollout_.add_members()->mutable_member();
    node.set_name("697ebfc37982");
    node.set_service("search");
    node.set_display_name("search");
  }

  std::string Ending() const {
    return Print(RenderShortEnding(rollout_, &cluster_, "", view_), view_);
  }

  v1::Rollout rollout_;
  v1::Cluster cluster_;
  View view_;
};

TEST_F(FactsTest, ACommandsWordsDoNotCount) {
  v1::Action& action = *rollout_.add_actions();
  action.set_command("drover rollout abort 7f");
  action.set_purpose(v1::ACTION_PURPOSE_WAIVE_UNDO);
  EXPECT_THAT(Ending(), HasSubstr("If you undid the hooks by hand:"));
}

TEST_F(FactsTest, EveryPurposeHasALabelAndAnUnknownOneExplainsItself) {
  v1::Action& action = *rollout_.add_actions();
  action.set_text("Does something new.");
  for (int purpose = 1; purpose <= v1::ActionPurpose_MAX; ++purpose) {
    action.set_purpose(static_cast<v1::ActionPurpose>(purpose));
    EXPECT_THAT(Ending(), Not(HasSubstr("something new"))) << purpose;
  }
  action.set_purpose(static_cast<v1::ActionPurpose>(v1::ActionPurpose_ARRAYSIZE));
  EXPECT_THAT(Ending(), HasSubstr("Does something new:"));
}

TEST_F(FactsTest, AStalePlanNamesItsFirstChangesAndNoCheck) {
  rollout_.set_state(v1::ROLLOUT_STATE_FAILED);
  rollout_.set_refusal(v1::ERROR_REASON_PLAN_STALE);
  for (int i = 1; i <= 9; ++i) rollout_.add_changes("change " + std::to_string(i));
  v1::CheckResult& check = *rollout_.add_checks();
  check.set_verdict(v1::VERDICT_BLOCK);
  check.set_evidence("every node runs it already");
  EXPECT_THAT(Ending(), AllOf(HasSubstr("change 4\n  and 5 more"), Not(HasSubstr("already"))));
}

TEST_F(FactsTest, ASnapshotsDurationHasAUnit) {
  v1::SnapshotCost cost;
  cost.set_copy_bytes(1);
  cost.mutable_expected()->set_seconds(5);
  EXPECT_THAT(CostText(cost), HasSubstr("in about 5 s "));
}

TEST_F(FactsTest, AWaitIsPrintedInFullOnlyWhenItChanges) {
  rollout_.set_state(v1::ROLLOUT_STATE_ROLLING);
  rollout_.mutable_wait()->mutable_until()->set_seconds(300);
  WaitLog log;
  const auto print = [&](const std::string& reason) {
    rollout_.mutable_wait()->set_reason(reason);
    const Lines step = RenderRunningStep(log.Shorten(rollout_, view_), view_);
    log.Remember(step);
    return Print(step, view_);
  };
  const auto is_short =
      HasSubstr("Drover waits for the disk of search as before, and times out in 5 min\n");
  EXPECT_THAT(print("the disk of 697ebfc37982"), HasSubstr("the disk of search"));
  EXPECT_THAT(print("the disk of 697ebfc37982"), is_short);
  EXPECT_THAT(print("the disk of 697ebfc37982"), is_short);
  EXPECT_THAT(print("a snapshot"), HasSubstr("a snapshot"));
  EXPECT_THAT(print("the disk of 697ebfc37982"), HasSubstr("the disk of search"));
  log.Remember({Line("    waits for the agent"), Line("    of h2; this ends when it connects")});
  EXPECT_THAT(print("the agent of h2"), HasSubstr("the agent of h2 as before, and times out in"));
}

TEST_F(FactsTest, StatusNamesAWaitThatLasts) {
  rollout_.set_state(v1::ROLLOUT_STATE_ROLLING);
  v1::Wait& wait = *rollout_.mutable_members(0)->mutable_wait();
  wait.set_reason("a node below the low watermark");
  wait.mutable_since()->set_seconds(0);
  StatusData data;
  data.attention.emplace();
  *data.rollouts.add_rollouts() = rollout_;
  const auto all_is_well = HasSubstr("nothing needs attention");
  EXPECT_THAT(Print(RenderStatus(data, view_), view_), all_is_well);
  view_.now += Millis(35'000);
  for (const bool is_short : {false, true}) {
    data.is_short = is_short;
    EXPECT_THAT(Print(RenderStatus(data, view_), view_),
                AllOf(HasSubstr("low watermark"), Not(all_is_well)));
  }
}

TEST_F(FactsTest, ANodeHasOneNameOnAllScreens) {
  rollout_.set_reason("697ebfc37982 exited");
  v1::ListRolloutsResponse list;
  *list.add_rollouts() = rollout_;
  for (const std::string& screen : {Ending(), Print(RenderRollout(rollout_, view_), view_),
                                    Print(RenderRollouts(list.rollouts(), view_), view_)})
    EXPECT_THAT(screen, AllOf(HasSubstr("search exited"), Not(HasSubstr("697e"))));
}

TEST_F(FactsTest, WhatIsPastedKeepsTheRealName) {
  const View view = WithServiceNames(view_, rollout_.members());
  for (const char* text :
       {"add --skip 697ebfc37982", "--members a,697ebfc37982", "run: docker logs 697ebfc37982",
        "run `docker stop 697ebfc37982`", "POST x?node_names=697ebfc37982",
        R"({"_name": "697ebfc37982"})", "container 697ebfc37982ab"})
    EXPECT_EQ(view.rewrite(text), text);
  EXPECT_EQ(view.rewrite("run docker ps; 697ebfc37982 is down"), "run docker ps; search is down");
}

TEST_F(FactsTest, ASilentNodeIsSlowOnlyJustAfterItsReturn) {
  cluster_.mutable_verdict()->set_state("unknown");
  const auto slow = HasSubstr("slow to answer");
  EXPECT_THAT(Ending(), Not(slow));
  rollout_.set_returned_to_service(true);
  EXPECT_THAT(Ending(), slow);
  cluster_.add_members()->mutable_health()->set_verdict("failed");
  EXPECT_THAT(Ending(), Not(slow));
  cluster_.clear_members();
  view_.now += Millis(600'000);
  EXPECT_THAT(Ending(), Not(slow));
}

TEST_F(FactsTest, ALongBootIsOnlyCalledStarting) {
  rollout_.set_state(v1::ROLLOUT_STATE_ROLLING);
  v1::MemberProgress& node = *rollout_.mutable_members(0);
  v1::Cell& cell = *node.add_cells();
  cell.set_column(v1::COLUMN_JOIN);
  cell.set_state(v1::CELL_STATE_RUNNING);
  node.mutable_wait()->set_reason("the cluster to list it");
  view_.now += Millis(95'000);
  EXPECT_THAT(Print(RenderRunningStep(rollout_, view_), view_), HasSubstr("to list it"));
  node.set_booting(true);
  EXPECT_EQ(Print(RenderRunningStep(rollout_, view_), view_), "  ◷ Starting search, 95 s\n");
}

TEST_F(FactsTest, TheLiveLineKeepsItsCommandOnANarrowTerminal) {
  rollout_.set_state(v1::ROLLOUT_STATE_ROLLING);
  const std::string command = "drover logs h1/shop/opensearch --tail 200";
  rollout_.mutable_wait()->set_reason("the cluster to list it; to see why it has not joined: " +
                                      command);
  view_.height = 23;
  for (view_.width = 20; view_.width < 130; ++view_.width)
    EXPECT_THAT(Print(RenderRunningStep(rollout_, view_), view_), HasSubstr(command + "\n"));
}

TEST_F(FactsTest, ShardsThatStayClosedNameWhatTheRolloutWaitsFor) {
  rollout_.set_state(v1::ROLLOUT_STATE_ROLLING);
  v1::Cell& cell = *rollout_.mutable_members(0)->add_cells();
  cell.set_column(v1::COLUMN_RECOVER);
  cell.set_state(v1::CELL_STATE_RUNNING);
  rollout_.mutable_wait()->set_reason("index logs to be deleted");
  view_.now += Millis(5'000);
  EXPECT_THAT(Print(RenderRunningStep(rollout_, view_), view_), HasSubstr("index logs"));
}

}  // namespace
}  // namespace drover::cli
