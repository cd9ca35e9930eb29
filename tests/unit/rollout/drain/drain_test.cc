// One rollout of a drain, with made-up peers. tests/simulation/hosts runs several together.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <utility>

#include "controller/rollout/control.h"
#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/planning/drain_plan.h"
#include "controller/rollout/planning/windows.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/service_runs.h"

namespace drover::rollout {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using testing::Harness;
using ::testing::HasSubstr;
using testing::HealthySpec;
using testing::HealthyWorld;
using ::testing::IsEmpty;
using testing::VerbOf;

Plan DrainPlan(const World& world = HealthyWorld(), const ClusterSpec& spec = HealthySpec()) {
  PlanRequest request;
  request.cluster = spec.name;
  request.kind = Kind::kRestart;
  request.drain =
      DrainRequest{.host = "h2", .rollouts = {"7f3c9a1e"}, .duration = std::chrono::hours(1)};
  return MakePlan(PlanId("7f3c9a1e"), request, spec, world, {}).value();
}

Plan ServiceDrainPlan() {
  const ClusterSpec spec = testing::ServiceSpecOf(2);
  return DrainPlan(testing::ServiceWorld(spec), spec);
}

CheckResult DrainCheck(const World& world, const std::string& id) {
  return *FindCheck(DrainPlan(world).checks, id);
}

void RunDrainFor(Harness& h, Millis span) {
  const Time end = h.now() + span;
  h.Run([&] { return h.now() >= end; });
}

void BeginDrain(Harness& h) {
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().drain.stage == DrainStage::kDrained; });
  ASSERT_EQ(h.rollout().drain.stage, DrainStage::kDrained) << h.rollout().reason;
}

void EndDrain(Harness& h) {
  h.Ask(Request::kUndrain);
  h.Run();
}

// The cluster does not answer while a node is at HELD.
void SilenceWhileHeld(Harness& h) {
  h.override = [&h](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<ObserveWorld>(action.action) || !HoldsNodes(h.rollout())) return {};
    World world = h.Now();
    world.cluster = {};
    world.cluster_error = "no cluster manager";
    return Observed{action.id, world};
  };
}

// Its own container does not start; `starts` gets the container of each try, or "Compose".
void RefuseFormer(Harness& h, OperationErrorCode code, std::vector<std::string>* starts) {
  h.override = [code, starts](const Outstanding& action) -> std::optional<EventBody> {
    const auto* up = VerbOf<UpService>(action);
    if (up != nullptr) starts->push_back(up->former.empty() ? "Compose" : up->former);
    if (up == nullptr || up->former.empty()) return {};
    return testing::Fails(action, code, "refused");
  };
}

TEST(Drains, WhatOnlyARecreationWouldLoseDoesNotBlock) {
  World world = HealthyWorld();
  ServiceView& service = testing::Project(world, "h2").services.front();
  service.image = std::string(testing::kImage) + ":" + testing::kNew;
  service.differences = {{DifferenceKind::kFile, "/usr/share/opensearch/config/opensearch.keystore",
                          "changed", "", true},
                         {DifferenceKind::kImage, service.image, "sha256:a", "sha256:b"}};
  const Plan plan = DrainPlan(world);
  EXPECT_TRUE(plan.Startable());
  testing::ExpectPasses(DrainCheck(world, "P31"), "the same containers start again");
  EXPECT_EQ(plan.members.front().to_image, service.container->image);
}

TEST(Drains, TheStopAsksForTheImageOfTheContainerNotOfItsFile) {
  World world = HealthyWorld();
  testing::Project(world, "h2").services.front().container->image_id = "sha256:a";
  Harness h(DrainPlan(world), world);
  std::vector<Kept> kept;
  h.override = [&kept](const Outstanding& action) -> std::optional<EventBody> {
    if (const auto* stop = VerbOf<StopService>(action)) kept.push_back(stop->kept);
    return {};
  };
  BeginDrain(h);
  ASSERT_EQ(kept.size(), 1U);
  EXPECT_EQ(kept[0].image, std::string(testing::kImage) + ":" + testing::kOld);
  EXPECT_EQ(kept[0].image_id, "");
}

TEST(Drains, AMovedDataDirectoryOrASecondContainerBlocks) {
  World world = HealthyWorld();
  ServiceView& service = testing::Project(world, "h2").services.front();
  service.comparison.reset();
  testing::ExpectWarns(DrainCheck(world, "P31"), "did not inspect");
  service.differences = {{DifferenceKind::kMount, "/usr/share/opensearch/data", "/a", "/b"}};
  testing::ExpectBlocks(DrainCheck(world, "P31"), "would be elsewhere");
  service.differences.clear();
  service.containers = 2;
  testing::ExpectBlocks(DrainCheck(world, "P31"), "only one would start again");
}

TEST(Drains, NobodyIsAdvisedToAbortAnothersDrain) {
  World world = HealthyWorld();
  world.other_rollout = "0badcafe";
  world.other_drains = "h3";
  const CheckResult result = testing::RunOne("P29", world);
  testing::ExpectBlocks(result, "host h3 is in maintenance");
  EXPECT_THAT(result.remedy, ::testing::Not(HasSubstr("abort")));
}

TEST(Drains, ARebootMustSayThatItReboots) {
  HostView host;
  host.boot_id = "1";
  host.actions["reboot"] = {};
  EXPECT_THAT(ActionProblem(host, "reboot"), HasSubstr("reboots: true"));
  host.actions["reboot"].reboots = true;
  EXPECT_EQ(ActionProblem(host, "reboot"), "");
}

TEST(Drains, TheNodesStartAgainIfTheClusterFallsSilentWithoutThem) {
  Harness h(DrainPlan());
  SilenceWhileHeld(h);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("no cluster manager"));
  EXPECT_FALSE(h.rollout().drain.drained_at);
  EXPECT_TRUE(h.members.at("os-2").running);
}

TEST(Drains, SilenceIsExpectedIfTheOnlyEndpointIsOnTheHost) {
  World world = HealthyWorld();
  world.cluster.endpoints = {world.cluster.endpoints[1]};
  testing::ExpectWarns(DrainCheck(world, kDrainCheck), "every endpoint leads to a node on h2");
  Harness h(DrainPlan(world), world);
  SilenceWhileHeld(h);
  BeginDrain(h);
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(Drains, HeldNodesWaitLongForAPeersHooksButNotForItsGate) {
  Harness h(DrainPlan());
  h.world.drain.not_held = "rollout 2";
  h.Ask(Request::kStart);
  RunDrainFor(h, minutes(3));
  h.world.drain.at_gate = "rollout 2";
  RunDrainFor(h, seconds(50));
  EXPECT_TRUE(HoldsNodes(h.rollout())) << h.rollout().reason;
  RunDrainFor(h, seconds(30));
  EXPECT_THAT(h.rollout().reason, HasSubstr("waited too long for the stop gate of rollout 2"));
}

TEST(Drains, AResumeDoesNotStartTheNodesOfAnExpiredDrain) {
  Harness h(DrainPlan());
  BeginDrain(h);
  h.Advance(std::chrono::hours(2));
  RunDrainFor(h, minutes(2));
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(Message(CanAsk(h.rollout(), Request::kResume)), HasSubstr("host undrain h2"));
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
}

TEST(Drains, ALongWaitForAPeerTakesNoSecondSnapshot) {
  Harness h(DrainPlan());
  h.world.drain.not_safe = "rollout 2";
  h.Ask(Request::kStart);
  RunDrainFor(h, minutes(1));
  h.Advance(std::chrono::hours(5));
  h.world.drain = {};
  h.Run([&h] { return HoldsNodes(h.rollout()); });
  EXPECT_TRUE(HoldsNodes(h.rollout()));
  EXPECT_THAT(h.KindsSaid(), ::testing::Not(::testing::Contains("snapshot.outdated")));
}

TEST(Drains, AServiceWaitsForTheOtherGatesAndForItsOtherContainers) {
  testing::ServiceRun h(ServiceDrainPlan());
  h.world.drain.not_safe = "rollout 2";
  h.Ask(Request::kStart);
  RunDrainFor(h, minutes(2));
  EXPECT_THAT(h.verbs(), IsEmpty());
  h.world.drain = {};
  h.members.at("prepper@h1").running = false;
  RunDrainFor(h, seconds(20));
  EXPECT_THAT(h.verbs(), IsEmpty());
  h.members.at("prepper@h1").running = true;
  RunDrainFor(h, seconds(20));
  EXPECT_EQ(h.rollout().drain.stage, DrainStage::kDrained);
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.verbs(), ElementsAre("StopService prepper@h2", "UpService prepper@h2"));
}

TEST(Drains, AServiceWhoseHooksRunIsPastItsGate) {
  Rollout peer = NewRollout(std::make_shared<const Plan>(ServiceDrainPlan()), testing::kStart);
  peer.phase = Phase::kRolling;
  EXPECT_NE(PeersOf(peer, {&peer}, testing::kStart).at_gate, "");
  peer.hooks.members = {{HookStage::kRunning}};
  EXPECT_EQ(PeersOf(peer, {&peer}, testing::kStart).at_gate, "");
}

TEST(Drains, AServiceIsNotJudgedByARunFromBeforeItsStart) {
  testing::ServiceRun h(ServiceDrainPlan());
  BeginDrain(h);
  std::optional<ContainerView>& container = h.members.at("prepper@h2").container;
  container->restart_count = 2;  // its restart policy needed three tries after the reboot
  std::optional<ContainerView> outdated = container;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<ReadContainer>(action.action) || !outdated) return {};
    return ContainerSeen{action.id, true, std::exchange(outdated, {})};
  };
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(Drains, AContainerThatIsGoneIsCreatedOnlyByASecondUndrain) {
  Harness h(DrainPlan());
  BeginDrain(h);
  std::vector<std::string> starts;
  RefuseFormer(h, OperationErrorCode::kUnknownService, &starts);
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("Docker's data directory"));
  EXPECT_THAT(starts, ElementsAre("old-os-2"));
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(starts, ElementsAre("old-os-2", "Compose"));
}

TEST(Drains, AnUnmountedDiskDoesNotLeadToCompose) {
  Harness h(DrainPlan());
  BeginDrain(h);
  std::vector<std::string> starts;
  RefuseFormer(h, OperationErrorCode::kInvalidProject, &starts);
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(starts, ::testing::Each("old-os-2"));
  h.override = nullptr;
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.members.at("os-2").container->id, "old-os-2");
}

TEST(Drains, AHostThatHasLostComposeGetsItsNodesBackAndFails) {
  Harness cluster(DrainPlan());
  testing::ServiceRun service(ServiceDrainPlan());
  for (Harness* h : std::initializer_list<Harness*>{&cluster, &service}) BeginDrain(*h);
  cluster.world.hosts[1].compose_versions.clear();
  service.world.hosts[1].projects.front().error = "docker-compose 1.29 cannot use Engine 28";
  for (Harness* h : std::initializer_list<Harness*>{&cluster, &service}) {
    EndDrain(*h);
    EXPECT_EQ(h->rollout().phase, Phase::kFailed);
    EXPECT_THAT(h->rollout().reason, HasSubstr("P23 now blocks every rollout on h2"));
    EXPECT_EQ(h->rollout().members.front().step, MemberStep::kDone);
  }
}

TEST(Drains, ALostMapCountOrACordonKeepsTheNodesDown) {
  Harness h(DrainPlan());
  BeginDrain(h);
  HostView& host = h.world.hosts[1];
  host.cordoned = true;
  host.kernel_settings["vm.max_map_count"] = "65530";
  h.Ask(Request::kUndrain);
  RunDrainFor(h, seconds(30));
  EXPECT_EQ(h.rollout().wait.value_or(Wait()).reason, "drover host uncordon h2");
  host.cordoned = false;
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("P25"));
  EXPECT_EQ(h.Count("UpService os-2"), 0);
  EndDrain(h);
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

}  // namespace
}  // namespace drover::rollout
