// Every place that judges a node comes to the same verdict.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/driver/campaigns/campaign_views.h"
#include "controller/rollout/planning/health/cluster_health.h"
#include "controller/rollout/repair/diagnosis.h"
#include "controller/rollout/trial/trial_verdict.h"
#include "tests/unit/rollout/harness.h"

namespace drover::rollout::testing {
namespace {

using health::Cause;
using health::State;
using ::testing::HasSubstr;

constexpr Millis kHealthyTime{60'000};
constexpr char kLogged[] = "IllegalStateException: broken";

health::NodeRun Listening() { return {.started = true, .listening_ports = std::set{9200, 9300}}; }

struct WayToFail {
  Cause cause;
  State state;
  bool in_cluster;
  health::ContainerFacts container;
};

void PrintTo(const WayToFail& way, std::ostream* out) { *out << Name(way.cause); }

std::vector<WayToFail> WaysToFail() {
  return {{Cause::kExited,
           State::kFailed,
           false,
           {.state = "exited", .exit_code = 1, .run = {.root_cause = kLogged}}},
          {Cause::kHangs,
           State::kFailed,
           false,
           {.state = "running", .run = {.fatal_error = true, .root_cause = kLogged}}},
          {Cause::kRestartLoop,
           State::kFailed,
           false,
           {.state = "restarting", .exit_code = 1, .restarts = 3, .run = {.root_cause = kLogged}}},
          {Cause::kCrashed,
           State::kImpaired,
           true,
           {.state = "running",
            .restarts = 1,
            .run = {.started = true,
                    .last_exit_code = 127,
                    .started_before = true,
                    .root_cause = kLogged}}},
          {Cause::kOutOfMemory,
           State::kFailed,
           false,
           {.state = "exited", .exit_code = 137, .oom_killed = true}},
          {Cause::kNotJoined, State::kFailed, false, {.state = "running", .run = Listening()}},
          {Cause::kUnreachable,
           State::kFailed,
           true,
           {.state = "running", .run = {.started = true, .listening_ports = std::set{9300}}}},
          {Cause::kDiskFull,
           State::kFailed,
           false,
           {.state = "running",
            .run = {.fatal_error = true, .root_cause = "IOException: No space left on device"}}}};
}

void Show(const health::ContainerFacts& facts, std::optional<ContainerView>* container) {
  ContainerView view = container->value_or(ContainerView());
  view.state = facts.state;
  view.exit_code = facts.exit_code;
  view.restart_count = facts.restarts;
  view.oom_killed = facts.oom_killed;
  view.run = facts.run;
  view.ports = {{"", 9200, 9200}};
  *container = view;
}

World ListeningWorld() {
  World world = HealthyWorld();
  for (auto& [key, project] : world.projects)
    Show({.state = "running", .run = Listening()}, &project.services.front().container);
  AllowReturns(world);
  for (EndpointView& endpoint : world.cluster.endpoints) endpoint.certificate_issuer = "CN=owner";
  return world;
}

// Its order is os-2, os-3, os-1.
Harness WatchedUpgrade(const PlanRequest& request = UpgradeRequest(),
                       const World& world = ListeningWorld()) {
  ClusterSpec spec = HealthySpec();
  spec.rules.min_healthy_time = Rules().min_healthy_time;
  spec.rules.join_timeout = Millis(45'000);
  Harness h(MakePlan(PlanId("7f3c9a1e"), request, spec, world, {}).value(), world);
  h.Ask(Request::kStart);
  return h;
}

void RunTo(Harness& h, const std::string& node, MemberStep step) {
  h.Run([&] { return h.state(node).step == step; });
  ASSERT_EQ(h.state(node).step, step);
}

void RunFor(Harness& h, Millis span) {
  h.Run([&h, until = h.now() + span] { return h.now() >= until; });
}

void Strike(Harness& h, const std::string& node, const WayToFail& way) {
  h.members[node].running = way.in_cluster;
  Show(way.container, &h.members[node].container);
}

MemberFailure FailureOf(const Harness& h, const std::string& node) {
  return h.state(node).failure.value_or(MemberFailure());
}

class WayToFailTest : public ::testing::TestWithParam<WayToFail> {};

TEST(RootCauseTest, NewerDataIsNamedInPlaceOfTheException) {
  const health::ContainerFacts container{
      .state = "exited",
      .exit_code = 1,
      .run = {.root_cause = "IllegalStateException: cannot downgrade a node from [3] to [2]"}};
  EXPECT_EQ(health::JudgeNode({.container = container}).root_cause,
            "its data seems newer than its image: cannot downgrade a node from [3] to [2]");
}

TEST(RootCauseTest, AnUnreadableKeyIsNamedInPlaceOfTheException) {
  const health::ContainerFacts container{
      .state = "exited",
      .exit_code = 1,
      .run = {.root_cause =
                  "IllegalStateException: failed to load plugin class [SecurityPlugin] | "
                  "OpenSearchException[Unable to read the file /config/key.pem. Please make sure "
                  "this files exists and is readable regarding to permissions]"}};
  EXPECT_THAT(health::JudgeNode({.container = container}).root_cause,
              ::testing::StartsWith("it cannot read the file /config/key.pem; check that"));
}

TEST(RedClusterTest, TheVerdictNamesTheIndex) {
  World world = ListeningWorld();
  world.cluster.health.status = "red";
  ShardView& lost = world.cluster.shards.emplace_back();
  lost.index = "orders";
  lost.primary = true;
  EXPECT_THAT(JudgeCluster(HealthySpec(), world).text,
              HasSubstr("the index orders is unavailable"));
}

TEST(RedClusterTest, AnIndexThatRecoversIsNotCalledUnavailable) {
  World world = ListeningWorld();
  world.cluster.health.status = "red";
  world.cluster.shards.resize(2);
  for (ShardView& copy : world.cluster.shards) copy.primary = true;
  world.cluster.shards[0].state = ShardState::kInitializing;
  world.cluster.shards[1].state = ShardState::kUnassigned;
  world.cluster.shards[1].allocation_status = "throttled";
  EXPECT_THAT(JudgeCluster(HealthySpec(), world).text, HasSubstr("indexes are still recovering"));
  world.cluster.shards[1].allocation_status = "no_valid_shard_copy";
  EXPECT_THAT(JudgeCluster(HealthySpec(), world).text, HasSubstr("is unavailable"));
}

TEST(SilentClusterTest, CountsTheNodesWithoutADockerEngine) {
  World world = ListeningWorld();
  world.cluster = {};
  world.cluster_error = "503";
  world.cluster_fault = AccessFault::kNoManager;
  world.hosts[0].engine_error = world.hosts[1].engine_error = "cannot connect";
  EXPECT_EQ(JudgeCluster(HealthySpec(), world).text,
            "has no cluster manager; the Docker Engine of 2 nodes is down");
}

TEST_P(WayToFailTest, EveryPlaceAgrees) {
  const WayToFail& way = GetParam();
  World world = ListeningWorld();
  world.applied_file = HealthySpec();
  for (auto& [key, project] : world.projects)
    project.services.front().node = std::make_shared<NodeFacts>();
  Show(way.container, &Project(world, "h2").services.front().container);
  world.at = Time{} + std::chrono::hours(1);
  if (!way.in_cluster)
    std::erase_if(world.cluster.nodes, [](const NodeView& node) { return node.name == "os-2"; });

  // What status, metrics and the web UI show.
  const ClusterHealth cluster = JudgeCluster(HealthySpec(), world);
  const health::NodeHealth& shown = cluster.nodes[1];
  EXPECT_EQ(shown.state, way.state);
  EXPECT_EQ(shown.cause, way.cause);
  EXPECT_EQ(cluster.state, ClusterState::kImpaired);
  EXPECT_EQ(cluster.nodes_up, way.state == State::kFailed ? 2 : 3);

  const health::NodeHealth diagnosed = Diagnose(HealthySpec(), world).value()[1].health;
  EXPECT_EQ(diagnosed.state, way.state);
  EXPECT_EQ(diagnosed.Text(), shown.Text());
  EXPECT_THAT(driver::WrongWith(world, 3, std::chrono::hours(2)), HasSubstr(shown.Text()));

  // A trial has no network and no restart policy.
  if (shown.needs_start && way.container.restarts == 0) {
    OperationEnd end;
    end.trial = {.outcome = TrialOutcome::kExited,
                 .exit_code = way.container.exit_code,
                 .oom_killed = way.container.oom_killed,
                 .log = {way.container.run.root_cause},
                 .hung = way.container.run.fatal_error};
    EXPECT_EQ(HealthOf(end.trial).Text(), shown.Text());
    EXPECT_EQ(HealthOf(end.trial).cause, way.cause);
    EXPECT_EQ(JudgeTrial(end).verdict, Verdict::kBlock);
  }

  // The waits for the join and the shards, the gate, and the outcome.
  for (const auto& [node, step] :
       {std::pair("os-2", MemberStep::kJoined), std::pair("os-2", MemberStep::kRecovered),
        std::pair("os-2", MemberStep::kDone), std::pair("os-1", MemberStep::kDone)}) {
    SCOPED_TRACE(node + (" " + Name(step)));
    Harness h = WatchedUpgrade();
    RunTo(h, node, step);
    Strike(h, "os-2", way);
    h.after_step = [&h](const Rollout& /*rollout*/) { h.Advance(Millis(100)); };
    h.Run();
    EXPECT_EQ(h.rollout().phase, Phase::kPaused);
    // A loop of a node that has joined is a series of crashes.
    const bool has_served = way.cause == Cause::kRestartLoop && step != MemberStep::kJoined;
    EXPECT_EQ(FailureOf(h, "os-2").cause, has_served ? Cause::kCrashed : way.cause);
    EXPECT_THAT(h.rollout().reason, HasSubstr(shown.root_cause));
    EXPECT_EQ(h.Count("StopService os-3"), std::string(node) == "os-1" ? 1 : 0);
  }
}

INSTANTIATE_TEST_SUITE_P(Health, WayToFailTest, ::testing::ValuesIn(WaysToFail()),
                         [](const auto& way) { return Name(way.param.cause); });

TEST(WatchingTest, OnlyTheFirstDataNodeIsWatchedForAMinute) {
  Harness h = WatchedUpgrade();
  RunTo(h, "os-2", MemberStep::kThaw);
  const Time joined = h.now();
  RunTo(h, "os-3", MemberStep::kFreeze);
  EXPECT_GE(h.now() - joined, kHealthyTime);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
  EXPECT_LT(h.now() - joined, 2 * kHealthyTime);
}

TEST(WatchingTest, TheOptionDelaysTheEndOfAFullRestart) {
  PlanRequest request = UpgradeRequest();
  request.strategy = Strategy::kFull;
  EXPECT_EQ(WatchedUpgrade(request).rollout().plan->min_healthy_time, Millis(0));
  request.min_healthy_time = kHealthyTime;
  Harness h = WatchedUpgrade(request);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
  EXPECT_GE(h.now() - kStart, kHealthyTime);
}

TEST(WatchingTest, ALaterFailureKeepsTheNextNodeOnTheOldVersionAndIsRetriedFirst) {
  Harness h = WatchedUpgrade();
  RunTo(h, "os-3", MemberStep::kLeft);
  Strike(h, "os-2", WaysToFail().front());
  h.Give(ContainersReported{h.Now().reports});
  EXPECT_EQ(h.rollout().phase, Phase::kRestoring);
  h.Run();
  EXPECT_TRUE(h.members["os-3"].running);
  EXPECT_EQ(h.members["os-3"].running_version, kOld);
  h.Ask(Request::kResume);
  RunTo(h, "os-2", MemberStep::kDone);
  EXPECT_EQ(h.Count("StopService os-3"), 1);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(WatchingTest, ANodeWhoseContainerWasRemovedGetsACommand) {
  Harness h = WatchedUpgrade();
  RunTo(h, "os-2", MemberStep::kDone);
  Strike(h, "os-2", {Cause::kNone, State::kStopped, false, {.state = "exited", .exit_code = 143}});
  h.members.at("os-2").container.reset();
  RunFor(h, Millis(35'000));
  EXPECT_THAT(h.rollout().wait.value_or(Wait()).reason, HasSubstr("docker compose up -d "));
}

TEST(WatchingTest, ALostProbeAndARestartByTheOwnerAreNoFailures) {
  Harness h = WatchedUpgrade();
  RunTo(h, "os-2", MemberStep::kDone);
  h.world.cluster.endpoints[1].error = "timed out";
  RunFor(h, Millis(3'000));
  h.world.cluster.endpoints[1].error.clear();
  Strike(h, "os-2", {Cause::kNone, State::kStopped, false, {.state = "exited", .exit_code = 143}});
  RunFor(h, Millis(35'000));
  EXPECT_THAT(h.rollout().wait.value_or(Wait()).reason,
              HasSubstr("is stopped (run on h2: docker start "));
  Strike(h, "os-2", {Cause::kNone, State::kServing, true, {.state = "running"}});
  const Time back = h.now();
  RunTo(h, "os-3", MemberStep::kFreeze);
  EXPECT_GE(h.now() - back, kHealthyTime);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(WatchingTest, AnEndpointCountsOnlyIfItAnsweredBeforeTheStop) {
  for (const MemberStep step : {MemberStep::kPending, MemberStep::kJoined}) {
    Harness h = WatchedUpgrade();
    h.Run([&] { return h.rollout().phase == Phase::kRolling && h.state("os-2").step == step; });
    h.world.cluster.endpoints[1].error = "connection refused";
    h.Run();
    const bool was_down = step == MemberStep::kPending;
    EXPECT_EQ(h.rollout().phase, was_down ? Phase::kSucceeded : Phase::kPaused);
    EXPECT_EQ(FailureOf(h, "os-2").cause, was_down ? Cause::kNone : Cause::kUnreachable);
  }
}

TEST(WatchingTest, TheLastEndpointThatAnswersIsNotStopped) {
  Harness h = WatchedUpgrade();
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  h.world.cluster.endpoints[0].error = h.world.cluster.endpoints[2].error = "connection refused";
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("no other endpoint answers"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST(WatchingTest, AnotherIssuerPausesOnceAndIsNeverAPlainSuccess) {
  Harness h = WatchedUpgrade();
  RunTo(h, "os-2", MemberStep::kJoined);
  for (EndpointView& endpoint : h.world.cluster.endpoints) endpoint.certificate_issuer = "CN=demo";
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("from CN=demo instead of CN=owner"));
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
  EXPECT_EQ(h.rollout().stack.problems.size(), 3U);
}

TEST(WatchingTest, ALostPluginIsNamedAndTheOldVersionReturns) {
  PlanRequest request = UpgradeRequest();
  request.strategy = Strategy::kFull;
  Harness h = WatchedUpgrade(request);
  RunTo(h, "os-2", MemberStep::kJoined);
  for (NodeView& node : h.world.cluster.nodes) node.plugins.emplace();
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("lacks the plugin repository-s3"));
  EXPECT_TRUE(HasReturned(h.rollout())) << h.rollout().reason;
  EXPECT_EQ(h.members["os-2"].running_version, kOld);
}

}  // namespace
}  // namespace drover::rollout::testing
