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
  world.hosts[1].capabilities.clear();
  ExpectBlocks(RunOne("P15", world), "os-2: /usr/share/opensearch/data is on an anonymous volume");
  mounts.erase(mounts.begin());
  ExpectBlocks(RunOne("P15", world), "in the container's writable layer");
  world.cluster = {};
  world.cluster_error = "connection refused";
  ExpectBlocks(RunOne("P15", world), "recreating the container deletes its data");
}

ServiceView& RemoveDataVolume(World& world, const std::string& host) {
  ServiceView& service = Project(world, host).services[0];
  service.container->mounts[0].destination = "/opensearch/data";
  service.container->image_id = "sha256:1d";
  service.comparison->manual_recreate = {
      "/srv/it's", {"docker", "compose", "-f", "/srv/it's/new.yml", "up"}, "/srv/it's/new.yml"};
  return service;
}

TEST(P15Test, TheCommandsVerifyTheCopyBeforeTheyRecreate) {
  World world = HealthyWorld();
  RemoveDataVolume(world, "h2").comparison->manual_recreate.shell_variables = {"PASSWORD"};
  const CheckResult result = RunOne("P15", world);
  ExpectBlocks(result, "search_data is mounted at /opensearch/data, which is not the data path");
  size_t at = 0;
  for (const char* part :
       {"add that file with -f", "\n\n( set -ex\ncd '/srv/it'\\''s'\n", "printenv PASSWORD",
        "docker stop", "docker cp", "test \"$original\" = \"$copy\"", "{external: true}",
        "\ndocker compose -f '/srv/it'\\''s/new.yml' up opensearch\n)"}) {
    at = result.remedy.find(part, at);
    ASSERT_NE(at, std::string::npos) << part << " in " << result.remedy;
  }
}

TEST(P15Test, TheCommandsStopTheNodesOfOneHostOnly) {
  World world = HealthyWorld();
  RemoveDataVolume(world, "h2").differences = {{DifferenceKind::kImage, "after:edit", "a", "b"}};
  RemoveDataVolume(world, "h3");
  EXPECT_THAT(RunOne("P15", world).remedy,
              ::testing::AllOf(::testing::HasSubstr("check again for the other nodes"),
                               ::testing::HasSubstr("docker stop -t 120 opensearch-h2"),
                               ::testing::Not(::testing::HasSubstr("opensearch-h3"))));
}

TEST(P15Test, APathStaysTextInTheShellAndInCompose) {
  World world = HealthyWorld();
  RemoveDataVolume(world, "h2");
  Node(world, "os-2").data_paths = {"/my \"$data\""};
  EXPECT_THAT(RunOne("P15", world).remedy,
              ::testing::AllOf(::testing::HasSubstr(R"(-L 'opensearch-h2:/my "$data"' -)"),
                               ::testing::HasSubstr(R"(target: "/my \"$$data\""}')")));
}

TEST(P15Test, ThereAreNoCommandsThatCouldDoHarm) {
  const auto expect_only = [](const std::string& advice, const auto& change) {
    World world = HealthyWorld();
    change(world, RemoveDataVolume(world, "h2"));
    EXPECT_THAT(
        RunOne("P15", world).remedy,
        ::testing::AllOf(::testing::HasSubstr(advice), ::testing::Not(::testing::HasSubstr("\n"))));
  };
  expect_only("make the project's files name",
              [](World&, ServiceView& service) { service.image = "opensearch:3"; });
  expect_only("docker tag sha256:1d", [](World&, ServiceView& service) {
    service.differences.push_back({DifferenceKind::kImage, service.image, "old", "new"});
  });
  expect_only("Upgrade drover-agent on h2",
              [](World&, ServiceView& service) { service.comparison.emplace(); });
  expect_only("control character",
              [](World& world, ServiceView&) { Node(world, "os-2").data_paths = {"/a\nb"}; });
  expect_only("Once the node reports its data path", [](World& world, ServiceView&) {
    world.cluster = {};
    world.cluster_error = "connection refused";
  });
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
  ExpectWarns(result, "a tier 1 or tier 3 rollback is impossible");
  PlanRequest restart;
  restart.cluster = "search-prod";
  restart.kind = Kind::kRestart;
  ExpectPasses(RunOne("P15", world, testing::HealthySpec(), restart), "every data path");
}

}  // namespace
}  // namespace drover::rollout
