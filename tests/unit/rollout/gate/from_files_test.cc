// Rollouts of what the Compose files name, and of another image of the running version.
#include "controller/rollout/planning/from_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/harness.h"

namespace drover::rollout::testing {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class FromFiles : public ::testing::Test {
 protected:
  FromFiles() {
    request_.cluster = "search-prod";
    request_.from_files = true;
  }

  static std::string Image(const std::string& tag) { return std::string(kImage) + ":" + tag; }
  ServiceView& Service(const std::string& host) { return Project(world_, host).services.front(); }

  // Every host's files name `tag`, and it has an image of `version` under that name.
  void Deliver(const std::string& tag, const std::string& version) {
    for (auto& [place, project] : world_.projects) {
      project.services.front().image = Image(tag);
      project.images.front().reference = Image(tag);
      project.images.front().paths = {LibraryFolders().front(),
                                      LibraryFolders().front() + "/" + LibraryOf(version)};
    }
  }

  void Build(const std::string& version) {
    Deliver("built", version);
    for (auto& [place, project] : world_.projects) {
      ServiceView& service = project.services.front();
      service.built = true;
      service.image_id = "sha256:new";
      service.container->image = service.image;
      service.container->image_id = "sha256:old";
    }
  }

  void RestartWith(const std::string& tag) {
    request_ = {};
    request_.cluster = "search-prod";
    request_.kind = Kind::kRestart;
    request_.image = Image(tag);
  }

  Plan Planned() const { return MakePlan(PlanId("0000f11e"), request_, spec_, world_, {}).value(); }
  CheckResult Result(const std::string& id) const {
    const Plan plan = Planned();
    const CheckResult* found = FindCheck(plan.checks, id);
    return found == nullptr ? CheckResult() : *found;
  }

  Harness Started() const {
    Harness run(Planned(), world_);
    for (const PlannedMember& member : run.rollout().plan->members) {
      run.members[member.name].file_image = member.to_image;
    }
    run.Ask(Request::kStart);
    return run;
  }

  static bool Writes(const Harness& run) {
    return std::ranges::any_of(run.verbs(), [](const std::string& verb) {
      return verb.starts_with("SetImage") || verb.starts_with("RestoreFile");
    });
  }

  World world_ = HealthyWorld();
  ClusterSpec spec_ = HealthySpec();
  PlanRequest request_;
};

TEST_F(FromFiles, TheVersionComesFromTheTagAlsoBesideADigest) {
  Deliver(std::string(kNew) + "@sha256:abc", kNew);
  const Plan plan = Planned();
  EXPECT_TRUE(plan.Startable());
  EXPECT_EQ(plan.request.kind, Kind::kUpgrade);
  EXPECT_EQ(plan.Target(), kNew);
  EXPECT_EQ(plan.members.front().from_image, Image(kOld));
  EXPECT_EQ(plan.members.front().to_image, Image(kNew) + "@sha256:abc");
}

TEST_F(FromFiles, NothingDiffersSoNothingIsPlannedEvenOnAYellowCluster) {
  world_.cluster.health.status = "yellow";
  Service("h1").differences = {{DifferenceKind::kFile, "/tmp/x", "added", ""}};
  EXPECT_TRUE(Planned().ChangesNothing());
  EXPECT_TRUE(Planned().Startable());
  request_.to_version = kOld;
  EXPECT_TRUE(Planned().ChangesNothing());
}

TEST_F(FromFiles, WhatWasNotObservedIsNotReportedAsUnchanged) {
  const World healthy = world_;
  const auto expect_refused = [&] {
    EXPECT_FALSE(Planned().Startable());
    world_ = healthy;
  };
  Service("h2").comparison.reset();
  expect_refused();
  world_.hosts[1].connected = false;
  expect_refused();
  world_.cluster = {};
  world_.cluster_error = "no endpoint answers";
  expect_refused();
  world_.other_rollout = "7f3c9a1e";
  expect_refused();
}

TEST_F(FromFiles, ChangedSettingsRestartOnlyTheirNodes) {
  Service("h2").differences = {{DifferenceKind::kVariable, "A", "", "set"}};
  const Plan plan = Planned();
  EXPECT_FALSE(plan.ChangesImages());
  ASSERT_EQ(plan.members.size(), 1U);
  EXPECT_EQ(plan.members.front().name, "os-2");
}

TEST_F(FromFiles, AnEditedMountedFileRestartsItsNode) {
  Service("h2").comparison->edited_files = {"/srv/search/opensearch.yml"};
  const Plan plan = Planned();
  ASSERT_EQ(plan.members.size(), 1U);
  EXPECT_EQ(plan.members.front().name, "os-2");
}

TEST_F(FromFiles, ANewDigestRestartsTheNodesThatLackIt) {
  Deliver(std::string(kOld) + "@sha256:abc", kOld);
  Service("h3").container->image = Service("h3").image;
  Harness run = Started();
  EXPECT_EQ(run.rollout().plan->request.kind, Kind::kRestart);
  run.Run();
  EXPECT_EQ(run.rollout().phase, Phase::kSucceeded) << run.rollout().reason;
  EXPECT_EQ(run.Count("UpService os-1") + run.Count("UpService os-2"), 2);
  EXPECT_EQ(run.Count("StopService os-3"), 0);
  EXPECT_FALSE(Writes(run));
  EXPECT_THAT(Message(UndoRequest(run.rollout(), 0, run.Now()).status()),
              HasSubstr("make the files name " + Image(kOld) + " again"));
}

TEST_F(FromFiles, HostsThatDisagreeAreNamed) {
  Deliver(kNew, kNew);
  Service("h2").image = Image(kOld);
  ExpectBlocks(Result("P23"), "h2/search/opensearch: its files name 2.17.1, those of h1/search");
  Deliver(std::string(kOld) + "@sha256:abc", kOld);
  Service("h2").image = Image(kOld);
  ExpectBlocks(Result("P23"), "h2/search/opensearch: its files name " + Image(kOld) + ", those of");
}

TEST_F(FromFiles, ADowngradeAndSeveralHopsAreRefused) {
  request_.follow_path = true;
  Deliver("2.11.0", "2.11.0");
  ExpectBlocks(Result("P8"), "downgrade");
  Deliver("3.1.0", "3.1.0");
  EXPECT_EQ(Result("P8").remedy, "put 2.19.4 into the files and roll that out first");
}

TEST_F(FromFiles, ExternalFilesMustNameWhatWasAskedFor) {
  spec_.external_files = true;
  request_ = UpgradeRequest();
  ExpectBlocks(Result("P23"), "its files name 2.17.1, not 2.19.1");
  RestartWith("fixed");
  ExpectBlocks(Result("P23"), ", not " + Image("fixed"));
}

TEST_F(FromFiles, ARestartTakesNoImageOfAnotherOrAnUnknownVersion) {
  RestartWith(kNew);
  ExpectBlocks(Result("P23"), "is version 2.19.1, and a restart stays at 2.17.1");
  request_.image = Project(world_, "h1").images.front().reference = Image("custom");
  ExpectBlocks(Result("P32"), "could not be read");
}

TEST_F(FromFiles, ABuiltImageIsNotPulledAndTheOldOneIsRetained) {
  Build(kNew);
  ExpectBlocks(Result("P32"), "does not contain OpenSearch 2.17.1");
  request_.to_version = kNew;
  Harness run = Started();
  PullImage first;
  run.override = [&first](const Outstanding& action) {
    const auto* start = std::get_if<StartOperation>(&action.action);
    if (start != nullptr) first = std::get<PullImage>(start->order.verb);
    return std::nullopt;
  };
  for (auto& [name, member] : run.members) member.container->image = Image("built");
  run.Run([&first] { return !first.image.empty(); });
  EXPECT_EQ(first, (PullImage{"opensearch", Image("built"), true, "drover-0000f11e"}));
  // The model answers with another ID, as after a second build.
  EXPECT_THAT(run.rollout().reason, HasSubstr("is a different image on"));
}

TEST_F(FromFiles, AForgottenBuildIsRefused) {
  request_.to_version = kNew;
  Build(kOld);
  ExpectBlocks(Result("P32"), "does not contain OpenSearch 2.19.1");
  Service("h1").image_id.clear();
  ExpectBlocks(Result("P23"), "has not been built");
}

TEST_F(FromFiles, AChangedFilePausesBeforeTheNextStopWithoutTheAgentsHelp) {
  Deliver(kNew, kNew);
  Harness run = Started();
  run.Run([&run] { return run.most_down > 0; });
  run.members["os-1"].file_image = Image("2.19.4");
  run.Run();
  EXPECT_EQ(run.rollout().phase, Phase::kPaused);
  EXPECT_THAT(run.rollout().reason, HasSubstr(Image("2.19.4") + " instead of " + Image(kNew)));
  EXPECT_EQ(run.Count("StopService os-1") + run.Count("StopService os-3"), 0);
}

TEST_F(FromFiles, ASecondDeployerPausesItOnce) {
  Deliver(kNew, kNew);
  Harness run = Started();
  run.Run([&run] { return run.most_down > 0; });
  Project(run.world, "h1").services.front().container->id = "theirs";
  run.Run();
  EXPECT_THAT(run.rollout().reason, HasSubstr("somebody else recreated the container of os-1"));
  run.Ask(Request::kResume);
  run.Run();
  EXPECT_EQ(run.rollout().phase, Phase::kSucceeded) << run.rollout().reason;
}

TEST_F(FromFiles, AnAbortStartsThePreviousContainerAndSaysThatTheFileIsAhead) {
  Deliver(kNew, kNew);
  Harness run = Started();
  run.Run([&run] { return run.most_down > 0; });
  run.Ask(Request::kAbort);
  run.Run();
  EXPECT_EQ(run.rollout().phase, Phase::kAborted);
  EXPECT_TRUE(run.members["os-2"].running);
  EXPECT_EQ(run.members["os-2"].running_version, kOld);
  EXPECT_FALSE(Writes(run));
  EXPECT_THAT(run.rollout().outcome, Contains(HasSubstr("os-2 still names " + Image(kNew))));
}

TEST_F(FromFiles, ARollbackWaitsForRevertedFiles) {
  Deliver(kNew, kNew);
  Harness run = Started();
  run.Run();
  World now = run.Now();
  Project(now, "h1").edits = {{"opensearch", Image(kOld), "/srv/search/.env", {}, "", 3}};
  const auto files_check = [&] {
    const PlanRequest undo = UndoRequest(run.rollout(), 3, now).value();
    const Plan plan = MakeUndoPlan(PlanId("b"), undo, run.rollout(), spec_, now, {}).value();
    return *FindCheck(plan.checks, "B8");
  };
  ExpectBlocks(files_check(), "/srv/search/.env:3 on h1 names " + Image(kNew));
  EXPECT_THAT(files_check().remedy, HasSubstr(Image(kOld)));
  for (auto& [place, project] : now.projects) project.services.front().image = Image(kOld);
  ExpectPasses(files_check(), "the files name");
}

TEST_F(FromFiles, AnAbortReturnsAFailedNodeToThePreviousImageOfItsVersion) {
  const std::string rebuilt = std::string(kOld) + "@sha256:abc";
  Deliver(rebuilt, kOld);
  for (auto& [place, project] : world_.projects) project.services.front().image = Image(kOld);
  RestartWith(rebuilt);
  Harness run(Planned(), world_);
  const std::string first = run.rollout().plan->members.front().name;
  run.members[first].boot = Harness::Member::Boot::kCrashes;
  run.Ask(Request::kStart);
  run.Run();
  ASSERT_EQ(run.rollout().phase, Phase::kPaused);
  run.members[first].boot = Harness::Member::Boot::kJoins;
  run.Ask(Request::kAbort);
  run.Run();
  EXPECT_TRUE(run.members[first].running);
  EXPECT_EQ(run.members[first].container->image, Image(kOld));
}

TEST_F(FromFiles, DriftComesFromTheReportsOfConnectedHosts) {
  const auto drift = [this] {
    for (HostView& host : world_.hosts) host.projects = {Project(world_, host.name)};
    return DescribeDrift(spec_, world_.hosts);
  };
  EXPECT_THAT(drift(), IsEmpty());
  Deliver(kNew, kNew);
  world_.hosts[2].connected = false;
  EXPECT_THAT(drift(),
              ElementsAre("files name 2.19.1, 2.17.1 runs (opensearch@h1 and opensearch@h2)"));
  Build(kNew);
  EXPECT_THAT(drift(), ElementsAre(Not(HasSubstr("files name"))));
}

}  // namespace
}  // namespace drover::rollout::testing
