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

TEST(P23Test, Hosts) {
  World world = HealthyWorld();
  world.hosts[1].connected = false;
  ExpectBlocks(RunOne("P23", world), "h2 is not connected");

  world = HealthyWorld();
  world.hosts[1].cordoned = true;
  ExpectBlocks(RunOne("P23", world), "cordoned");

  world = HealthyWorld();
  world.hosts[1].compose_versions.clear();
  ExpectBlocks(RunOne("P23", world), "neither docker compose nor docker-compose");
}

TEST(P23Test, FilesAndImages) {
  World world = HealthyWorld();
  Project(world, "h2").error = "docker-compose.yml:3:5: mapping values are not allowed here";
  ExpectBlocks(RunOne("P23", world), "docker-compose.yml:3:5");

  world = HealthyWorld();
  Project(world, "h2").services.clear();
  ExpectBlocks(RunOne("P23", world), "has no service opensearch");

  world = HealthyWorld();
  Project(world, "h2").services[0].image = "registry.test:5000/opensearch:2.18.0";
  ExpectBlocks(RunOne("P23", world), "the container runs registry.test:5000/opensearch:2.17.1");

  world = HealthyWorld();
  Project(world, "h2").services[0].container->state = "exited";
  ExpectBlocks(RunOne("P23", world), "exited");
}

TEST(P23Test, WhatTheHostsPolicyDenies) {
  World world = HealthyWorld();
  Project(world, "h2").denials = {"/etc/drover/agent.yaml does not allow the image x"};
  Project(world, "h2").denied_by_policy = true;
  ExpectBlocks(RunOne("P23", world), "does not allow the image x");
}

World WithImage(const std::string& image) {
  World world = HealthyWorld();
  ServiceView& service = Project(world, "h2").services[0];
  service.image = service.container->image = image;
  return world;
}

PlanRequest Naming(const std::string& image) {
  PlanRequest request = UpgradeRequest();
  request.image = image;
  return request;
}

PlanRequest Restart() {
  PlanRequest request;
  request.cluster = "search-prod";
  request.kind = Kind::kRestart;
  return request;
}

// No remedy may start a container, or run a file that names another version.
void ExpectHarmless(const CheckResult& result) {
  for (const char* advice : {"compose up", "up -d", "start it", "docker start", "volume rm"}) {
    EXPECT_EQ(result.remedy.find(advice), std::string::npos) << result.remedy;
  }
}

TEST(P23Test, AFloatingTagPassesAndSaysWhatRuns) {
  for (const std::string tag : {":latest", ":2", ":2.17", ""}) {
    const std::string seen = tag.empty() ? "no tag" : tag.substr(1);
    ExpectPasses(RunOne("P23", WithImage(kImage + tag)), "os-2: " + seen + " (runs 2.17.1)");
  }
}

TEST(P23Test, AVendorsDigestIsNotDropped) {
  const World world = WithImage("r/indexer:4.14.6@sha256:aa");
  PlanRequest request = Naming("r/indexer:4.14.7");
  request.resolved = true;
  const CheckResult result = RunOne("P23", world, HealthySpec(), request);
  ExpectBlocks(result, "pinned by its digest");
  EXPECT_TRUE(result.remedy.starts_with("--image r/indexer:4.14.7@sha256:")) << result.remedy;
  request.image += "@sha256:bb";
  ExpectPasses(RunOne("P23", world, HealthySpec(), request), "");
}

TEST(P23Test, AVendorsTagNeedsTheWholeImage) {
  for (const std::string image :
       {"wazuh/wazuh-indexer:5.0.1", "ghcr.io/x/malcolm/opensearch:26.01.0",
        "y/magento-opensearch:2.12-0", "registry.test:5000/a/b:v7"}) {
    const CheckResult result = RunOne("P23", WithImage(image));
    ExpectBlocks(result, "is not tagged with the running version (2.17.1)");
    EXPECT_EQ(result.remedy, "specify the full image reference: --image " +
                                 image.substr(0, image.rfind(':')) +
                                 ":TAG; --to is the OpenSearch version in it");
    const std::string named = image.substr(0, image.rfind(':')) + ":next";
    ExpectPasses(RunOne("P23", WithImage(image), HealthySpec(), Naming(named)), "");
  }
}

TEST(P23Test, ADigestIsNamedAsItsRegistryHasIt) {
  const std::string pinned = std::string(kImage) + ":2.17.1@sha256:aaa";
  World world = WithImage(pinned);
  CheckResult result = RunOne("P23", world);
  ExpectBlocks(result, "pinned by its digest");
  EXPECT_NE(result.remedy.find("--image registry.test:5000/opensearch:2.19.1@sha256:"),
            std::string::npos);
  Project(world, "h2").images = {{std::string(kImage) + ":2.19.1", false, 0, {}, ""}};
  Project(world, "h2").images[0].digest = "sha256:bbb";
  result = RunOne("P23", world);
  EXPECT_EQ(result.remedy, "--image registry.test:5000/opensearch:2.19.1@sha256:bbb");
  const std::string wanted = std::string(kImage) + ":2.19.1@sha256:bbb";
  ExpectPasses(RunOne("P23", world, HealthySpec(), Naming(wanted)), "");
}

TEST(P23Test, WhatKeepsAFileFromBeingEditedIsSaidInItsHostsWords) {
  World world = HealthyWorld();
  const std::string why =
      "OS_VERSION is not set in the agent's Compose environment; add it to .env";
  Project(world, "h2").edits = {{"opensearch", std::string(kImage) + ":2.19.1", "", {}, why}};
  const CheckResult result = RunOne("P23", world);
  ExpectBlocks(result, why);
  ExpectHarmless(result);
}

TEST(P23Test, AServiceThatDoesNotResolveIsSaidInItsHostsWords) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].error = "production.env is gone";
  ExpectBlocks(RunOne("P23", world), "h2/search/opensearch: production.env is gone");
}

// The variable was in the shell that started it: the file names `latest` now.
TEST(P23Test, AFileThatNamesAnotherImageIsPutBackAndNotRun) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].image = std::string(kImage) + ":latest";
  for (const PlanRequest& request : {UpgradeRequest(), Restart()}) {
    const CheckResult result = RunOne("P23", world, HealthySpec(), request);
    ExpectBlocks(result, "the container runs registry.test:5000/opensearch:2.17.1");
    EXPECT_NE(result.remedy.find(
                  "change the image in the file back to registry.test:5000/opensearch:2.17.1;"),
              std::string::npos);
    EXPECT_NE(result.remedy.find("/srv/search/.env"), std::string::npos);
    ExpectHarmless(result);
  }
}

// Somebody has written the new version into the file and left the rest to Drover.
TEST(P23Test, AFileThatNamesTheTargetAlreadyIsNoProblem) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].image = std::string(kImage) + ":2.19.1";
  ExpectPasses(RunOne("P23", world), "");
  ExpectBlocks(RunOne("P23", world, HealthySpec(), Restart()), "the file says");
}

TEST(P23Test, AnExactTagInPlaceOfAFloatingOneIsTheSame) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].container->image = std::string(kImage) + ":2";
  ExpectPasses(RunOne("P23", world, HealthySpec(), Restart()), "");
}

// A stack of Docker Swarm: its containers are none of Compose.
TEST(P23Test, NothingIsToBeStartedBesideANodeThatRuns) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].container.reset();
  CheckResult result = RunOne("P23", world);
  ExpectBlocks(result, "its container does not exist");
  EXPECT_NE(result.remedy.find("Swarm"), std::string::npos);
  ExpectHarmless(result);
  world = HealthyWorld();
  Project(world, "h2").services[0].container->state = "exited";
  result = RunOne("P23", world);
  ExpectBlocks(result, "its container is exited, and its node runs elsewhere");
  ExpectHarmless(result);
}

TEST(P23Test, EachProblemHasItsOwnRemedy) {
  World world = HealthyWorld();
  Project(world, "h1").denials = {"The host's policy does not allow the image x; add it in y"};
  Project(world, "h1").denied_by_policy = true;
  world.hosts[1].cordoned = true;
  const CheckResult result = RunOne("P23", world);
  EXPECT_EQ(result.remedy,
            "ask the host's administrator to allow it in that file; drover host uncordon h2");
}

}  // namespace
}  // namespace drover::rollout
