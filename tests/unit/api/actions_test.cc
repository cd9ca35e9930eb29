// What can be done about a rollout, and who gets to read a container's log.
#include "controller/api/advice/actions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/api/campaigns/campaign_view.h"
#include "drover/control/v1/rollout.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::MemberStep;
using rollout::Phase;
using rollout::Rollout;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::vector<std::string> Commands(const Rollout& rollout) {
  std::vector<std::string> commands;
  for (const pb::Action& action : ActionsOf(rollout)) {
    EXPECT_NE(action.purpose(), pb::ACTION_PURPOSE_UNSPECIFIED) << action.command();
    commands.push_back(CommandLine(action));
  }
  return commands;
}

// Paused, as os-2 did not come up; os-1 is done.
Rollout Failed() {
  Rollout rollout = TestRollout();
  rollout.phase = Phase::kPaused;
  rollout.resume_phase = Phase::kRolling;
  rollout.reason = "os-2: its container exited at startup";
  rollout.batch = 1;
  rollout.members[0].step = MemberStep::kDone;
  rollout.members[0].node.StartOrdered(true);
  rollout.members[1].step = MemberStep::kFailed;
  rollout.members[1].failure.emplace();
  rollout.members[1].failure->log_lines = {"failed to obtain node locks"};
  rollout.prospects = {.rollback_tier = 1, .skip_obstacles = {{"os-2", ""}}};
  return rollout;
}

TEST(ActionsTest, AFailedMemberIsTriedAgainOrLeft) {
  EXPECT_THAT(
      Commands(Failed()),
      ElementsAre("drover rollout resume 7f3c9a1e   # tries os-2 again, after your fix; it "
                  "may fail again unless the cause is fixed",
                  "drover rollout resume 7f3c9a1e --skip os-2   # continues without os-2; "
                  "it leaves os-2 as it is, and ends the rollout as FAILED",
                  "drover rollout abort 7f3c9a1e   # starts stopped nodes, then aborts; it "
                  "leaves os-1 on 2.19.1",
                  "drover rollout rollback 7f3c9a1e   # rolls back to 2.17.1; it rebuilds "
                  "os-1 from replicas, and loses nothing, if the other nodes serve every shard",
                  "drover logs h2/search/opensearch --tail 200"));
  const std::vector<pb::Action> actions = ActionsOf(Failed());
  EXPECT_EQ(actions[0].kind(), pb::ACTION_KIND_RESUME);
  EXPECT_EQ(actions[0].member(), "os-2");
  EXPECT_EQ(actions[0].purpose(), pb::ACTION_PURPOSE_RETRY);
  EXPECT_EQ(actions[0].call(), "RolloutService/ResumeRollout");
  EXPECT_EQ(actions[1].kind(), pb::ACTION_KIND_SKIP);
  EXPECT_EQ(actions[1].member(), "os-2");
  EXPECT_EQ(actions[2].text(), "Starts stopped nodes, then aborts. It leaves os-1 on 2.19.1.");
  EXPECT_EQ(actions[3].kind(), pb::ACTION_KIND_ROLL_BACK);
  EXPECT_EQ(actions[3].call(), "") << "its cost is to be read first";
}

TEST(ActionsTest, TheRemainingNodesGetTheNamedImageUnlessItHasFailed) {
  Rollout rollout = Failed();
  rollout.phase = Phase::kAborted;
  auto plan = std::make_shared<rollout::Plan>(*rollout.plan);
  plan->request.image = "vendor/search:2.19.1-b";
  rollout.plan = plan;
  EXPECT_THAT(Commands(rollout),
              ::testing::Contains(::testing::HasSubstr(
                  " --image vendor/search:2.19.1-b   # upgrades the remaining")));
  rollout.members[1].node.StartOrdered(true);
  rollout.members[1].failure->cause = health::Cause::kCrashed;
  EXPECT_THAT(Commands(rollout), ::testing::Contains(HasSubstr(" --image IMAGE   # upgrades")));
}

TEST(ActionsTest, APointOfNoReturnIsApprovedWithWhatItMeans) {
  Rollout rollout = TestRollout();
  rollout.phase = Phase::kPaused;
  rollout.reason =
      "the point of no return: os-3 is the last to run 2.x; only a snapshot leads back";
  rollout.holds = {{rollout::PauseCause::kNoReturn}};
  const pb::Action action = ActionsOf(rollout).front();
  EXPECT_EQ(action.kind(), pb::ACTION_KIND_APPROVE);
  EXPECT_EQ(action.text(), "Goes past " + rollout.reason + ".");
  EXPECT_EQ(CommandLine(action),
            "drover rollout approve 7f3c9a1e   # goes past the point of no return");
}

TEST(ActionsTest, WhereARuleAsksItMayBeApproved) {
  Rollout rollout = TestRollout();
  rollout.phase = Phase::kPaused;
  rollout.reason = "rules.pause_after: os-1 done; look at it";
  rollout.holds = {{rollout::PauseCause::kRule}};
  EXPECT_THAT(Commands(rollout), ElementsAre("drover rollout resume 7f3c9a1e   # continues it",
                                             "drover rollout approve 7f3c9a1e   # approves it",
                                             "drover rollout abort 7f3c9a1e   # aborts it",
                                             "drover rollout show 7f3c9a1e"));
  EXPECT_EQ(ActionsOf(rollout)[1].call(), "RolloutService/ApproveRollout");
}

TEST(ActionsTest, FitTheState) {
  Rollout rollout = TestRollout();
  EXPECT_THAT(Commands(rollout),
              ElementsAre("drover rollout watch 7f3c9a1e",
                          "drover rollout pause 7f3c9a1e   # pauses before the next node",
                          HasSubstr("drover rollout abort 7f3c9a1e")));
  rollout.holds = {{rollout::PauseCause::kOperator}};
  EXPECT_EQ(Commands(rollout)[1], "drover rollout resume 7f3c9a1e   # withdraws the pause");
  rollout.phase = Phase::kPaused;
  rollout.reason = "an operator asked for it";
  EXPECT_EQ(Commands(rollout)[0], "drover rollout resume 7f3c9a1e   # continues it");
  EXPECT_EQ(Commands(rollout)[1], "drover rollout abort 7f3c9a1e   # aborts it");
  rollout.phase = Phase::kFailed;
  EXPECT_EQ(Commands(rollout)[0], "drover rollout show 7f3c9a1e");
  EXPECT_EQ(Commands(rollout)[1], "drover events --rollout 7f3c9a1e");
  rollout.refused = rollout::Refused::kStale;
  EXPECT_EQ(Commands(rollout)[0], "drover plan search-prod --to 2.19.1");
  rollout.phase = Phase::kSucceeded;
  EXPECT_EQ(Commands(rollout)[0], "drover cluster show search-prod");
  rollout.members[0].node.StartOrdered(true);
  EXPECT_THAT(Commands(rollout).back(),
              HasSubstr("7f3c9a1e   # rolls back to 2.17.1; it may stop"));
}

TEST(ActionsTest, EveryPhaseHasOne) {
  Rollout rollout = TestRollout();
  for (int phase = 0; phase <= static_cast<int>(Phase::kRolledBack); ++phase) {
    rollout.phase = static_cast<Phase>(phase);
    EXPECT_FALSE(ActionsOf(rollout).empty()) << Name(rollout.phase);
  }
}

TEST(CampaignActionsTest, OnlyWhatTheEngineTakes) {
  campaign::Campaign campaign;
  campaign.id = "5e21c0aa";
  campaign.waves.resize(3);
  campaign.wave = 1;
  campaign.clusters.resize(2);
  const auto commands = [&] {
    pb::Campaign shown;
    ToProto(campaign, Time(), &shown);
    std::vector<std::string> all;
    for (const pb::Action& action : shown.actions()) all.push_back(action.command());
    return all;
  };
  EXPECT_THAT(commands(), ElementsAre());
  campaign.phase = campaign::Phase::kWave;
  EXPECT_THAT(commands(),
              ElementsAre("drover rollout pause 5e21c0aa", "drover rollout abort 5e21c0aa"));
  campaign.phase = campaign::Phase::kAsking;
  campaign.waves[1].ask = true;
  EXPECT_THAT(commands()[0], "drover rollout approve 5e21c0aa --wave 2");
  campaign.phase = campaign::Phase::kStopped;
  campaign.clusters[0].standing = campaign::Standing::kFailed;
  EXPECT_THAT(commands(), ElementsAre("drover rollout resume 5e21c0aa",
                                      "drover rollout resume 5e21c0aa --retry",
                                      "drover rollout abort 5e21c0aa"));
  campaign.phase = campaign::Phase::kDone;
  EXPECT_THAT(commands(), ElementsAre());
}

// A container's log may hold anything: TailLog's row in RequiredRoles() counts for every way out.
TEST(LogLinesTest, AreForThoseWhoMayTailLogs) {
  Served served(/*identify_by_metadata=*/true);
  Rollout failed = Failed();
  failed.hooks.pending = {{.due_since = Time(), .output = {"a hook's output"}}};
  served.coordinator.Commit(failed, {});
  const auto stub = pb::RolloutService::NewStub(served.channel);
  const auto lines = [](const pb::Rollout& rollout) {
    EXPECT_TRUE(rollout.members(1).has_failure());
    EXPECT_EQ(rollout.pending_undo(0).output_size(), rollout.members(1).failure().log_lines_size());
    return rollout.members(1).failure().log_lines_size();
  };
  for (const auto& [role, expected] : {std::pair("viewer", 0), std::pair("operator", 1)}) {
    SCOPED_TRACE(role);
    grpc::ClientContext getting, listing, watching;
    for (auto* context : {&getting, &listing, &watching}) context->AddMetadata("test-role", role);
    pb::GetRolloutRequest one;
    one.set_id("7f3c9a1e");
    pb::GetRolloutResponse got;
    ASSERT_TRUE(stub->GetRollout(&getting, one, &got).ok());
    EXPECT_EQ(lines(got.rollout()), expected);
    EXPECT_EQ(got.rollout().pause_cause(), pb::PAUSE_CAUSE_FAILURE);
    pb::ListRolloutsResponse listed;
    ASSERT_TRUE(stub->ListRollouts(&listing, {}, &listed).ok());
    EXPECT_EQ(lines(listed.rollouts(0)), expected);
    pb::WatchRolloutRequest watch;
    watch.set_id("7f3c9a1e");
    const auto stream = stub->WatchRollout(&watching, watch);
    pb::WatchRolloutResponse seen;
    ASSERT_TRUE(stream->Read(&seen));
    EXPECT_EQ(lines(seen.rollout()), expected);
    watching.TryCancel();
    stream->Finish();
  }
}

TEST(ActionsTest, ANodeThatTheQuorumNeedsIsNotOfferedForSkipping) {
  Rollout rollout = Failed();
  auto plan = std::make_shared<rollout::Plan>(*rollout.plan);
  plan->request.strategy = rollout::Strategy::kFull;
  for (auto& node : plan->members) node.roles = {"data"};
  plan->members[0].roles = plan->members[1].roles = {"cluster_manager"};
  rollout.plan = plan;
  EXPECT_EQ(ActionsOf(rollout)[1].kind(), pb::ACTION_KIND_ABORT);
  plan->others.emplace_back().roles = {"master"};
  EXPECT_EQ(ActionsOf(rollout)[1].kind(), pb::ACTION_KIND_SKIP);
  rollout.members[0].node = {};
  rollout.members[1].return_step = rollout::ReturnStep::kRestored;
  EXPECT_THAT(Commands(rollout), ::testing::Each(::testing::Not(HasSubstr("--skip"))))
      << "it serves the old version again";
}

TEST(ActionsTest, ANodeThatHasReturnedLeavesTheRollbackOfTheOthers) {
  Rollout rollout = Failed();
  rollout.members[1].failure->cause = health::Cause::kExited;
  rollout.members[1].return_step = rollout::ReturnStep::kRestored;
  rollout.rollback = "tier 1";
  pb::Rollout shown;
  PossibleNow(rollout, nullptr, &shown);
  EXPECT_THAT(shown.rollback(), HasSubstr("tier 1"));
  EXPECT_EQ(shown.actions(0).kind(), pb::ACTION_KIND_RESUME);
  EXPECT_EQ(shown.actions(2).cost(), "leaves os-1 on 2.19.1");
  EXPECT_EQ(shown.actions(3).cost(),
            "rebuilds os-1 from replicas, and loses nothing, if the other nodes serve every shard");
}

TEST(ActionsTest, AfterAnAttemptHasEmptiedTheNodesTheRollbackNeedsTheSnapshot) {
  Rollout upgrade = Failed();
  upgrade.phase = Phase::kAborted;
  upgrade.snapshot_done = true;
  Rollout attempt = upgrade;
  attempt.id = RolloutId("b0b0b0b0");
  auto plan = std::make_shared<rollout::Plan>(*upgrade.plan);
  plan->undo.emplace().rollout = upgrade.id.str();
  plan->undo->tier = 3;
  attempt.plan = plan;
  const rollout::UpgradeHistory history({attempt, upgrade});
  for (const Rollout& one : history.rollouts()) {
    const pb::Action action = ActionsOf(one, &history).back();
    EXPECT_EQ(action.purpose(), pb::ACTION_PURPOSE_ROLL_BACK);
    EXPECT_THAT(action.cost(), HasSubstr("restores the snapshot"));
  }
}

TEST(ActionsTest, TheRollbackIsRecommendedForACrashingRelease) {
  Rollout rollout = Failed();
  rollout.members[1].failure->cause = health::Cause::kCrashed;
  rollout.members[1].node.NewImageSeen();
  EXPECT_EQ(ActionsOf(rollout).front().kind(), pb::ACTION_KIND_ROLL_BACK);
  EXPECT_EQ(ActionsOf(rollout).size(), ActionsOf(Failed()).size());
}

}  // namespace
}  // namespace drover::api
