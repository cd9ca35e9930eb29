#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::HealthyWorld;
using testing::Node;
using testing::RunOne;

constexpr uint64_t kGiga = 1024ULL * 1024 * 1024;

// os-3 uses 72 % of its disk and has 69 GB free, the others 40 %.
CheckResult With(const std::string& watermark) {
  World world = HealthyWorld();
  for (NodeView& node : world.cluster.nodes) node.disk_free_bytes = 150 * kGiga;
  Node(world, "os-3").disk_used_percent = 72;
  Node(world, "os-3").disk_free_bytes = 69 * kGiga;
  world.cluster.low_disk_watermark = watermark;
  return RunOne("P19", world);
}

TEST(P19Test, FullDisk) {
  World world = HealthyWorld();
  Node(world, "os-3").disk_used_percent = 86;
  ExpectBlocks(RunOne("P19", world), "os-3 86%");
  world.cluster.low_disk_watermark = "90%";
  EXPECT_EQ(RunOne("P19", world).verdict, Verdict::kPass);
}

TEST(P19Test, ABackupThatCanGrowPastTheHighWatermark) {
  World world = HealthyWorld();
  NodeView& node = Node(world, "os-3");
  node.disk_used_percent = 80;
  node.disk_free_bytes = 20 * kGiga;
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  world.inspection.stored_bytes[node.id] = 9 * kGiga;
  ExpectPasses(RunOne("P19", world, testing::HealthySpec(), request), "low watermark");
  world.inspection.stored_bytes[node.id] = 11 * kGiga;
  testing::ExpectWarns(RunOne("P19", world, testing::HealthySpec(), request), "backup grows");
}

TEST(P19Test, AnImageThatTakesTheDiskPastTheFloodStage) {
  World world = HealthyWorld();
  Node(world, "os-1").disk_used_percent = 80;
  Node(world, "os-1").disk_free_bytes = 2 * kGiga;
  world.hosts[0].disks.assign(1, DiskView());
  world.hosts[0].disks[0].total_bytes = 10 * kGiga;
  ProjectView& project = testing::Project(world, "h1");
  project.images.assign(1, ImageView());
  project.services[0].container->image_bytes = 2 * kGiga;
  ExpectBlocks(RunOne("P19", world), "past the watermark of 95%");
  project.images[0].present = true;
  ExpectPasses(RunOne("P19", world), "low watermark");
}

TEST(P19Test, EverySpellingOfTheWatermark) {
  for (const char* above : {"60%", "60.5%", "0.60", "80gb", "80GB", "80 gb", "81920mb", "0.1tb"}) {
    ExpectBlocks(With(above), "os-3");
  }
  for (const char* below : {"85%", "0.85", "60gb", "60g", "1000mb", "1kb", "1048576b", ""}) {
    ExpectPasses(With(below), "low watermark");
  }
  ExpectBlocks(With("80gb"), "(80gb free): os-3 69 GB free");
}

TEST(P19Test, CountsWhatTheBackupCannotLink) {
  World world = HealthyWorld();
  Node(world, "os-2").disk_used_percent = 65;
  Node(world, "os-2").disk_free_bytes = 350 << 20;
  auto& backup = testing::Project(world, "h2").services[0].backup;
  backup = {.copied_bytes = 300 << 20, .on_data_disk = true};
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  ExpectBlocks(RunOne("P19", world, testing::HealthySpec(), request),
               "300 MB that the volume backup");
  backup->on_data_disk = false;
  EXPECT_NE(RunOne("P19", world, testing::HealthySpec(), request).verdict, Verdict::kBlock);
}

TEST(P19Test, ADiskThatTheClusterDoesNotLookAt) {
  World world = HealthyWorld();
  Node(world, "os-3").disk_used_percent = 99;
  world.cluster.disk_threshold_enabled = false;
  ExpectPasses(RunOne("P19", world), "threshold_enabled is false");
  world.cluster.disk_threshold_enabled = true;
  Node(world, "os-1").roles = Node(world, "os-2").roles = {"cluster_manager"};
  ExpectPasses(RunOne("P19", world), "one data node");
}

TEST(P19Test, ABlockThatWasSetByHandGetsNoAdviceAboutDisks) {
  World world = HealthyWorld();
  world.cluster.persistent_settings["cluster.blocks.read_only"] = "true";
  EXPECT_NE(RunOne("P19", world).remedy.find(R"({"cluster.blocks.read_only": null})"),
            std::string::npos);
  EXPECT_EQ(RunOne("P19", world).remedy.find("delete indexes"), std::string::npos);
  world.cluster.persistent_settings["cluster.blocks.create_index"] = "true";
  EXPECT_NE(RunOne("P19", world).remedy.find("free disk space"), std::string::npos);
}

}  // namespace
}  // namespace drover::rollout
