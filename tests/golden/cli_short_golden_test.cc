// The screens without -v.
#include <gmock/gmock.h>

#include "controller/cli/exit_code.h"
#include "controller/cli/render/repair.h"
#include "controller/cli/render/rollout.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/short/short_ending.h"
#include "controller/cli/render/short/short_plan.h"
#include "controller/cli/render/short/step_log.h"
#include "tests/golden/cli_fixtures.h"
#include "tests/golden/golden.h"
#include "tests/golden/parse.h"

namespace drover::golden {
namespace {

using ::testing::HasSubstr;

v1::Rollout OneNode(const std::string& more) {
  return With(Parse<v1::Rollout>(R"pb(
                id: "7f3c9a1e"
                cluster: "search"
                kind: ROLLOUT_KIND_UPGRADE
                strategy: STRATEGY_FULL
                from_version: "2.19.6"
                to_version: "3.8.0"
                members {
                  member {
                    name: "697ebfc37982"
                    display_name: "opensearch"
                    host: "localhost"
                    service: "opensearch"
                  }
                })pb"),
              more);
}

std::string ShortEnding(const v1::Rollout& rollout, const v1::Cluster* cluster) {
  return cli::Print(cli::RenderShortEnding(rollout, cluster, ".", At(80)), At(80));
}

TEST(ShortScreens, APlanNamesTheBreakingChangesThatItCrosses) {
  const auto screen = [](const std::string& from) {
    const auto plan =
        Parse<v1::Plan>("from_version: '" + from +
                        "' to_version: '2.19.4' startable: true members {roles: 'data'}");
    return cli::Print(cli::RenderShortPlan(plan, At(0)), At(0));
  };
  EXPECT_THAT(screen("2.9.0"), HasSubstr("breaking changes in 2.18 and 2.19 that no check covers"));
  EXPECT_THAT(screen("2.19.1"), ::testing::Not(HasSubstr("breaking")));
}

TEST(ShortScreens, NoTierNumberAndNoAddressThroughAnAgent) {
  EXPECT_EQ(cli::WithoutInternalNames({}).rewrite(
                "from replicas (tier 1), or --tier 3; agent+https://h1/search/os:9200 is silent"),
            "from replicas, or --tier 3; os on h1 is silent");
}

TEST(ShortScreens, APlanAndABlockedOne) {
  Expect("cli/short_plan.txt",
         cli::Print(cli::RenderShortPlan(PlanWithCompanions(), At(80)), At(80)));
  Expect("cli/short_plan_blocked.txt",
         cli::Print(cli::RenderShortPlan(BlockedPlan(), At(80)), At(80)));
}

TEST(ShortScreens, AFleetNamesItsNodesAndItsCluster) {
  cli::View view = At(80);
  view.in_fleet = true;
  Expect("cli/short_plan_fleet.txt",
         cli::Print(cli::RenderShortPlan(PlanWithCompanions(), view), view));
  v1::Rollout rollout = OneNode("state: ROLLOUT_STATE_ROLLING");
  rollout.mutable_members(0)->mutable_wait()->set_reason("waits for its agent");
  const v1::MemberProgress node = rollout.members(0);
  for (int i = 1; i < 100; ++i) *rollout.add_members() = node;
  EXPECT_THAT(cli::Print(cli::RenderRunningStep(rollout, view), view),
              HasSubstr("opensearch waits for its agent\n  ◷ and 96 more"));
  const v1::Cluster down;
  EXPECT_THAT(cli::Print(cli::RenderShortEnding(PausedAtCrash(), &down, "", view), view),
              HasSubstr("search-prod is DOWN"));
}

TEST(ShortScreens, AFailureSaysWhetherSearchIsUpThenWhyThenWhatToDo) {
  const v1::Rollout refused = OneNode(R"pb(
    state: ROLLOUT_STATE_FAILED
    refusal: ERROR_REASON_REFUSED_BY_CHECK
    reason: "the trial start failed, so nothing was stopped: 697ebfc37982: unknown setting [a.b]"
    checks {
      id: "T1"
      verdict: VERDICT_BLOCK
      evidence: "697ebfc37982: unknown setting [a.b]"
      remedy: "fix the cause and try again"
    }
    actions {
      kind: ACTION_KIND_OTHER
      purpose: ACTION_PURPOSE_SHOW
      command: "drover rollout show 7f3c9a1e"
    })pb");
  const auto up = Parse<v1::Cluster>(R"pb(version: "2.19.6" health: "yellow")pb");
  Expect("cli/short_refused.txt", ShortEnding(refused, &up));
  const v1::Cluster down;
  Expect("cli/short_paused.txt", ShortEnding(PausedAtCrash(), &down));
  EXPECT_THAT(ShortEnding(refused, nullptr), HasSubstr("could not be checked"));
}

TEST(ShortScreens, ARollbackThatLeavesAServiceDownIsNoCleanSuccess) {
  const v1::Rollout rollout = OneNode(R"pb(
    kind: ROLLOUT_KIND_ROLLBACK
    state: ROLLOUT_STATE_ROLLED_BACK
    problems { text: "app has exited" })pb");
  EXPECT_THAT(ShortEnding(rollout, nullptr), HasSubstr("not everything works.\n  app has exited"));
  EXPECT_EQ(cli::ExitOf(rollout), cli::Exit::kProblems);
}

TEST(ShortScreens, APullShowsBytesAndTheTimeLeft) {
  v1::Rollout rollout = OneNode("state: ROLLOUT_STATE_PREFETCHING");
  v1::Cell& cell = *rollout.mutable_members(0)->add_cells();
  cell = Parse<v1::Cell>(
      "column: COLUMN_PREFETCH state: CELL_STATE_RUNNING bytes_done: 200000000 bytes_total: "
      "800000000");
  cell.mutable_started_at()->set_seconds(kNow - 10);
  EXPECT_THAT(cli::Print(cli::RenderRunningStep(rollout, At(80)), At(80)),
              HasSubstr("opensearch: 200 MB of 800 MB, about 30 s left"));
}

TEST(ShortScreens, ARootCauseIsSaidOnceAndReplacesTheLog) {
  v1::Rollout rollout = With(PausedAtCrash(), R"pb(
    reason: "os-2 has exited with code 1: Failed to bind"
    pause_cause: PAUSE_CAUSE_FAILURE
    actions {
      purpose: ACTION_PURPOSE_RETRY
      command: "drover rollout resume 7f3c9a1e"
      cost: "fails again unless the cause is fixed"
    }
    actions {
      purpose: ACTION_PURPOSE_WAIVE_UNDO
      command: "drover rollout waive-undo 7f3c9a1e --reason TEXT"
    })pb");
  for (v1::MemberProgress& node : *rollout.mutable_members()) {
    if (!node.has_failure()) continue;
    *node.mutable_failure() = Parse<v1::MemberFailure>(R"pb(
      step: MEMBER_STATE_JOINED
      reason: "has exited with code 1"
      cause: "exited"
      root_cause: "Failed to bind"
      log_lines: "closed")pb");
  }
  const auto cluster = Parse<v1::Cluster>(R"pb(
    version: "2.17.1"
    verdict { state: "impaired" text: "is up on 2 of 3 nodes; 3 shards have one copy" })pb");
  Expect("cli/short_root_cause.txt", ShortEnding(rollout, &cluster));
  Expect("cli/rollout_root_cause.txt", cli::Print(cli::RenderRollout(rollout, At(100)), At(100)));
}

TEST(ShortScreens, TheHealthyTimeIsPlannedAndCountedDown) {
  const v1::Plan plan = With(PlanWithCompanions(), "min_healthy_time { seconds: 60 }");
  EXPECT_THAT(cli::Print(cli::RenderShortPlan(plan, At(80)), At(80)),
              HasSubstr("must stay healthy for 1 min"));
  v1::Rollout rollout = OneNode(
      "state: ROLLOUT_STATE_ROLLING wait { reason: 'os-2 to stay healthy' fixed_length: true }");
  rollout.mutable_wait()->mutable_until()->set_seconds(ToUnixMillis(At(80).now) / 1000 + 40);
  EXPECT_THAT(cli::Print(cli::RenderRunningStep(rollout, At(80)), At(80)),
              HasSubstr("waits for os-2 to stay healthy; 40 s left"));
}

TEST(ShortScreens, AnEndingGivesTheDowntimeOfADataMoveToo) {
  v1::Rollout rollout = Parse<v1::Rollout>(R"pb(
    kind: ROLLOUT_KIND_UPGRADE
    state: ROLLOUT_STATE_SUCCEEDED
    strategy: STRATEGY_FULL
    to_version: "2.19.4"
    summary {
      downtime {
        began_at { seconds: 100 }
        ended_at { seconds: 129 }
        written_indexes: "logs"
      }
    })pb");
  const auto ending = [&rollout] {
    return cli::Print(cli::RenderShortEnding(rollout, nullptr, ".", At(200), Millis(40'200)),
                      At(200));
  };
  EXPECT_THAT(ending(), HasSubstr("Search was down for 29 s, from 1970-01-01 00:01:40Z to "
                                  "1970-01-01 00:02:09Z. Before that, the data move caused 41 s"));
  EXPECT_THAT(ending(), HasSubstr("There were writes to logs. Clients that do not retry"));
  rollout.set_repair(true);
  rollout.clear_summary();
  EXPECT_THAT(ending(), HasSubstr("Search is up, on 2.19.4. The data move caused 41 s"));
}

TEST(ShortScreens, ARepairShowsANodeThatRunsButIsUnhealthy) {
  const auto found = Parse<v1::PlanRepairResponse>(
      "unhealthy_nodes { summary: 'os has crashed once' cause: 'heap' }");
  EXPECT_THAT(cli::Print(cli::RenderDiagnosis(found, At(80)), At(80)),
              ::testing::MatchesRegex("os has crashed once.\n  Cause +heap\n"));
}

}  // namespace
}  // namespace drover::golden
