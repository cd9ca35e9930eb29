// Which facts of plans and rollouts a campaign goes by.
#include "controller/driver/campaigns/campaign_views.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/windows.h"
#include "tests/support/sample_rollout.h"

namespace drover::driver {
namespace {

using ::testing::HasSubstr;
using Verdict = campaign::PlanView::Verdict;
using State = campaign::RolloutView::State;

class PlanViewTest : public ::testing::Test {
 protected:
  PlanViewTest() {
    plan_.from_version = "2.17.1";
    plan_.observed_nodes = 3;
    wanted_.to_version = "2.19.1";
  }
  void Block(const std::string& id, const std::string& remedy = "") {
    plan_.checks.push_back({id, id, rollout::Verdict::kBlock, "evidence of " + id, remedy});
  }
  campaign::PlanView View() {
    return ViewOf(std::make_shared<const rollout::Plan>(plan_), wanted_, hosts_);
  }

  rollout::Plan plan_ = testing::SamplePlan("aaaa0001");
  rollout::PlanRequest wanted_;
  std::vector<rollout::HostView> hosts_;
};

TEST_F(PlanViewTest, ReadyWithTheHostsOfItsLargestBatch) {
  for (rollout::PlannedMember& member : plan_.members) member.batch = 0;
  const campaign::PlanView view = View();
  EXPECT_EQ(view.verdict, Verdict::kReady);
  EXPECT_EQ(view.id, "aaaa0001");
  EXPECT_EQ(view.hosts, static_cast<int>(plan_.members.size()));
  EXPECT_FALSE(view.needs_downtime);
}

TEST_F(PlanViewTest, TheVersionDecidesBeforeTheChecks) {
  Block("P1");
  plan_.from_version = "2.19.1";
  EXPECT_EQ(View().verdict, Verdict::kThere);
  plan_.spec.members.resize(4);
  EXPECT_THAT(View().reason, HasSubstr("only 3 of 4 nodes"));
  plan_.from_version = "2.20.0";
  EXPECT_EQ(View().verdict, Verdict::kBlocked);
  EXPECT_THAT(View().reason, HasSubstr("downgraded"));
}

TEST_F(PlanViewTest, ARestartIsNeverThereAlready) {
  plan_.request.kind = rollout::Kind::kRestart;
  plan_.from_version = wanted_.to_version;
  EXPECT_EQ(View().verdict, Verdict::kReady);
}

TEST_F(PlanViewTest, WhatBlocksIsToldApart) {
  Block("P2");
  EXPECT_TRUE(View().calms_down);
  Block("P17");
  EXPECT_FALSE(View().calms_down);
  EXPECT_EQ(View().reason, "P2: evidence of P2; P17: evidence of P17");
}

// Its member is down, its settings are frozen, and a cluster of one node does not answer.
TEST_F(PlanViewTest, AnotherRolloutIsWaitedForWhateverElseBlocks) {
  Block("P2");
  Block("P6");
  Block("P29");
  EXPECT_EQ(View().verdict, Verdict::kBusy);
  EXPECT_EQ(View().reason, "P29: evidence of P29");
  plan_.from_version = wanted_.to_version;  // of the members that are up
  EXPECT_EQ(View().verdict, Verdict::kBusy);
  plan_.observed_nodes = 0;
  EXPECT_EQ(View().verdict, Verdict::kBusy);
}

TEST_F(PlanViewTest, DowntimeIsAskedFor) {
  plan_.downtime_of = "os-1";
  EXPECT_TRUE(View().needs_downtime);
  Block("P5");
  EXPECT_TRUE(MayNeedDowntime(plan_));
  Block("P2", "--accept-downtime");
  EXPECT_FALSE(MayNeedDowntime(plan_));
}

TEST_F(PlanViewTest, ASingleNodeWithoutARepositoryIsToldTheOption) {
  plan_.observed_nodes = 1;
  plan_.request.accept_downtime = false;
  Block("P17");
  EXPECT_EQ(View().reason.find("--accept-downtime"), std::string::npos);
  Block("P5");
  EXPECT_NE(View().reason.find("--accept-downtime"), std::string::npos);
}

TEST_F(PlanViewTest, AControllerWithoutRoomIsNoFaultOfTheCluster) {
  const Status full = MakeStatus(StatusCode::kResourceExhausted, "database or disk is full");
  EXPECT_EQ(ViewOf(full, wanted_, hosts_).verdict, Verdict::kBusy);
}

TEST_F(PlanViewTest, P22SaysWhoIsFollowed) {
  plan_.checks.push_back({"P22", "P22", rollout::Verdict::kPass, "", ""});
  EXPECT_FALSE(View().followed);
  plan_.checks.back().verdict = rollout::Verdict::kWarn;
  EXPECT_TRUE(View().followed);
  plan_.checks.back().verdict = rollout::Verdict::kNotChecked;
  plan_.checks.back().not_checked = true;
  EXPECT_TRUE(View().followed) << "it may be a leader";
  plan_.request.kind = rollout::Kind::kRestart;
  EXPECT_FALSE(View().followed) << "its version stays";
}

TEST_F(PlanViewTest, AClosedWindowIsWaitedForAfterWhatItAsks) {
  rollout::CheckResult closed;
  closed.id = rollout::kWindowCheck;
  closed.verdict = rollout::Verdict::kWarn;
  closed.evidence = "no maintenance window is that long";
  plan_.checks.push_back(closed);
  plan_.spec.windows = {{{5}, 1320, 240, "UTC"}};
  plan_.expected = Millis(3'600'000);
  const Time monday = FromUnixMillis(1'766'404'800'000);  // 2025-12-22 12:00
  campaign::PlanView view = View();
  AwaitWindow(plan_, monday, &view);
  EXPECT_EQ(view.verdict, Verdict::kReady);
  EXPECT_EQ(view.opens_at, monday + Millis(130 * 3'600'000));
  EXPECT_THAT(view.reason, HasSubstr("opens Sat 2025-12-27 22:00 (UTC)"));
  plan_.expected = Millis(7 * 3'600'000);
  AwaitWindow(plan_, monday, &view);
  EXPECT_EQ(view.verdict, Verdict::kBlocked);
}

TEST_F(PlanViewTest, WhoDoesNotAnswerIsUnreachable) {
  rollout::HostView host;
  host.name = plan_.spec.members[0].host;
  host.known = true;
  hosts_ = {host};
  EXPECT_EQ(View().verdict, Verdict::kUnreachable);
  EXPECT_THAT(View().reason, HasSubstr(host.name));
  hosts_.clear();
  plan_.observed_nodes = 0;
  EXPECT_EQ(View().verdict, Verdict::kUnreachable);
}

TEST_F(PlanViewTest, ANextMajorVersionHasToBeAccepted) {
  plan_.hops = {{"2.19.1", "3.1.0", {{rollout::HopNeedKind::kNoReturn, "no way back", {}}}}};
  EXPECT_EQ(View().verdict, Verdict::kBlocked);
  wanted_.accept_no_return = true;
  EXPECT_EQ(View().verdict, Verdict::kReady);
}

TEST(RolloutViewTest, AWindowThatClosedIsWaitedForOnceMore) {
  rollout::Rollout rollout = testing::SampleRollout("aaaa0001");
  rollout.phase = rollout::Phase::kFailed;
  rollout.refused = rollout::Refused::kCheck;
  rollout.checks.resize(1);
  rollout.checks[0].verdict = rollout::Verdict::kBlock;
  rollout.checks[0].id = rollout::kWindowCheck;
  EXPECT_EQ(ViewOf(rollout, {}).state, State::kBusy);
  rollout.checks[0].id = "P12";
  EXPECT_EQ(ViewOf(rollout, {}).state, State::kRefused);
}

TEST(RolloutViewTest, APauseByAPersonIsNoFailure) {
  rollout::Rollout rollout = testing::SampleRollout("aaaa0001");
  rollout::PlanRequest wanted;
  wanted.to_version = rollout.plan->Target();
  rollout.phase = rollout::Phase::kPaused;
  rollout.holds = {{rollout::PauseCause::kOperator}};
  EXPECT_TRUE(ViewOf(rollout, wanted).anonymous_pause);
  EXPECT_EQ(ViewOf(rollout, wanted).state, State::kPaused);
  rollout.holds.push_back({rollout::PauseCause::kFailure});
  EXPECT_EQ(ViewOf(rollout, wanted).state, State::kBroken);
  EXPECT_FALSE(ViewOf(rollout, wanted).touched);
  rollout.members[0].node.StopOrdered();
  EXPECT_TRUE(ViewOf(rollout, wanted).touched);
}

// argo-cd#29410: a success counts only at the version that was asked for.
TEST(RolloutViewTest, ASuccessElsewhereIsAHop) {
  rollout::Rollout rollout = testing::SampleRollout("aaaa0001");
  rollout.phase = rollout::Phase::kSucceeded;
  rollout::PlanRequest wanted;
  wanted.to_version = "3.1.0";
  EXPECT_FALSE(ViewOf(rollout, wanted).at_last_version);
  wanted.to_version = rollout.plan->Target();
  EXPECT_TRUE(ViewOf(rollout, wanted).at_last_version);
}

TEST(SoakViewTest, WhatIsWrong) {
  rollout::World world;
  world.cluster.nodes.resize(3);
  world.cluster.health.status = "yellow";
  EXPECT_EQ(WrongWith(world, 3, Millis(60'000)), "");
  world.cluster.nodes[1].name = "os-2";
  world.cluster.nodes[1].uptime = Millis(59'000);
  EXPECT_EQ(WrongWith(world, 3, Millis(59'000)), "");
  EXPECT_EQ(WrongWith(world, 3, Millis(60'000)), "os-2 restarted 59 s ago");
  EXPECT_EQ(WrongWith(world, 4, Millis(0)), "3 of 4 nodes are in the cluster");
  world.cluster.health.status = "red";
  EXPECT_EQ(WrongWith(world, 3, Millis(0)), "its health is red");
}

}  // namespace
}  // namespace drover::driver
