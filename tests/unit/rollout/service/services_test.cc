// Services: members that form no cluster (docs/how-to/services.md).
#include "controller/rollout/planning/services.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/service_runs.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using testing::kImage;
using testing::kNew;
using testing::kOld;
using testing::ServicePlan;
using testing::ServiceRequest;
using testing::ServiceRestart;
using testing::ServiceRun;
using testing::ServiceSpecOf;
using testing::ServiceWorld;

using Boot = Harness::Member::Boot;

Plan WithVolumes(ClusterSpec spec = ServiceSpecOf(4)) {
  World world = ServiceWorld(spec);
  for (auto& [place, project] : world.projects) {
    project.services.front().container->mounts = {{"volume", "queue", "/q", "/data/queue"}};
  }
  return ServicePlan(spec, world);
}

std::vector<std::string> StepsOf(const Harness& h, const std::string& member) {
  std::vector<std::string> steps;
  for (const Record& record : h.records) {
    if (record.kind == "member.step" && record.member == member) {
      steps.push_back(record.fields.at("to"));
    }
  }
  return steps;
}

TEST(Services, OneMemberGoesFirstThenAsManyAsTheRulesAllow) {
  const Plan plan = ServicePlan(ServiceSpecOf(4));
  EXPECT_TRUE(plan.Startable());
  EXPECT_EQ(plan.batches, 3);
  std::vector<int> batches;
  for (const PlannedMember& member : plan.members) batches.push_back(member.batch);
  EXPECT_THAT(batches, ElementsAre(0, 1, 1, 2));
  EXPECT_EQ(plan.members[0].name, "prepper@h1");
  EXPECT_EQ(plan.members[0].to_image, std::string(kImage) + ":" + kNew);
  EXPECT_THAT(plan.snapshot, IsEmpty());
  EXPECT_THAT(WaysBackAhead(plan),
              ElementsAre(HasSubstr("rolled back to its old image automatically")));
}

TEST(Services, OfManyHostsSomePullAtATime) {
  ServiceRun h(ServicePlan(ServiceSpecOf(70)));
  std::ptrdiff_t most = 0;
  h.after_step = [&most](const Rollout& rollout) {
    const auto& all = rollout.outstanding;
    most = std::max(most, std::count_if(all.begin(), all.end(), &testing::Orders<PullImage>));
  };
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kRolling; });
  EXPECT_EQ(h.rollout().phase, Phase::kRolling) << h.rollout().reason;
  EXPECT_EQ(most, 32);
}

TEST(Services, EachMemberStopsGetsItsImageComesUpAndServes) {
  ServiceRun h(ServicePlan(ServiceSpecOf(4)));
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(StepsOf(h, "prepper@h2"), ElementsAre("STOP", "SET_IMAGE", "UP", "JOINED", "DONE"));
  EXPECT_EQ(h.most_down, 2U);
  EXPECT_TRUE(h.settings.empty());
  EXPECT_FALSE(h.snapshot);
  EXPECT_EQ(h.flushes, 0);
  EXPECT_THAT(h.rollout().outcome, ElementsAre("versions: all 4 nodes at " + std::string(kNew)));
  for (const auto& [name, member] : h.members) EXPECT_EQ(member.running_version, kNew) << name;
}

TEST(Services, ARestartMakesEveryContainerAgain) {
  ServiceRun h(ServicePlan(ServiceSpecOf(2), ServiceRestart()));
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.verbs(), ElementsAre("StopService prepper@h1", "UpService prepper@h1",
                                     "StopService prepper@h2", "UpService prepper@h2"));
}

// The next batch begins only once the one before has served for as long as the file says.
TEST(Services, AMemberHasToServeForAWhile) {
  ServiceRun h(ServicePlan(ServiceSpecOf(2)));
  h.Ask(Request::kStart);
  h.Run([&] { return h.state("prepper@h1").step == MemberStep::kJoined; });
  const Time up = h.now();
  h.Run([&] { return h.state("prepper@h1").step == MemberStep::kDone; });
  EXPECT_GE(h.now() - up, Millis(30'000));
  EXPECT_EQ(h.Count("StopService prepper@h2"), 0);
}

TEST(Services, TheClockBeginsAnewWhereItStopsAnswering) {
  ServiceRun h(ServicePlan(ServiceSpecOf(2)));
  h.Ask(Request::kStart);
  h.Run([&] { return h.state("prepper@h1").progress_mark == "serves"; });
  const Time since = h.now();
  h.no_answer["prepper@h1"] = "answers 503, not 200";
  h.Run([&] { return h.state("prepper@h1").progress_mark != "serves"; });
  EXPECT_THAT(h.state("prepper@h1").wait->reason, HasSubstr("answers 503"));
  h.no_answer.clear();
  h.Run([&] { return h.state("prepper@h1").step == MemberStep::kDone; });
  EXPECT_GT(h.now() - since, Millis(31'000));
}

TEST(Services, OneThatServesByTurnsFails) {
  ServiceRun h(ServicePlan(ServiceSpecOf(2)));
  int looks = 0;
  h.after_step = [&](const Rollout&) {
    h.no_answer["prepper@h1"] = ++looks % 8 < 4 ? "" : "connection refused";
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("served and stopped serving 3 times"));
}

TEST(Services, AFailedBatchGetsItsOldImageAndTheRolloutPauses) {
  ServiceRun h(ServicePlan(ServiceSpecOf(4)));
  h.no_answer["prepper@h3"] = "answers 503, not 200";
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason,
              AllOf(HasSubstr("prepper@h3: was not ready within"), HasSubstr("answers 503"),
                    HasSubstr("The previous image starts again on prepper@h2, prepper@h3")));
  EXPECT_EQ(h.members.at("prepper@h1").running_version, kNew);
  for (const char* name : {"prepper@h2", "prepper@h3", "prepper@h4"}) {
    EXPECT_EQ(h.members.at(name).running_version, kOld) << name;
    EXPECT_EQ(h.members.at(name).file_image, std::string(kImage) + ":" + kOld) << name;
    EXPECT_TRUE(h.members.at(name).running) << name;
  }
  EXPECT_EQ(h.Count("StopService prepper@h4"), 0);
}

TEST(Services, AResumeTakesTheFailedBatchAgain) {
  ServiceRun h(ServicePlan(ServiceSpecOf(4)));
  h.members["prepper@h2"].boot = Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  h.members["prepper@h2"].boot = Boot::kJoins;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  for (const auto& [name, member] : h.members) EXPECT_EQ(member.running_version, kNew) << name;
  EXPECT_EQ(h.Count("StopService prepper@h1"), 1);
}

// Promise 4: an older image never starts on what a newer one has opened.
TEST(Services, OneThatKeepsDataStaysAndTheOperatorIsAsked) {
  const Plan plan = WithVolumes();
  EXPECT_EQ(plan.members[0].data_path, "/data/queue");
  EXPECT_THAT(WaysBackAhead(plan), ElementsAre(HasSubstr("prepper@h1 can write to /data/queue")));
  ServiceRun h(plan);
  for (auto& [name, member] : h.members) member.has_volume = true;
  h.no_answer["prepper@h1"] = "connection refused";
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("The previous image is not started on prepper@h1"));
  EXPECT_EQ(h.members.at("prepper@h1").running_version, kNew);
  EXPECT_EQ(h.Count("UpService prepper@h1"), 1);
}

TEST(Services, TheFileCanSayThatNothingIsKept) {
  ClusterSpec spec = ServiceSpecOf(4);
  spec.service->no_data = true;
  EXPECT_THAT(WithVolumes(spec).members[0].data_path, IsEmpty());
  spec.service->no_data = false;
  World world = ServiceWorld(spec);
  for (auto& [place, project] : world.projects) {
    MountView mount{"bind", "", "/etc/p", "/pipelines"};
    mount.read_only = true;
    project.services.front().container->mounts = {mount};
  }
  EXPECT_THAT(ServicePlan(spec, world).members[0].data_path, IsEmpty());
}

TEST(Services, AnAbortTakesBackWhatIsOnItsWay) {
  ServiceRun h(ServicePlan(ServiceSpecOf(4)));
  h.Ask(Request::kStart);
  h.Run([&] { return h.state("prepper@h2").step == MemberStep::kJoined; });
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_EQ(h.members.at("prepper@h1").running_version, kNew);
  for (const char* name : {"prepper@h2", "prepper@h3", "prepper@h4"}) {
    EXPECT_EQ(h.members.at(name).running_version, kOld) << name;
    EXPECT_TRUE(h.members.at(name).running) << name;
  }
}

TEST(Services, NoneStopsWhileAnotherMemberIsDown) {
  ServiceRun h(ServicePlan(ServiceSpecOf(4)));
  h.Ask(Request::kStart);
  h.Run([&] { return h.state("prepper@h1").step == MemberStep::kJoined; });
  h.members["prepper@h4"].running = false;
  h.Run([&] {
    return h.rollout().wait && h.rollout().wait->reason.ends_with("(rule: other containers)");
  });
  EXPECT_THAT(h.rollout().wait->reason, HasSubstr("prepper@h4 does not run"));
  EXPECT_EQ(h.Count("StopService prepper@h2"), 0);
  h.members["prepper@h4"].running = true;
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(Services, OneThatIsSkippedKeepsTheRolloutFromSuccess) {
  ServiceRun h(ServicePlan(ServiceSpecOf(2)));
  h.members["prepper@h2"].boot = Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  h.Skip("prepper@h2");
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("skipped: prepper@h2"));
}

TEST(Services, OnlyChecksThatConcernThemAreRun) {
  std::vector<std::string> ids;
  for (const CheckResult& check : ServicePlan(ServiceSpecOf(2)).checks) ids.push_back(check.id);
  EXPECT_THAT(
      ids, ElementsAre("P8", "P23", "P24", "P28", "P29", "P31", "P32", "P39", "P40", "P44", "P48"));
}

TEST(Services, AnOlderVersionIsRefusedWhereDataIsKept) {
  ClusterSpec spec = ServiceSpecOf(2);
  World world = ServiceWorld(spec);
  for (auto& [place, project] : world.projects) {
    project.services.front().container->mounts = {{"volume", "queue", "/q", "/data/queue"}};
  }
  const PlanRequest older = ServiceRequest("2.16.0");
  testing::ExpectBlocks(testing::RunOne("P8", world, spec, older), "can write to /data/queue");
  spec.service->no_data = true;
  testing::ExpectPasses(testing::RunOne("P8", world, spec, older), "no container stores data");
}

TEST(Services, WhatOnlyAClusterHasIsRefused) {
  const ClusterSpec spec = ServiceSpecOf(2);
  PlanRequest request = ServiceRequest(kNew);
  request.strategy = Strategy::kFull;
  const auto plan = MakePlan(PlanId("7f3c9a1e"), request, spec, ServiceWorld(spec), {});
  EXPECT_THAT(Message(plan.status()), HasSubstr("is a service, not an OpenSearch cluster"));
  ServiceRun h(ServicePlan(spec));
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_THAT(Message(UndoRequest(h.rollout(), 0, h.Now()).status()),
              HasSubstr("drover upgrade data-prepper --to " + std::string(kOld)));
}

TEST(Services, TheVersionStandsWhereTheFileSaysSo) {
  ServiceSpec service;
  EXPECT_EQ(VersionIn(service, "registry:5000/prepper:2.10.0"), "2.10.0");
  service.image = "prom/node-exporter:v{version}-slim";
  EXPECT_EQ(VersionIn(service, "prom/node-exporter:v1.8.2-slim"), "1.8.2");
  EXPECT_EQ(VersionIn(service, "prom/node-exporter:latest"), "latest");
  service.url = "http://{host}:4900/list";
  EXPECT_EQ(AddressOn(service, "h1"), "http://h1:4900/list");
}

TEST(Services, MembersAreNamedByServiceAndHost) {
  ClusterSpec spec;
  spec.members = {
      {"h1", "a", "prepper", ""}, {"h1", "b", "prepper", ""}, {"h2", "a", "prepper", ""}};
  NameMembers(&spec);
  EXPECT_EQ(spec.members[0].node, "a/prepper@h1");
  EXPECT_EQ(spec.members[1].node, "b/prepper@h1");
  EXPECT_EQ(spec.members[2].node, "prepper@h2");
}

TEST(Services, OneMemberThatDoesNotServeMakesItRed) {
  const ClusterSpec spec = ServiceSpecOf(2);
  std::vector<HostView> hosts = ServiceWorld(spec).hosts;
  EXPECT_EQ(ObserveService(spec, hosts, {"", ""}).health.status, "green");
  const ClusterObservation seen = ObserveService(spec, hosts, {"", "connection refused"});
  EXPECT_EQ(seen.health.status, "red");
  EXPECT_EQ(seen.nodes.size(), 2U);
  hosts[0].projects[0].services[0].container->state = "exited";
  EXPECT_EQ(ObserveService(spec, hosts, {"", ""}).nodes.size(), 1U);
}

}  // namespace
}  // namespace drover::rollout
