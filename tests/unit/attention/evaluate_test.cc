#include "controller/attention/evaluate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "controller/attention/rules.h"
#include "tests/unit/attention/attention_fixture.h"

namespace drover::attention {
namespace {

using std::chrono::days;
using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST_F(AttentionTest, AClusterWithoutACurrentCheckIsUnknown) {
  EXPECT_EQ(Kinds(), "");
  logs_.sample.reset();
  EXPECT_EQ(Kinds(), "cluster_unknown?");
  Check(seconds(1));
  state_.now += minutes(6);
  EXPECT_EQ(Kinds(), "cluster_unknown");
  EXPECT_EQ(result_.list.clusters_by_health().at("unknown"), 1U);
}

TEST_F(AttentionTest, AFailedPatchIsListedForAsLongAsTheClusterIsBehind) {
  logs_.rejected_patch = "2.17.2";
  logs_.rejected_by = "r1";
  EXPECT_EQ(Kinds(), "cluster_held_back");
  DismissFirst();
  EXPECT_EQ(Kinds(), "");
  logs_.rejected_by = "r2";
  EXPECT_EQ(Kinds(), "cluster_held_back");
  Check(seconds(1), "green", 3, "2.17.3");
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, ANodesCertificateIsListedUntilItIsRenewed) {
  const auto check = [this](const std::string& text) {
    logs_.sample = NextSample(logs_, Proto<pb::Cluster>("health: 'green' " + text), state_.now);
    return Kinds();
  };
  const std::string all = "nodes: ['n1', 'n2', 'n3'] ";
  EXPECT_EQ(check(all + "expiring_certificate {node: 'n1' expires_at {seconds: 1}}"),
            "certificate_expiring");
  EXPECT_THAT(result_.list.items(0).summary(), HasSubstr("node n1 in logs expired"));
  EXPECT_THAT(check("nodes: ['n1']"), HasSubstr("certificate_expiring"));
  EXPECT_EQ(check(all), "");
}

TEST_F(AttentionTest, AWriteBlockIsListedUntilTheClusterSaysThatItIsGone) {
  const auto check = [this](const std::string& more) {
    logs_.sample = NextSample(
        logs_, Proto<pb::Cluster>("nodes: ['n1', 'n2', 'n3'] health: 'green' " + more), state_.now);
    return Kinds();
  };
  EXPECT_EQ(check("write_blocks: 'the flood-stage block on logs'"), "cluster_writes_blocked");
  EXPECT_EQ(check(""), "cluster_writes_blocked");
  EXPECT_EQ(check("write_blocks: ''"), "");
}

TEST_F(AttentionTest, ADashboardsOfAnotherMinorVersionIsListedUnlessARolloutIsOpen) {
  Check(seconds(1));
  logs_.dashboards.emplace_back().only_patch = true;
  EXPECT_EQ(Kinds(), "");
  logs_.dashboards.emplace_back();
  EXPECT_EQ(Kinds(), "cluster_dashboards_version");
  logs_.rollouts.emplace_back();
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, ANodeThatTheFileDoesNotListIsAnItemOfItsOwn) {
  const auto check = [this](const std::string& more) {
    state_.now += seconds(5);
    logs_.sample = NextSample(
        logs_, Proto<pb::Cluster>("nodes: ['n1', 'n2', 'n3', 'n4'] unlisted_nodes: 'n4' " + more),
        state_.now);
  };
  check("health: 'green'");
  EXPECT_EQ(Kinds(), "cluster_node_unlisted?");
  EXPECT_TRUE(HealthCheckIsDue(logs_, seconds(30), state_.now + seconds(5)));
  check("health: 'green'");
  EXPECT_EQ(Kinds(), "cluster_node_unlisted");
  EXPECT_THAT(First().reason(), HasSubstr("its file does not list n4"));
  for (int i = 0; i < 2; ++i) check("health: 'red'");
  EXPECT_EQ(Kinds(), "cluster_red! cluster_node_unlisted");
  for (int i = 0; i < 2; ++i) Check(seconds(5), "", 0, "");
  EXPECT_EQ(Kinds(), "cluster_unreachable! cluster_node_unlisted?") << "it is not known to be over";
  Check(seconds(5));
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, ASecondCheckConfirmsAFaultAndAGoodOneEndsIt) {
  Check(seconds(30), "yellow", 2);
  EXPECT_EQ(Kinds(), "cluster_node_missing?");
  EXPECT_FALSE(HealthCheckIsDue(logs_, seconds(30), state_.now + seconds(4)));
  EXPECT_TRUE(HealthCheckIsDue(logs_, seconds(30), state_.now + seconds(5)));
  Check(seconds(5), "yellow", 2);
  EXPECT_EQ(Kinds(), "cluster_node_missing");
  EXPECT_EQ(First().reason(), "2 of 3 nodes are present; missing: n3");
  for (int i = 0; i < 2; ++i) Check(seconds(5), "red");
  EXPECT_EQ(Kinds(), "cluster_red!");
  for (int i = 0; i < 2; ++i) Check(seconds(5), "", 0, "");
  EXPECT_EQ(Kinds(), "cluster_unreachable!");
  for (int i = 0; i < 2; ++i) Check(seconds(5), "green", 3, "2.17.1, 2.19.4");
  EXPECT_EQ(Kinds(), "cluster_mixed_versions");
  Check(seconds(5), "yellow");
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, ARunningRolloutExplainsOnlyItsOwnBatch) {
  SetRollout("ROLLING");
  for (int i = 0; i < 2; ++i) Check(minutes(3), "yellow", 2);
  EXPECT_EQ(Kinds(), "");
  for (int i = 0; i < 2; ++i) Check(minutes(3), "yellow", 1);
  EXPECT_EQ(Kinds(), "cluster_node_missing");
  logs_.downtime_planned = true;
  EXPECT_EQ(Kinds(), "");
  SetRollout("PAUSED", "holds {cause: PAUSE_CAUSE_FAILURE}");
  EXPECT_EQ(Kinds(), "rollout_paused! cluster_unknown?");
  EXPECT_TRUE(HealthCheckIsDue(logs_, seconds(30), state_.now));
  for (int i = 0; i < 2; ++i) Check(seconds(5), "yellow", 2);
  SetRollout("ROLLING");
  Check(seconds(5), "yellow", 2);
  EXPECT_EQ(Kinds(), "cluster_node_missing") << "a resume does not bring the node back";
}

// n1 on h1 was stopped at second 1000.
constexpr char kNodeDown[] =
    "members {member {name: 'n1' host: 'h1'} state: MEMBER_STATE_JOINED cells {column: COLUMN_STOP "
    "started_at {seconds: 1000}}} ";

TEST_F(AttentionTest, DowntimeFarBeyondThePlanIsCritical) {
  SetRollout("ROLLING", kNodeDown);
  logs_.downtime_planned = true;
  logs_.expected_downtime = seconds(66);
  Check(minutes(3), "", 0, "");
  EXPECT_EQ(Kinds(), "");
  Check(seconds(30), "", 0, "");
  EXPECT_EQ(Kinds(), "cluster_unreachable!");
  EXPECT_THAT(First().reason(), HasSubstr("rollout r1 planned a downtime of 66 s"));
}

TEST_F(AttentionTest, ARollbackThatCannotFinishIsCriticalAlthoughTheClusterIsGreen) {
  SetRollout("FINISHING", std::string(kNodeDown) + "wait {since {seconds: 1060}}");
  logs_.rollouts.front().set_kind(pb::ROLLOUT_KIND_ROLLBACK);
  logs_.downtime_planned = true;
  Check(minutes(2));
  EXPECT_EQ(Kinds(), "");
  Check(minutes(2));
  EXPECT_EQ(Kinds(), "rollout_late!");
}

TEST_F(AttentionTest, ARunningRolloutDoesNotHideRestrictedAllocationForLong) {
  SetRollout("ROLLING", std::string(kNodeDown) + "changed_settings: 'allocation primaries'");
  Check(minutes(11));
  EXPECT_EQ(Kinds(), "");
  Check(minutes(2));
  EXPECT_EQ(Kinds(), "rollout_settings!");
}

TEST_F(AttentionTest, ACordonDoesNotHideAHostOnWhichARolloutHasANodeDown) {
  state_.hosts = {{"h1", false, true, "", Time(), state_.now + days(90)}};
  EXPECT_EQ(Kinds(), "");
  SetRollout("ROLLING", kNodeDown);
  EXPECT_EQ(Kinds(), "host_disconnected");
  EXPECT_THAT(First().reason(), HasSubstr("rollout r1 of logs has stopped n1 there"));
}

TEST_F(AttentionTest, EveryHoldButACampaignsNeedsAttention) {
  const std::string held = "holds {cause: PAUSE_CAUSE_CAMPAIGN} ";
  SetRollout("PAUSED", held);
  EXPECT_EQ(Kinds(), "");
  SetRollout("PAUSED", held + "holds {cause: PAUSE_CAUSE_RULE denied_by: 'CHG1'}");
  EXPECT_EQ(Kinds(), "rollout_approval");
  EXPECT_THAT(First().summary(), HasSubstr("denied approval by CHG1"));
  SetRollout("PAUSED", held + "holds {cause: PAUSE_CAUSE_OPERATOR}");
  EXPECT_EQ(Kinds(), "rollout_paused");
  EXPECT_THAT(First().summary(), ::testing::EndsWith("is paused")) << "not in batch 0";
  EXPECT_FALSE(First().dismissible());
  SetRollout("RESTORING", "holds {cause: PAUSE_CAUSE_FAILURE}");
  EXPECT_EQ(Kinds(), "rollout_paused?");
}

TEST_F(AttentionTest, AnAbortThatCannotFinishNeedsAttention) {
  SetRollout("RESTORING", "wait {since {seconds: 1000} reason: 'the cluster: 403'}");
  Check(days(1));
  EXPECT_EQ(Kinds(), "rollout_late");
}

TEST_F(AttentionTest, AFailureStaysUntilTheTargetIsReachedAndDoesNotReturn) {
  SetRollout("FAILED", "ended_at {seconds: 1000}");
  Check(days(400));
  EXPECT_EQ(Kinds(), "rollout_failed");
  Check(seconds(1), "green", 2, "2.19.4");
  EXPECT_EQ(Kinds(), "rollout_failed cluster_node_missing?");
  Check(seconds(1), "green", 3, "2.19.4");
  EXPECT_EQ(Kinds(), "");
  Check(seconds(1), "", 0, "");
  EXPECT_EQ(Kinds(), "cluster_unreachable?");
}

TEST_F(AttentionTest, AFailureAfterTheLastNodeStaysUntilDismissed) {
  SetRollout("FAILED", "ended_at {seconds: 1000}");
  logs_.rollouts[0].mutable_members(0)->set_state(pb::MEMBER_STATE_DONE);
  Check(seconds(1), "green", 3, "2.19.4");
  ASSERT_EQ(Kinds(), "rollout_failed");
  DismissFirst();
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, LateWaitsAndChangedSettings) {
  SetRollout("ROLLING",
             "changed_settings: 'x' members {wait {since {seconds: 1000} until {seconds: 1600}}}");
  Check(minutes(7));
  EXPECT_EQ(Kinds(), "");
  Check(minutes(1));
  EXPECT_EQ(Kinds(), "rollout_late");
  SetRollout("ABORTED", "changed_settings: 'x' ended_at {seconds: 1000}");
  Check(seconds(1));
  ASSERT_EQ(Kinds(), "rollout_settings!");
  DismissFirst();
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, APendingUndoIsListedOnceItLasts) {
  const std::string undo = "pending_undo {text: 'waits for h2' since {seconds: 1000}}";
  SetRollout("ROLLING", undo);
  Check(seconds(1));
  EXPECT_EQ(Kinds(), "");
  SetRollout("ABORTED", undo + " ended_at {seconds: 1000}");
  Check(minutes(1));
  ASSERT_EQ(Kinds(), "rollout_undo");
  EXPECT_EQ(First().reason(), "waits for h2");
  EXPECT_FALSE(First().dismissible());
}

TEST_F(AttentionTest, ADrainedHostNeedsAttentionOnlyOnceItsHoldIsOverdue) {
  state_.hosts = {{"h1", false, false, "", Time(), state_.now + days(60)}};
  SetRollout("ROLLING", "drain {host: 'h1' clusters: 'logs' state: DRAIN_STATE_DRAINED}");
  Check(minutes(10), "yellow", 2);
  EXPECT_EQ(Kinds(), "");
  EXPECT_THAT(MetricsText(state_, result_.list),
              HasSubstr(R"(drover_host_drain{host="h1",state="drained"} 1)"));

  state_.hosts[0].connected = true;
  SetRollout("PAUSED", "drain {host: 'h1' clusters: 'logs' state: DRAIN_STATE_OVERDUE}");
  EXPECT_THAT(Kinds(), HasSubstr("host_hold_overdue!"));
  EXPECT_EQ(First().host(), "h1");
  EXPECT_FALSE(First().dismissible());
}

TEST_F(AttentionTest, ADrainExplainsOnlyTheContainersOfAServiceThatItHolds) {
  logs_.spec.service.emplace();
  SetRollout("ROLLING", "drain {host: 'h3' clusters: 'logs' state: DRAIN_STATE_DRAINED}");
  for (int i = 0; i < 2; ++i) Check(minutes(3), "red", 2);
  EXPECT_EQ(Kinds(), "");
  Check(minutes(3), "red", 1);
  EXPECT_EQ(Kinds(), "cluster_red!");
}

TEST_F(AttentionTest, OpenCampaigns) {
  SetCampaign("STOPPED", "FAILED");
  EXPECT_EQ(Kinds(), "campaign_stopped");
  EXPECT_THAT(First().clusters(), ElementsAre("logs"));
  EXPECT_THAT(First().related_clusters(), ElementsAre("other"));
  const std::string text = MetricsText(state_, result_.list);
  for (const char* line :
       {R"(drover_attention{kind="campaign_stopped",severity="warning",cluster="logs",name=""} 1)",
        R"(drover_campaigns{state="stopped"} 1)",
        R"(drover_campaign_clusters{standing="failed"} 1)"}) {
    EXPECT_THAT(text, HasSubstr(line));
  }
  SetCampaign("WAVE", "BLOCKED");
  EXPECT_EQ(Kinds(), "campaign_incomplete");
  EXPECT_FALSE(First().dismissible());
  SetCampaign("ASKING", "WAITING", "wave_awaits_approval: true");
  EXPECT_EQ(Kinds(), "campaign_approval");
  SetCampaign("ASKING", "ASKING paused: true");
  EXPECT_EQ(Kinds(), "") << "the rollout has the item";
  SetCampaign("WAVE", "BUSY opens_at {seconds: 9000}");
  EXPECT_EQ(Kinds(), "campaign_waiting");
  SetCampaign("WAVE", "BUSY opens_at {seconds: 9000} wave: 2");
  EXPECT_EQ(Kinds(), "");
  for (const char* state : {"WAVE", "PAUSED"}) {
    SetCampaign(state, "BUSY");
    EXPECT_EQ(Kinds(), "");
    Check(hours(1));
    EXPECT_EQ(Kinds(), "campaign_waiting");
  }
}

TEST_F(AttentionTest, ACampaignIsIncompleteUntilItsClustersReachTheTarget) {
  for (const char* standing : {"BLOCKED", "UNREACHABLE", "FAILED", "LEFT"}) {
    SetCampaign("DONE", standing, "ended_at {seconds: 1000}");
    EXPECT_EQ(Kinds(), "campaign_incomplete");
    EXPECT_THAT(First().summary(), HasSubstr("1 of 2 clusters at the target"));
  }
  SetRollout("SUCCEEDED",
             "to_version: '2.18.0' started_at {seconds: 900} ended_at {seconds: 1000}");
  EXPECT_EQ(Kinds(), "campaign_incomplete") << "its own first hop";
  SetRollout("SUCCEEDED",
             "kind: ROLLOUT_KIND_RESTART started_at {seconds: 1001} ended_at {seconds: 1002}");
  EXPECT_EQ(Kinds(), "campaign_incomplete");
  SetCampaign("DONE", "BLOCKED", "ended_at {seconds: 1003}", "c2");
  EXPECT_EQ(Kinds(), "campaign_incomplete");
  EXPECT_EQ(First().campaign_id(), "c2");
  Check(seconds(5), "green", 3, "3.1.0");
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, Hosts) {
  state_.started_at = state_.now;
  state_.hosts = {{"h1", false, false, "", Time(), state_.now + days(60)}};
  EXPECT_EQ(Kinds(), "host_disconnected?");
  Check(minutes(1));
  EXPECT_EQ(Kinds(), "host_disconnected");
  EXPECT_THAT(First().related_clusters(), ElementsAre("logs"));
  state_.hosts[0].connected = true;
  state_.hosts[0].engine_error = "connection refused";
  EXPECT_EQ(Kinds(), "host_engine_down");
  state_.hosts[0].cordoned = true;
  EXPECT_EQ(Kinds(), "");
  Check(days(50));
  EXPECT_EQ(Kinds(), "certificate_expiring");
}

TEST_F(AttentionTest, ADismissalAppliesToOneCertificate) {
  state_.operators = {{"web", state_.now, state_.now + days(90)},
                      {"guest", state_.now, state_.now + hours(8)}};
  Check(hours(7));
  EXPECT_EQ(Kinds(), "");
  Check(days(76));
  ASSERT_EQ(Kinds(), "certificate_expiring");
  DismissFirst();
  EXPECT_EQ(Kinds(), "");
  state_.operators[0].expires += days(90);
  Check(days(90));
  EXPECT_EQ(Kinds(), "certificate_expiring");
}

TEST_F(AttentionTest, Notifiers) {
  state_.started_at = state_.now;
  Notifier& web = state_.notifiers["web"];
  EXPECT_EQ(Kinds(), "notifier_silent?");
  Check(minutes(2));
  EXPECT_EQ(Kinds(), "notifier_silent!");
  web.reported_at = state_.now;
  EXPECT_EQ(Kinds(), "");
  web.report = Proto<pb::ReportNotifierRequest>(
      "targets {name: 'ops' problem: '503' failing_since {seconds: 1000}}");
  EXPECT_EQ(Kinds(), "notifier_failing");
  web.locked_out = true;
  EXPECT_EQ(Kinds(), "notifier_silent!");
}

constexpr char kThirdNode[] = "member {name: 'n3' host: 'h3' project: 'p' service: 's'} ";

TEST_F(AttentionTest, ACrashIsListedWithItsCauseUntilItIsDismissed) {
  auto seen = Proto<pb::Cluster>(std::string("health: 'green' nodes: ['n1', 'n2', 'n3'] verdict "
                                             "{nodes_up: 3 text: 'is up'} members {") +
                                 kThirdNode +
                                 "health {verdict: 'impaired' cause: 'crashed' restarts: 2 text: "
                                 "'has crashed 2 times: heap' root_cause: 'heap'}}");
  logs_.sample = NextSample(logs_, seen, state_.now);
  ASSERT_EQ(Kinds(), "cluster_node_unhealthy");
  EXPECT_EQ(First().summary(), "logs: n3 has crashed 2 times");
  EXPECT_EQ(First().reason(), "logs is up\nheap");
  EXPECT_THAT(MetricsText(state_, result_.list),
              HasSubstr(R"(drover_cluster_nodes{cluster="logs",verdict="impaired"} 1)"));
  const std::string done = std::string("members {state: MEMBER_STATE_DONE ") + kThirdNode + "} ";
  SetRollout("ROLLING", done);
  EXPECT_EQ(Kinds(), "");
  SetRollout("SUCCEEDED", done + "ended_at {}");
  logs_.next_steps.Add()->set_command("c");
  ASSERT_EQ(Kinds(), "cluster_node_unhealthy");
  EXPECT_EQ(First().summary(), "logs: n3 has crashed 2 times since the upgrade to 2.19.4");
  EXPECT_EQ(First().command(), "c");
  DismissFirst();
  EXPECT_EQ(Kinds(), "");
  seen.mutable_members(0)->mutable_health()->mutable_started_at()->set_seconds(999);
  logs_.sample = NextSample(logs_, seen, state_.now);
  EXPECT_EQ(Kinds(), "cluster_node_unhealthy");
}

TEST_F(AttentionTest, TheItemOfAMissingNodeGivesItsVerdict) {
  const auto seen = Proto<pb::Cluster>(
      std::string(
          "health: 'green' nodes: ['n1', 'n2'] verdict {nodes_up: 2 text: 'is up'} members {") +
      kThirdNode +
      "health {verdict: 'failed' cause: 'exited' text: 'has exited: x' root_cause: 'x'}}");
  logs_.sample = NextSample(logs_, seen, state_.now);
  ASSERT_EQ(Kinds(), "cluster_node_missing");
  EXPECT_EQ(First().reason(),
            "logs is up\nn3 has exited: x\nIf it is gone for good: drover host add --cluster logs");
  EXPECT_EQ(First().command(), "drover repair logs --plan");
  for (const char* command : {"on", "back"}) logs_.next_steps.Add()->set_command(command);
  ASSERT_EQ(Kinds(), "cluster_node_missing");
  EXPECT_EQ(First().command(), "on");
  EXPECT_EQ(First().next_steps_size(), 2);
}

TEST_F(AttentionTest, AnEmptiedClusterIsCriticalAlthoughItIsGreen) {
  SetRollout("PAUSED");
  logs_.unfinished_restore = {.rollback = "r1", .upgrade = "u1"};
  EXPECT_EQ(Kinds(), "rollout_problem!");
  EXPECT_EQ(First().summary(), "logs: the cluster is empty: the snapshot is not restored");
  EXPECT_EQ(First().command(), "drover rollback logs");
  EXPECT_FALSE(First().dismissible());
  SetRollout("ABORTED", "ended_at {seconds: 1000} problems {text: 'indexes may be missing'}");
  logs_.unfinished_restore = {.rollback = "r1", .upgrade = "u1", .has_ended = true};
  EXPECT_EQ(Kinds(), "rollout_problem!");
  EXPECT_EQ(First().command(), "drover rollback logs");
  DismissFirst();
  EXPECT_EQ(Kinds(), "");
}

TEST_F(AttentionTest, ADismissedProblemOfARolloutHidesNoFaultOfDashboards) {
  SetRollout("SUCCEEDED",
             "ended_at {seconds: 999} problems {service {host: 'h1' project: 'p' service: 'd'}}");
  Check(std::chrono::seconds(1), "green", 3, "2.19.4");
  logs_.dashboards_faults.emplace_back().place = "h1/p/d";
  ASSERT_EQ(Kinds(), "rollout_problem");
  DismissFirst();
  EXPECT_EQ(Kinds(), "cluster_dashboards_unhealthy");
}

TEST_F(AttentionTest, ANodeThatHasExitedNeedsNoSecondCheck) {
  for (const std::string cause : {"not_joined", "exited"}) {
    const auto seen = Proto<pb::Cluster>(
        "health: 'yellow' nodes: ['n1', 'n2'] members {health {verdict: 'failed' cause: '" + cause +
        "'}}");
    logs_.sample = NextSample(logs_, seen, state_.now);
    EXPECT_EQ(Kinds(), cause == "exited" ? "cluster_node_missing" : "cluster_node_missing?");
  }
}

}  // namespace
}  // namespace drover::attention
