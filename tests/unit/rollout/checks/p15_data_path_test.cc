#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthyWorld;
using testing::Node;
using testing::Project;
using testing::RunOne;

TEST(P15Test, DataInTheContainer) {
  World world = HealthyWorld();
  std::vector<MountView>& mounts = Project(world, "h2").services[0].container->mounts;
  mounts[0].anonymous = true;
  testing::ExpectWarns(RunOne("P15", world), "docker compose down would detach it");
  mounts.erase(mounts.begin());
  ExpectBlocks(RunOne("P15", world), "in the container's writable layer");
  world.cluster = {};
  world.cluster_error = "connection refused";
  ExpectBlocks(RunOne("P15", world), "recreating the container deletes its data");
}

TEST(P15Test, TheRemedyIsOneCommand) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].container->mounts[0].destination = "/opensearch/data";
  const CheckResult result = RunOne("P15", world);
  ExpectBlocks(result, "search_data is mounted at /opensearch/data, which is not the data path");
  EXPECT_THAT(
      result.remedy,
      ::testing::EndsWith("yet; move it to a named volume: drover repair search-prod --move-data"));
}

TEST(P15Test, NobodyIsToldToRemoveANewDataVolume) {
  World world = HealthyWorld();
  ServiceView& service = Project(world, "h2").services[0];
  service.differences = {{DifferenceKind::kMount, "/usr/share/opensearch/data", "", "volume new"}};
  ExpectBlocks(RunOne("P31", world), "would be elsewhere");
  service.container->mounts[0].anonymous = true;
  ExpectBlocks(RunOne("P15", world), "now mounts another one");
  EXPECT_EQ(RunOne("P31", world).verdict, Verdict::kPass);
  service.container->mounts.erase(service.container->mounts.begin());
  ExpectBlocks(RunOne("P15", world), "writable layer");
  EXPECT_EQ(RunOne("P31", world).verdict, Verdict::kPass);
}

TEST(P15Test, HonoursPathData) {
  World world = HealthyWorld();
  Node(world, "os-2").data_paths = {"/data2"};
  ExpectBlocks(RunOne("P15", world), "/data2");
}

// os-2 keeps its data in two folders of one mount.
World TwoFolders(World world) {
  Node(world, "os-2").data_paths = {"/usr/share/opensearch/data/d1",
                                    "/usr/share/opensearch/data/d2"};
  return world;
}

constexpr char kFolders[] =
    "os-2 keeps its data in 2 directories (/usr/share/opensearch/data/d1, "
    "/usr/share/opensearch/data/d2)";

TEST(P15Test, AFullStopCannotCopySeveralFolders) {
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  const World world = TwoFolders(HealthyWorld());
  ExpectBlocks(RunOne("P15", world, testing::HealthySpec(), request),
               std::string(kFolders) + "; Drover backs up only one");
}

TEST(P15Test, NorCanANewMajorVersionOfAClusterManager) {
  PlanRequest request = testing::UpgradeRequest();
  request.to_version = testing::kNewMajor;
  World world = TwoFolders(testing::OldMajorWorld());
  ExpectBlocks(RunOne("P15", world, testing::HealthySpec(), request), kFolders);
  Node(world, "os-2").roles = {"data"};
  ExpectWarns(RunOne("P15", world, testing::HealthySpec(), request), kFolders);
}

TEST(P15Test, AMinorUpgradeClosesWaysBackAndARestartHasNone) {
  const World world = TwoFolders(HealthyWorld());
  const CheckResult result = RunOne("P15", world);
  ExpectWarns(result, kFolders);
  ExpectWarns(result, "a rollback from replicas or the snapshot is impossible");
  PlanRequest restart;
  restart.cluster = "search-prod";
  restart.kind = Kind::kRestart;
  ExpectPasses(RunOne("P15", world, testing::HealthySpec(), restart), "every data path");
}

}  // namespace
}  // namespace drover::rollout
