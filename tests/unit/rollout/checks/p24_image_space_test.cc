#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectNotChecked;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::OldMajorWorld;
using testing::Project;
using testing::RunOne;
using testing::UpgradeRequest;

constexpr uint64_t kGiga = 1024ULL * 1024 * 1024;

World Unpulled() {
  World world = HealthyWorld();
  for (const char* host : {"h1", "h2", "h3"}) Project(world, host).images[0].present = false;
  return world;
}

TEST(P24Test, NoRoomForTheImage) {
  World world = Unpulled();
  ExpectPasses(RunOne("P24", world), "free space");
  world.hosts[1].disks[0].free_bytes = 1'500'000'000;
  ExpectBlocks(RunOne("P24", world), "h2 has 1430 MB at /var/lib/docker");
  Project(world, "h2").images[0].present = true;
  ExpectPasses(RunOne("P24", world), "free space");
}

TEST(P24Test, WhatIsNotKnownIsNoPass) {
  World world = Unpulled();
  world.hosts[2].disks.clear();
  ExpectNotChecked(RunOne("P24", world), "on h3 is not known");
  world = Unpulled();
  Project(world, "h1").services[0].container->image_bytes = 0;
  ExpectNotChecked(RunOne("P24", world), "on h1 is not known");
}

CheckResult ToTheNextMajor(const World& world) {
  PlanRequest request = UpgradeRequest();
  request.to_version = testing::kNewMajor;
  return RunOne("P24", world, HealthySpec(), request);
}

TEST(P24Test, NoRoomForTheColdCopies) {
  World world = OldMajorWorld();
  ExpectPasses(ToTheNextMajor(world), "free space for the volume backups (about ");
  world.hosts[1].disks[0].free_bytes = 1;
  ExpectBlocks(ToTheNextMajor(world), "h2 has");
  // Nothing is copied on the way to a minor version.
  EXPECT_EQ(RunOne("P24", world).verdict, Verdict::kPass);
  world.hosts[1].disks.push_back({"/srv/copies", 2000 * kGiga, 1000 * kGiga, true});
  world.hosts[1].disks[0].holds_copies = false;
  ExpectPasses(ToTheNextMajor(world), "free space for the volume backups");
  world.hosts[1].disks[1].free_bytes = 1;
  ExpectBlocks(ToTheNextMajor(world), "h2 has 0 MB at /srv/copies");
}

TEST(P24Test, CountsWhatCannotBeLinkedOnTheDiskThatGetsIt) {
  World world = OldMajorWorld();
  auto& backup = testing::Project(world, "h2").services[0].backup;
  backup = {.copied_bytes = 300 << 20, .directory = "/mnt/data", .free_bytes = 350 << 20};
  ExpectBlocks(ToTheNextMajor(world), "350 MB at /mnt/data, but the volume backups need 364 MB");
  backup->free_bytes = kGiga;
  testing::ExpectPasses(ToTheNextMajor(world), ".drover-kept");
  backup->directory = "/var/lib/drover-agent/files/copies";
  ExpectPasses(ToTheNextMajor(world), "free space for the volume backups");
}

TEST(P24Test, TheDiskOfTheBackupsIsNotKnown) {
  World world = OldMajorWorld();
  world.hosts[0].disks[0].holds_copies = false;
  ExpectNotChecked(ToTheNextMajor(world), "on h1 is not known");
}

}  // namespace
}  // namespace drover::rollout
