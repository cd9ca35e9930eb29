#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectNotChecked;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::kImage;
using testing::Project;
using testing::RunOne;
using testing::UpgradeRequest;

// Before the image asked for it; os-2 alone would make sample certificates.
World Before(const std::string& version = "2.11.1") {
  World world = HealthyWorld();
  for (NodeView& node : world.cluster.nodes) node.version = version;
  for (auto& [place, project] : world.projects) {
    project.edits = {
        {"opensearch", std::string(kImage) + ":2.19.1", "/srv/search/docker-compose.yml", {}, ""}};
    project.services[0].environment["DISABLE_SECURITY_PLUGIN"] = "true";
  }
  Project(world, "h2").services[0].environment.erase("DISABLE_SECURITY_PLUGIN");
  return world;
}

TEST(P33Test, AMissingPasswordBlocksAndSaysWhereItGoes) {
  const CheckResult result = RunOne("P33", Before());
  ExpectBlocks(result, "exit at startup without it: os-2");
  EXPECT_NE(result.remedy.find("/srv/search/docker-compose.yml"), std::string::npos);
  EXPECT_NE(result.remedy.find("/srv/search/.env"), std::string::npos);
  ExpectBlocks(RunOne("P33", Before("1.3.20")), "os-2");
}

TEST(P33Test, OnlyOnTheWayAcrossTwoTwelve) {
  ExpectPasses(RunOne("P33", Before("2.12.0")), "");
  PlanRequest request = UpgradeRequest();
  request.to_version = "2.11.2";
  ExpectPasses(RunOne("P33", Before(), HealthySpec(), request), "");
}

TEST(P33Test, PassesWhereTheImageDoesNotAsk) {
  World world = Before();
  Project(world, "h2").services[0].set_variables = {"OPENSEARCH_INITIAL_ADMIN_PASSWORD"};
  ExpectPasses(RunOne("P33", world), "");
  world = Before();
  Project(world, "h2").services[0].environment["DISABLE_INSTALL_DEMO_CONFIG"] = "true";
  ExpectPasses(RunOne("P33", world), "");
  for (const char* path :
       {"/usr/share/opensearch/config", "/usr/share/opensearch/config/opensearch.yml"}) {
    world = Before();
    Project(world, "h2")
        .services[0]
        .container->mounts.push_back({"bind", "", "/srv/c", path, false});
    ExpectPasses(RunOne("P33", world), "");
  }
  world = Before();  // a mount that the image does not read
  Project(world, "h2")
      .services[0]
      .container->mounts.push_back(
          {"bind", "", "/srv/c", "/usr/share/elasticsearch/config/opensearch.yml", false});
  ExpectBlocks(RunOne("P33", world), "os-2");
}

TEST(P33Test, TheRemedyNamesEveryService) {
  World world = Before();
  Project(world, "h3").services[0].environment.erase("DISABLE_SECURITY_PLUGIN");
  for (const char* place : {"opensearch on h2", "opensearch on h3"})
    EXPECT_NE(RunOne("P33", world).remedy.find(place), std::string::npos);
}

}  // namespace
}  // namespace drover::rollout
