// Every screen and listing of the CLI, as an operator sees it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/cli/output.h"
#include "controller/cli/render/event.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/operators.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/rollout.h"
#include "controller/cli/render/status.h"
#include "tests/golden/cli_fixtures.h"
#include "tests/golden/golden.h"
#include "tests/golden/parse.h"

namespace drover::golden {
namespace {

using cli::View;

void ExpectRollout(const std::string& file, const v1::Rollout& rollout, const View& view) {
  Expect("cli/" + file, cli::Print(cli::RenderRollout(rollout, view), view));
}

// Each up to the end of its clause or column.
std::vector<std::string> CommandsIn(const std::string& screen) {
  std::vector<std::string> commands;
  for (const char* start : {"drover ", "docker ", "GET ", "PUT ", "POST ", "DELETE "}) {
    for (size_t at = 0; (at = screen.find(start, at)) != std::string::npos; ++at) {
      size_t end = screen.find_first_of(";)\n", at);
      for (const char* stop : {", ", ". ", ": ", "  "}) end = std::min(end, screen.find(stop, at));
      // Prose may follow a path.
      const size_t path_end = screen.find(' ', screen.find(' ', at) + 1);
      if (*start != 'd' && screen.compare(std::min(path_end, end), 2, " {") != 0)
        end = std::min(end, path_end);
      commands.push_back(screen.substr(at, end - at));
    }
  }
  return commands;
}

TEST(Screens, NoneBreaksOrCutsACommandAtAnyWidth) {
  size_t checked = 0;
  const auto check = [&checked](const auto& render) {
    const std::vector<std::string> commands = CommandsIn(cli::Print(render(At(0)), At(0)));
    checked += commands.size();
    for (int width = 20; width <= 120; width += 5) {
      for (const int height : {0, 200}) {
        View view = At(width);
        view.height = height;
        const std::string screen = cli::Print(render(view), view);
        for (const std::string& command : commands)
          EXPECT_THAT(screen, ::testing::HasSubstr(command)) << width << " columns";
      }
    }
  };
  for (const v1::Rollout& rollout :
       {Running(), Snapshotting(), Paused(), PausedAtCrash(), PausedAtTierZero(), Failed(),
        Succeeded(), Aborted(), AtCompanions(), Restarting()})
    check([&rollout](const View& view) { return cli::RenderRollout(rollout, view); });
  for (const v1::Plan& plan :
       {GoodPlan(), BlockedPlan(), RestartPlan(), PlanWithCompanions(), HopsPlan()})
    check([&plan](const View& view) { return cli::RenderPlan(plan, view); });
  EXPECT_GT(checked, 10U);
}

TEST(WatchScreen, Running) { ExpectRollout("rollout_running.txt", Running(), At(118)); }
TEST(WatchScreen, RunningInColour) {
  ExpectRollout("rollout_running_colour.txt", Running(), At(118, true));
}
TEST(WatchScreen, RunningWithoutATerminal) {
  ExpectRollout("rollout_running_no_width.txt", Running(), At(0));
}
TEST(WatchScreen, RunningAtEightyColumns) {
  ExpectRollout("rollout_running_80.txt", Running(), At(80));
}
TEST(WatchScreen, RunningAtFortyColumns) {
  ExpectRollout("rollout_running_40.txt", Running(), At(40));
}
TEST(WatchScreen, Snapshotting) { ExpectRollout("rollout_snapshot.txt", Snapshotting(), At(118)); }
TEST(WatchScreen, Paused) { ExpectRollout("rollout_paused.txt", Paused(), At(118)); }
TEST(WatchScreen, PausedAtCrash) {
  ExpectRollout("rollout_paused_crash.txt", PausedAtCrash(), At(118));
}
TEST(WatchScreen, PausedAtTierZero) {
  ExpectRollout("rollout_paused_tier_zero.txt", PausedAtTierZero(), At(118));
}
TEST(WatchScreen, Failed) { ExpectRollout("rollout_failed.txt", Failed(), At(118)); }
TEST(WatchScreen, FailedAtFiftyColumns) {
  ExpectRollout("rollout_failed_50.txt", Failed(), At(50));
}
TEST(WatchScreen, Succeeded) { ExpectRollout("rollout_succeeded.txt", Succeeded(), At(118)); }
TEST(WatchScreen, Aborted) { ExpectRollout("rollout_aborted.txt", Aborted(), At(118)); }

TEST(WatchScreen, AtCompanions) {
  ExpectRollout("rollout_companions.txt", AtCompanions(), At(118));
}

TEST(WatchScreen, Restarting) { ExpectRollout("rollout_restarting.txt", Restarting(), At(118)); }

// As in a full stop.
TEST(WatchScreen, MembersThatWaitForTheSameShareALine) {
  v1::Rollout rollout = Running();
  v1::Wait wait = rollout.members(1).wait();
  wait.set_reason("its shards to recover");
  wait.set_ends_when("the cluster is green");
  for (v1::MemberProgress& member : *rollout.mutable_members()) *member.mutable_wait() = wait;
  ExpectRollout("rollout_shared_wait.txt", rollout, At(118));
}

TEST(WatchScreen, LowTerminalSumsUpMembers) {
  View view = At(118);
  view.height = 16;
  ExpectRollout("rollout_large_low.txt", Large(), view);
}

TEST(WatchScreen, LostConnectionIsAtTheBottom) {
  View view = At(118);
  view.notice = "connection to the controller lost; connecting again, try 3 of 10 (4.0 s)";
  ExpectRollout("rollout_lost.txt", Running(), view);
}

TEST(WatchScreen, EndingAlone) {
  Expect("cli/rollout_ending.txt", cli::Print(cli::RenderEnding(Failed(), At(0)), At(0)));
}

TEST(Plan, Good) {
  Expect("cli/plan.txt", cli::Print(cli::RenderPlan(GoodPlan(), At(100)), At(100)));
}

TEST(Plan, GoodWithAllChecks) {
  View view = At(100);
  view.verbose = true;
  Expect("cli/plan_verbose.txt", cli::Print(cli::RenderPlan(GoodPlan(), view), view));
}

TEST(Plan, SeveralHops) {
  Expect("cli/plan_hops.txt", cli::Print(cli::RenderPlan(HopsPlan(), At(100)), At(100)));
}

TEST(Plan, Blocked) {
  Expect("cli/plan_blocked.txt", cli::Print(cli::RenderPlan(BlockedPlan(), At(100)), At(100)));
}

TEST(Plan, BlockedInColour) {
  const View view = At(100, true);
  Expect("cli/plan_blocked_colour.txt", cli::Print(cli::RenderPlan(BlockedPlan(), view), view));
}

TEST(Plan, Companions) {
  const View view = At(100);
  Expect("cli/plan_companions.txt", cli::Print(cli::RenderPlan(PlanWithCompanions(), view), view));
}

TEST(Plan, Restart) {
  Expect("cli/plan_restart.txt", cli::Print(cli::RenderPlan(RestartPlan(), At(100)), At(100)));
}

TEST(Listing, Status) {
  Expect("cli/status.txt", cli::Print(cli::RenderStatus(Status(), At(0)), At(0)));
}

TEST(Listing, StatusOfAFleetIsOneScreen) {
  cli::StatusData status = Status();
  for (int i = 0; i < 60; ++i) {
    *status.hosts.add_hosts() = status.hosts.hosts(0);
  }
  for (int i = 0; i < 200; ++i) {
    v1::Cluster& cluster = *status.clusters.add_clusters();
    cluster = status.clusters.clusters(0);
    cluster.set_name("logs-" + std::to_string(i));
    if (i == 7) cluster.set_problem("https://10.0.0.11:9200: no connection: Connection refused");
  }
  status.attention = Parse<v1::GetAttentionResponse>(R"pb(
    items {
      severity: SEVERITY_CRITICAL
      summary: "logs-7 is unreachable"
      reason: "Connection refused"
      command: "drover cluster show logs-7"
    }
    items {
      severity: SEVERITY_WARNING
      subject: "rollout 5e21c0aa"
      rollout_id: "5e21c0aa"
      summary: "logs-9: restart failed"
      dismissible: true
    }
    items { severity: SEVERITY_UNKNOWN summary: "the agent of h3 is disconnected" }
  )pb");
  for (v1::Cluster& cluster : *status.clusters.mutable_clusters()) {
    if (cluster.name() == "logs-9") *cluster.add_attention() = status.attention->items(1);
  }
  Expect("cli/status_fleet_80.txt", cli::Print(cli::RenderStatus(status, At(80)), At(0)));
}

TEST(Listing, Operators) {
  v1::ListOperatorsResponse response = Parse<v1::ListOperatorsResponse>(R"pb(
    operators {
      name: "alice"
      role: ROLE_ADMIN
      created_at { seconds: 1795390000 }
      certificate_ends { seconds: 1803166000 }
      created_by: "root"
    }
    operators {
      name: "bob"
      role: ROLE_VIEWER
      created_at { seconds: 1787614000 }
      certificate_ends { seconds: 1795390000 }
      created_by: "alice"
    }
    operators {
      name: "web"
      role: ROLE_OPERATOR
      created_at { seconds: 1795390000 }
      certificate_ends { seconds: 1803166000 }
      created_by: "root"
      revoked_at { seconds: 1795399000 }
    })pb");
  Expect("cli/operators.txt", cli::Print(cli::RenderOperators(response.operators(), At(0)), At(0)));
}

TEST(Listing, EmptyOnesSayHowToBegin) {
  cli::StatusData data;
  data.address = "unix:///run/drover/control.sock";
  View view = At(0);
  view.in_fleet = true;
  Expect("cli/status_empty.txt", cli::Print(cli::RenderStatus(data, view), view));
}

TEST(Listing, OneCluster) {
  Expect("cli/cluster.txt", cli::Print(cli::RenderCluster(OneCluster(), At(0)), At(0)));
}

TEST(Listing, OneSnapshot) {
  Expect("cli/snapshot.txt", cli::Print(cli::RenderSnapshot(OneSnapshot(), At(0)), At(0)));
}

TEST(Output, EventLine) {
  Expect("cli/event.txt", cli::Print({cli::RenderEvent(OneEvent(), true)}, At(0)));
}

TEST(Output, EventJson) { Expect("cli/event.ndjson", cli::EventJson(OneEvent()) + "\n"); }

// Where a time stands among the other keys depends on Protobuf's version.
auto SnapshotWithoutTimes() {
  auto snapshot = OneSnapshot();
  snapshot.clear_started_at();
  snapshot.clear_ended_at();
  return snapshot;
}

TEST(Output, Json) {
  Expect("cli/snapshot.json", cli::ToJson(SnapshotWithoutTimes()));
  EXPECT_THAT(cli::ToJson(OneSnapshot()),
              ::testing::HasSubstr(R"("started_at": "2026-11-21T22:27:25Z")"));
  EXPECT_THAT(cli::ToJson(OneSnapshot()),
              ::testing::HasSubstr(R"("ended_at": "2026-11-21T22:28:26Z")"));
}

TEST(Output, Yaml) {
  Expect("cli/snapshot.yaml", cli::ToYaml(SnapshotWithoutTimes()));
  EXPECT_THAT(cli::ToYaml(OneSnapshot()),
              ::testing::HasSubstr(R"(started_at: "2026-11-21T22:27:25Z")"));
  EXPECT_THAT(cli::ToYaml(OneSnapshot()),
              ::testing::HasSubstr(R"(ended_at: "2026-11-21T22:28:26Z")"));
}

}  // namespace
}  // namespace drover::golden
