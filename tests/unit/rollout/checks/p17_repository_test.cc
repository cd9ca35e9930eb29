#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::ExpectWarns;
using ::testing::HasSubstr;
using testing::HealthySpec;
using testing::HealthyWorld;
using ::testing::Not;
using testing::Project;
using testing::RunOne;

TEST(P17Test, Repository) {
  World world = HealthyWorld();
  world.repository.verify_error = "store location [/snap] is not accessible on the node [os-2]";
  ExpectBlocks(RunOne("P17", world), "not accessible on the node [os-2]");

  world = HealthyWorld();
  world.repository.verified_node_ids.pop_back();
  ExpectBlocks(RunOne("P17", world), "not verified by os-3");

  world = HealthyWorld();
  world.repository.settings["readonly"] = "true";
  ExpectBlocks(RunOne("P17", world), "read-only");

  world = HealthyWorld();
  world.repository.type = "url";
  ExpectBlocks(RunOne("P17", world), "which is read-only");

  ClusterSpec spec = HealthySpec();
  spec.snapshot.repository.clear();
  ExpectBlocks(RunOne("P17", HealthyWorld(), spec), "no snapshot repository");
}

TEST(P17Test, ARepositoryThatDoesNotExist) {
  World world = HealthyWorld();
  world.repository = {};
  EXPECT_EQ(RunOne("P17", world).verdict,
            Verdict::kNotChecked);  // the file says how to register it
  ClusterSpec spec = HealthySpec();
  spec.snapshot.type.clear();
  ExpectBlocks(RunOne("P17", world, spec), "no such repository");
}

TEST(P17Test, AShallowSnapshotIsNoWayBack) {
  for (const char* setting : {"remote_store_index_shallow_copy", "shallow_snapshot_v2"}) {
    World world = HealthyWorld();
    world.repository.settings[setting] = "true";
    ExpectBlocks(RunOne("P17", world), setting);
    world.repository.settings[setting] = "false";
    EXPECT_EQ(RunOne("P17", world).verdict, Verdict::kPass);
    // The same where the cluster file will have it registered so.
    world.repository = {};
    ClusterSpec spec = HealthySpec();
    spec.snapshot.settings[setting] = "true";
    ExpectBlocks(RunOne("P17", world, spec), setting);
  }
}

TEST(P17Test, ANodeLocalPlace) {
  World world = HealthyWorld();
  std::vector<MountView>& mounts = Project(world, "h2").services[0].container->mounts;
  mounts.pop_back();
  ExpectBlocks(RunOne("P17", world), "/snap is in the container's writable layer");

  world = HealthyWorld();
  world.repository.settings["location"] = "/usr/share/opensearch/data/snap";
  ExpectBlocks(RunOne("P17", world), "own data volume");
}

// A healthy cluster without path.repo and shared folder, and a file that says how to register one.
World WithoutPathRepo() {
  World world = HealthyWorld();
  world.repository = {};
  world.repository.name = "backups";
  for (NodeView& node : world.cluster.nodes) node.repo_paths.clear();
  for (auto& [key, project] : world.projects) {
    project.services.front().container->mounts.pop_back();
  }
  return world;
}

// The owner writes both into the files.
void WriteIntoTheFiles(World& world) {
  for (auto& [key, project] : world.projects) {
    ServiceView& service = project.services.front();
    service.environment["path.repo"] = "/snap";
    service.differences = {{DifferenceKind::kMount, "/snap", "", "/srv/snap"},
                           {DifferenceKind::kVariable, "path.repo", "", "set"}};
  }
}

PlanRequest RestartRequest() {
  PlanRequest request;
  request.cluster = "search-prod";
  request.kind = Kind::kRestart;
  return request;
}

TEST(P17Test, PathRepoThatIsNotSetIsNamedWithTheLineToAdd) {
  const CheckResult result = RunOne("P17", WithoutPathRepo());
  ExpectBlocks(result, "path.repo is not set on os-1, os-2 and os-3");
  EXPECT_THAT(result.remedy,
              AllOf(HasSubstr("path.repo=/snap"), HasSubstr("directory shared by all hosts"),
                    HasSubstr("drover snapshot setup search-prod"), HasSubstr("--strategy full"),
                    HasSubstr("--own-backup")));
}

TEST(P17Test, OfAFolderThatIsMountedOnlyPathRepoIsAsked) {
  World world = WithoutPathRepo();
  for (auto& [key, project] : world.projects) {
    project.services.front().container->mounts.push_back({"bind", "", "/srv/snap", "/snap", false});
  }
  // As the rollout's own try to register it leaves it: without settings.
  world.repository = {"backups", "fs", true, {}, false, {}, "location [/snap] doesn't match"};
  const CheckResult result = RunOne("P17", world);
  ExpectBlocks(result, "path.repo is not set on os-1, os-2 and os-3");
  EXPECT_THAT(result.remedy, AllOf(HasSubstr("path.repo=/snap"), Not(HasSubstr("under volumes"))));
  EXPECT_THAT(result.evidence + result.remedy, Not(HasSubstr("  ")));
}

TEST(P17Test, WhatTheFilesHaveAndTheContainersNotYetComesByARestart) {
  World world = WithoutPathRepo();
  WriteIntoTheFiles(world);
  const CheckResult result = RunOne("P17", world);
  ExpectBlocks(result, "their containers have not been recreated yet");
  EXPECT_THAT(result.remedy, HasSubstr("first run drover restart search-prod"));
}

TEST(P17Test, OneMemberWhoseFileWasForgottenIsNamedAlone) {
  World world = WithoutPathRepo();
  WriteIntoTheFiles(world);
  ServiceView& forgotten = Project(world, "h2").services.front();
  forgotten.differences.clear();
  forgotten.environment.erase("path.repo");
  ExpectBlocks(RunOne("P17", world), "path.repo is not set on os-2:");
}

TEST(P17Test, ARestartIsNeverHeldUpByTheRepository) {
  World brings = WithoutPathRepo();
  WriteIntoTheFiles(brings);
  ExpectPasses(RunOne("P17", brings, HealthySpec(), RestartRequest()),
               "this restart applies the change");

  ExpectWarns(RunOne("P17", WithoutPathRepo(), HealthySpec(), RestartRequest()),
              "no snapshot is taken: path.repo is not set");

  World broken = HealthyWorld();
  broken.repository.verify_error = "store location [/snap] is not accessible on the node [os-2]";
  ExpectWarns(RunOne("P17", broken, HealthySpec(), RestartRequest()), "not accessible");

  ClusterSpec none = HealthySpec();
  none.snapshot = {};
  ExpectPasses(RunOne("P17", HealthyWorld(), none, RestartRequest()), "has no snapshot repository");
}

// It would lose shards of a member that stops, whatever stops it.
TEST(P17Test, ASnapshotThatRunsIsWaitedFor) {
  World world = HealthyWorld();
  world.cluster.snapshot_running = true;
  ExpectBlocks(RunOne("P17", world), "a snapshot is running");
  ExpectBlocks(RunOne("P17", world, HealthySpec(), RestartRequest()), "a snapshot is running");
  // One that hangs may be what the restart is to mend.
  PlanRequest request = RestartRequest();
  request.waivers = {{"P17", "it has hung since Monday", "alice"}};
  const auto plan = MakePlan(PlanId("p"), request, HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok()) << plan.status().ToString();
  EXPECT_TRUE(plan->Startable());
}

TEST(P17Test, AFileThatNamesNoRepositoryLeadsOn) {
  ClusterSpec spec = HealthySpec();
  spec.snapshot = {};
  const CheckResult result = RunOne("P17", HealthyWorld(), spec);
  ExpectBlocks(result, "the cluster file has no snapshot repository");
  EXPECT_THAT(result.remedy,
              AllOf(HasSubstr("drover snapshot setup search-prod"), HasSubstr("--strategy full"),
                    HasSubstr("--own-backup NAME --reason TEXT")));
}

TEST(P17Test, ALocationOutsideOfPathRepo) {
  World world = HealthyWorld();
  world.repository = {};
  for (NodeView& node : world.cluster.nodes) node.repo_paths = {"/mnt/a,/mnt/b/"};
  ExpectBlocks(RunOne("P17", world), "path.repo of os-1, os-2 and os-3 does not include /snap");
  for (NodeView& node : world.cluster.nodes) node.repo_paths = {"/mnt/a, /snap/"};
  EXPECT_THAT(RunOne("P17", world).evidence, HasSubstr("is not registered yet"));
}

TEST(P17Test, AnObjectStoreNeedsItsPlugin) {
  World world = HealthyWorld();
  world.repository = {};
  ClusterSpec spec = HealthySpec();
  spec.snapshot = {"backups", "s3", {{"bucket", "search"}}};
  EXPECT_EQ(RunOne("P17", world, spec).verdict, Verdict::kNotChecked);
  testing::Node(world, "os-2").plugins->clear();
  ExpectBlocks(RunOne("P17", world, spec), "repository-s3 is not installed on os-2");
}

TEST(P17Test, ABackupElsewhereTakesThePlaceOfTheSnapshot) {
  PlanRequest request = testing::UpgradeRequest();
  request.own_backup = OwnBackup{"restic 2026-12-17 on nas1", "restored last week", "alice"};
  ExpectWarns(RunOne("P17", WithoutPathRepo(), HealthySpec(), request),
              "alice relies on the external backup 'restic 2026-12-17 on nas1'");
  ExpectWarns(RunOne("P17", HealthyWorld(), HealthySpec(), request), "no snapshot is taken");
}

TEST(P17Test, AFullStopRestsOnItsColdCopiesWhereNoRepositoryIsThere) {
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  ExpectPasses(RunOne("P17", WithoutPathRepo(), HealthySpec(), request), "no snapshot is taken");
  // One that is there and does not work is mended first.
  World broken = HealthyWorld();
  broken.repository.verify_error = "not accessible on the node [os-2]";
  const CheckResult result = RunOne("P17", broken, HealthySpec(), request);
  ExpectBlocks(result, "not accessible");
  EXPECT_THAT(result.remedy, HasSubstr("snapshot.use: optional"));
}

TEST(P17Test, AnOptionalRepositoryBlocksNoVolumeBackup) {
  World world = HealthyWorld();
  ClusterSpec spec = HealthySpec();
  spec.snapshot.is_optional = true;
  PlanRequest full = testing::UpgradeRequest();
  full.strategy = Strategy::kFull;
  ExpectPasses(RunOne("P17", world, spec, full), "verified by");
  world.repository.settings["location"] = "/usr/share/opensearch/data/backups";
  ExpectWarns(RunOne("P17", world, spec, full), "is not used: os-1");
  for (const std::string& name : {spec.snapshot.repository, std::string("daily")})
    world.contents.repositories.emplace_back().name = name;
  EXPECT_THAT(RunOne("P17", world, spec, full).remedy, HasSubstr("also has daily; to use"));
  ExpectBlocks(RunOne("P17", world, spec), "own data volume");
  ExpectBlocks(RunOne("P17", world, HealthySpec(), full), "own data volume");
}

}  // namespace
}  // namespace drover::rollout
