#include "agent/compose/inspection/node_runs.h"

#include "agent/compose/trial/trial_watch.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using std::chrono::seconds;

constexpr char kStartedLog[] = "[t][INFO ][o.o.n.Node] [n] started\n";
constexpr char kJoinedLog[] = "[t][INFO ][o.o.c.s.MasterService] cluster-manager node changed {}\n";
constexpr char kFatalLog[] = "uncaught exception in thread [main]\nSettingsException: hunter2\n";

class NodeRunsTest : public HostTest {
 protected:
  NodeRunsTest() {
    node().environment = {"node.name=n", "ADMIN_PASSWORD=hunter2"};
    node().started_at = clock_.now;
    node().pid = 7;
    folder_.Write("proc/7/stat", "7 (java) S 1");
    folder_.Write("proc/7/mountinfo", "1 1 0:1 /containers/c1/hostname /etc/hostname");
    Listen(false);
  }

  ContainerDetail& node() { return engine_.containers.front(); }
  health::NodeRun Read() { return runs_.Read(node(), /*fresh=*/true); }

  // On 9300, and with `http` also on 9200.
  void Listen(bool http) {
    folder_.Write("proc/7/net/tcp", std::string("0: 00000000:2454 0:0 0A\n") +
                                        (http ? "1: 00000000:23F0 0:0 0A\n" : ""));
  }

  void Restart() {
    engine_.earlier_log += std::exchange(engine_.log, "");
    node().state = "running";
    node().exit_code = 0;
    node().started_at = clock_.now += seconds(10);
    ++node().restart_count;
  }

  NodeRuns runs_{{&engine_, &clock_, folder_.At("proc")}};
};

TEST_F(NodeRunsTest, RecognizesNodes) {
  EXPECT_TRUE(LooksLikeNode(node()));
  node().image = "opensearchproject/opensearch-dashboards:2";
  EXPECT_FALSE(LooksLikeNode(node()));
  node().image = "opensearch/shop:1";
  node().environment = {"OPENSEARCH_URL=http://opensearch:9200"};
  EXPECT_FALSE(LooksLikeNode(node()));
  node().mounts = {{"volume", "data", "/v", "/var/lib/wazuh-indexer"}};
  EXPECT_TRUE(LooksLikeNode(node()));
}

TEST_F(NodeRunsTest, AHangTriggersAReportWithoutSecrets) {
  const auto reported = [this] {
    return verbs_->Report().projects(0).services(0).container().run();
  };
  engine_.earlier_log = kFatalLog;
  EXPECT_FALSE(reported().fatal_error());
  engine_.log = kFatalLog;
  clock_.now += seconds(1);
  EXPECT_TRUE(verbs_->WaitForChange(Millis(1)));
  EXPECT_TRUE(reported().fatal_error());
  EXPECT_EQ(reported().root_cause(), "SettingsException: ***");
  clock_.now += seconds(1);
  EXPECT_FALSE(verbs_->WaitForChange(Millis(1)));
}

TEST_F(NodeRunsTest, ReadsTheLogOfAStartedNodeUntilItHasJoined) {
  Listen(true);
  EXPECT_EQ(Read().join_fault, "");
  engine_.log =
      "[t][WARN ][o.o.c.c.ClusterFormationFailureHelper] this node is unhealthy: hunter2\n";
  clock_.now += seconds(1);
  EXPECT_TRUE(runs_.Poll());
  EXPECT_EQ(Read().join_fault, "this node is unhealthy: ***");
  engine_.log += kJoinedLog;
  EXPECT_EQ(Read().join_fault, "");
}

TEST_F(NodeRunsTest, AServingNodeKeepsItsPortsAndItsLogIsReadOnce) {
  engine_.log = kJoinedLog;
  Listen(true);
  EXPECT_TRUE(Read().started);
  Listen(false);
  EXPECT_EQ(Read().listening_ports, (std::set<int>{9200, 9300}));
  EXPECT_EQ(engine_.logs_read, 1);
}

TEST_F(NodeRunsTest, AFailingHealthCheckNamesTheVariableThatItLacks) {
  node().health = "unhealthy";
  node().health_output = "401";
  const auto output = [this](const std::string& test) {
    node().fields[{"Config", "Healthcheck", "Test"}] = test;
    return verbs_->Report().projects(0).services(0).container().health_output();
  };
  EXPECT_EQ(output("curl -u admin:${LOGIN} $HOSTNAME"),
            "401; it uses $LOGIN, which the container lacks");
  EXPECT_EQ(output("A=1; curl -u admin:$ADMIN_PASSWORD $A ${B:-b}"), "401");
}

TEST_F(NodeRunsTest, PollsLessOftenWithAge) {
  clock_.now += seconds(300);
  Read();
  engine_.log = kStartedLog;
  clock_.now += seconds(9);
  EXPECT_FALSE(runs_.Poll());
  clock_.now += seconds(1);
  EXPECT_TRUE(runs_.Poll());
  EXPECT_TRUE(Read().started);
  EXPECT_EQ(Read().listening_ports, std::set<int>{9300});
}

TEST_F(NodeRunsTest, PortsAreUnknownInASharedNetworkOrAShutdown) {
  for (const char* mode : {"host", "container:other"}) {
    node().network_mode = mode;
    EXPECT_FALSE(Read().listening_ports);
  }
  node().network_mode = "bridge";
  engine_.log = std::string(kStartedLog) + "[t][INFO ][o.o.n.Node] [n] stopping ...\n";
  EXPECT_FALSE(Read().listening_ports);
}

TEST_F(NodeRunsTest, AnOldEntrypointHasTheExitCodeOnlyInItsLog) {
  node().state = "exited";
  engine_.log = std::string(kStartedLog) +
                "java.lang.OutOfMemoryError: heap\nOpenSearch exited with code 127\n"
                "Performance analyzer exited with code 143\n";
  const health::NodeRun run = Read();
  EXPECT_EQ(run.last_exit_code, 127);
  EXPECT_EQ(run.root_cause, "java.lang.OutOfMemoryError: heap");
}

TEST_F(NodeRunsTest, ARestartedNodeHasTheCauseOfTheRunThatEnded) {
  engine_.log = std::string(kStartedLog) + "java.lang.OutOfMemoryError: heap\n";
  engine_.past_events = {{"container", "oom", "c1", {}, clock_.now},
                         {"container", "die", "c1", {{"exitCode", "137"}}, clock_.now},
                         {"container", "start", "c1", {}, clock_.now},
                         {"container", "die", "c1", {{"exitCode", "127"}}, clock_.now}};
  Restart();
  engine_.log = std::string(kStartedLog) + "HarmlessException: a\n";
  const health::NodeRun run = Read();
  EXPECT_EQ(run.last_exit_code, 127);
  EXPECT_FALSE(run.last_oom_killed);
  EXPECT_TRUE(run.started_before);
  EXPECT_EQ(run.root_cause, "java.lang.OutOfMemoryError: heap");
}

TEST_F(NodeRunsTest, RemembersAnExitThatTheEngineHasForgotten) {
  node().state = "restarting";
  node().exit_code = 78;
  engine_.log = kFatalLog;
  Read();
  Restart();
  EXPECT_EQ(Read().last_exit_code, 78);
  EXPECT_EQ(Read().root_cause, "SettingsException: ***");
  EXPECT_FALSE(Read().fatal_error || Read().started_before);
}

TEST_F(NodeRunsTest, AFailedStartHasTheEnginesError) {
  node().state = "exited";
  node().exit_code = 143;
  EXPECT_EQ(Read().root_cause, "");
  node().error = "port is already allocated";
  EXPECT_EQ(Read().last_exit_code, 128);
  EXPECT_EQ(Read().root_cause, node().error);
}

TEST_F(NodeRunsTest, AFailedStartHidesTheKillBeforeIt) {
  node().state = "exited";
  node().exit_code = 137;
  EXPECT_EQ(Read().last_exit_code, 137);
  node().error = "port is already allocated";
  EXPECT_EQ(Read().last_exit_code, 128);
}

TEST_F(NodeRunsTest, ASlowLogHoldsUpReportsOnceAndIsReadLater) {
  node().state = "exited";
  engine_.log = kFatalLog;
  engine_.log_result = DeadlineExceeded("slow");
  for (int i = 0; i < 3; ++i, clock_.now += seconds(1)) runs_.Read(node(), /*fresh=*/false);
  EXPECT_EQ(engine_.logs_read, 1);
  engine_.log_result = OkStatus();
  EXPECT_EQ(Read().root_cause, "SettingsException: ***");
}

class TrialWatchTest : public NodeRunsTest {
 protected:
  TrialWatchTest() {
    verb_.set_port(9200);
    verb_.set_ready_text("] started");
  }
  std::optional<v1::TrialRun> At(int second) {
    return watch_.Check(node(), SteadyTime(seconds(second)));
  }

  v1::TrialStart verb_;
  TrialWatch watch_{&engine_, folder_.At("proc"), verb_, SteadyTime(seconds(900))};
};

TEST_F(TrialWatchTest, AFatalErrorEndsItOnceTheCauseIsLogged) {
  engine_.log = "uncaught exception in thread [main]\n";
  EXPECT_FALSE(At(0));
  EXPECT_FALSE(At(3));
  engine_.log = kFatalLog;
  for (int i = 0; i < 200; ++i) engine_.log += "[t][INFO ][o.o.p] [n] tick\n";
  const v1::TrialRun run = At(3).value();
  EXPECT_EQ(run.outcome(), v1::TRIAL_OUTCOME_EXITED);
  EXPECT_TRUE(run.hung());
  EXPECT_THAT(run.log(), testing::Contains("SettingsException: ***"));
  node().state = "exited";
  EXPECT_FALSE(At(3).value().hung());
}

TEST_F(TrialWatchTest, ASlowStartHasAllOfItsTime) {
  EXPECT_FALSE(At(899));
  EXPECT_EQ(At(900).value().outcome(), v1::TRIAL_OUTCOME_TIMED_OUT);
}

TEST_F(TrialWatchTest, ReportsPluginsIfTheLogListsThem) {
  Listen(true);
  EXPECT_FALSE(At(0).value().plugins_known());
  engine_.log = "[t][INFO ][o.o.p.PluginsService] [n] loaded plugin [analysis-icu]\n";
  EXPECT_THAT(At(0).value().plugins(), testing::ElementsAre("analysis-icu"));
}

}  // namespace
}  // namespace drover::agent
