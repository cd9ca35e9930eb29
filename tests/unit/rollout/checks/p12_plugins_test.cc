#include <gtest/gtest.h>

#include "controller/rollout/planning/health/node_health.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectNotChecked;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::kOld;
using testing::Node;
using testing::Project;
using testing::RunOne;
using testing::UpgradeRequest;

TEST(P12Test, APluginThatTheImageLacks) {
  World world = HealthyWorld();
  Node(world, "os-2").plugins =
      std::map<std::string, std::string>{{"repository-s3", kOld}, {"prometheus-exporter", kOld}};
  ExpectBlocks(RunOne("P12", world), "os-2 runs prometheus-exporter");
}

TEST(P12Test, APluginThatItsMakerHasDroppedWarnsAndIsNotExpectedAfterwards) {
  World world = HealthyWorld();
  ProjectView& project = Project(world, "h2");
  ServiceView& service = project.services[0];
  service.image = service.container->image = "opensearchproject/opensearch:2.17.1";
  project.images[0].reference = "opensearchproject/opensearch:2.19.1";
  Node(world, "os-2").plugins = {{{"opensearch-notebooks", kOld}}};
  PlannedMember member;
  member.name = "os-2";
  member.host = "h2";
  member.project = project.name;
  member.service = service.name;
  member.to_image = project.images[0].reference;
  testing::ExpectWarns(RunOne("P12", world), "no longer comes with opensearch-notebooks");
  EXPECT_TRUE(BaselineOf(member, world).plugins.empty());

  service.differences = {
      {DifferenceKind::kFile, PluginFolder() + "/opensearch-notebooks", "added", ""}};
  ExpectBlocks(RunOne("P12", world), "os-2 runs opensearch-notebooks");
  EXPECT_EQ(BaselineOf(member, world).plugins.size(), 1U);
}

TEST(P12Test, AnImageThatIsNotThereYetIsLookedAtLater) {
  World world = HealthyWorld();
  ImageView& image = Project(world, "h2").images[0];
  image.present = false;
  image.entries.reset();
  Project(world, "h3").images[0] = image;
  const CheckResult result = RunOne("P12", world);
  ExpectNotChecked(result, "the image is not on h2 and h3 yet");
  EXPECT_NE(result.evidence.find("after the pull"), std::string::npos);
  EXPECT_EQ(result.remedy, "");
}

TEST(P12Test, WhatCannotBeReadIsNoPass) {
  World world = HealthyWorld();
  Project(world, "h2").images[0].error = "Could not find the file";
  ExpectNotChecked(RunOne("P12", world),
                   "h2: registry.test:5000/opensearch:2.19.1: Could not find");
  world = HealthyWorld();
  Project(world, "h2").images.clear();
  ExpectNotChecked(RunOne("P12", world), "on h2 are not known");
  world = HealthyWorld();
  Node(world, "os-1").plugins.reset();
  ExpectNotChecked(RunOne("P12", world), "plugins of os-1 are not known");
}

TEST(P12Test, ANodeWithoutPluginsNeedsNoLook) {
  World world = HealthyWorld();
  for (NodeView& node : world.cluster.nodes) node.plugins.emplace().clear();
  for (const char* host : {"h1", "h2", "h3"}) Project(world, host).images.clear();
  ExpectPasses(RunOne("P12", world), "every plugin");
}

TEST(P12Test, RunsAgainAfterThePrefetch) {
  const auto results = RunImageChecks(UpgradeRequest(), HealthySpec(), HealthyWorld());
  ASSERT_EQ(results.size(), 2u);
  EXPECT_EQ(results[0].id, "P12");
  EXPECT_EQ(results[0].verdict, Verdict::kPass);
  EXPECT_EQ(results[1].id, "P32");
}

TEST(P12Test, APluginInstalledDuringStartupWarns) {
  World world = HealthyWorld();
  ProjectView& project = Project(world, "h2");
  project.services[0].comparison->added_at_startup = {PluginFolder() + "/sample"};
  Node(world, "os-2").plugins->emplace("sample", kOld);
  testing::ExpectWarns(RunOne("P12", world), "os-2 installs sample during startup");
  Node(world, "os-2").plugins->emplace("sample-2", kOld);
  ExpectBlocks(RunOne("P12", world), "os-2 runs sample-2");
  project.images[0].present = false;
  testing::ExpectWarns(RunOne("P12", world), "other plugins are not checked yet");
}

}  // namespace
}  // namespace drover::rollout
