#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::kImage;
using testing::Project;
using testing::RunOne;
using testing::UpgradeRequest;

ImageView& NewImageOn(World& world, const std::string& host) {
  return Project(world, host).images.front();
}

TEST(P32Test, AnImageThatNoRegistryHasBlocks) {
  World world = HealthyWorld();
  NewImageOn(world, "h2").present = false;
  testing::ExpectNotChecked(RunOne("P32", world), "not pulled yet");
  NewImageOn(world, "h2").digest = "sha256:1";
  ExpectPasses(RunOne("P32", world), "");  // it will be pulled
  NewImageOn(world, "h2").not_found = "manifest unknown";
  const CheckResult result = RunOne("P32", world);
  ExpectBlocks(result,
               "registry.test:5000/opensearch:2.19.1 is neither on h2 nor in its registry: "
               "manifest unknown");
  EXPECT_NE(result.remedy.find("--image registry.test:5000/opensearch:TAG"), std::string::npos);
}

// An image that was built or loaded there needs no registry.
TEST(P32Test, AnImageThatTheHostHasPasses) {
  World world = HealthyWorld();
  NewImageOn(world, "h2").not_found = "manifest unknown";
  ExpectPasses(RunOne("P32", world), "");
}

TEST(P32Test, AnImageOfAnotherVersionBlocks) {
  for (const std::string home : {"/usr/share/opensearch", "/usr/share/wazuh-indexer"}) {
    World world = HealthyWorld();
    NewImageOn(world, "h2").paths = {home + "/lib"};
    ExpectBlocks(RunOne("P32", world),
                 "registry.test:5000/opensearch:2.19.1 does not contain OpenSearch 2.19.1");
    NewImageOn(world, "h2").paths.push_back(home + "/lib/opensearch-2.19.1.jar");
    ExpectPasses(RunOne("P32", world), "");
  }
}

TEST(P32Test, ACompanionsImageIsLookedForAndNotLookedInto) {
  World world = HealthyWorld();
  ImageView image;
  image.reference = "registry.test:5000/dashboards:2.19.1";
  image.present = true;
  image.paths = {"/usr/share/opensearch/lib"};
  Project(world, "h1").images.push_back(image);
  ExpectPasses(RunOne("P32", world), "");
  Project(world, "h1").images.back().present = false;
  Project(world, "h1").images.back().not_found = "manifest unknown";
  const CheckResult result = RunOne("P32", world);
  ExpectBlocks(result, "dashboards:2.19.1 is neither on h1");
  EXPECT_NE(result.remedy.find("companions"), std::string::npos);
}

TEST(P32Test, ABuiltServiceIsToldToBuildWithItsHostsCompose) {
  World world = HealthyWorld();
  for (HostView& host : world.hosts) {
    host.compose_versions = {"docker-compose 1.29.2"};
    ServiceView& service = Project(world, host.name).services[0];
    service.built = true;
    service.image = service.container->image = std::string(kImage) + ":stable";
    NewImageOn(world, host.name).present = false;
    NewImageOn(world, host.name).not_found = "manifest unknown";
  }
  EXPECT_THAT(RunOne("P23", world).remedy,
              ::testing::ContainsRegex(
                  "Dockerfile.*docker tag .*docker-compose build opensearch.*--from-files"));
  EXPECT_EQ(RunOne("P32", world).remedy, "");
  for (const CheckResult& check : RunChecks(UpgradeRequest(), HealthySpec(), world)) {
    EXPECT_EQ(check.remedy.find("--image"), std::string::npos) << check.id;
  }
}

}  // namespace
}  // namespace drover::rollout
