#include <gtest/gtest.h>

#include "controller/rollout/checks/checks.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::Project;
using testing::RunOne;

PlanRequest Restart() {
  PlanRequest request;
  request.cluster = "search-prod";
  request.kind = Kind::kRestart;
  return request;
}

World WithDifference(const Difference& difference) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].differences = {difference};
  return world;
}

TEST(P31Test, PassesWhereNothingIsDifferent) { ExpectPasses(RunOne("P31", HealthyWorld()), ""); }

TEST(P31Test, OtherDataBlocksAndBothSidesAreSaid) {
  const World world = WithDifference(
      {DifferenceKind::kMount, "/usr/share/opensearch/data", "volume ops_data", "/root/data"});
  ExpectBlocks(RunOne("P31", world), "running: volume ops_data; after the restart: /root/data");
  ExpectBlocks(RunOne("P31", world, HealthySpec(), Restart()), "/usr/share/opensearch/data");
}

TEST(P31Test, ARestartDoesNotApplyTheSecurityFiles) {
  World world = HealthyWorld();
  ServiceView& service = Project(world, "h2").services[0];
  MountView& mount = service.container->mounts.emplace_back();
  mount.source = "/srv/users.yml";
  mount.destination = "/usr/share/opensearch/config/opensearch-security/internal_users.yml";
  service.comparison->edited_files = {"/srv/opensearch.yml"};
  ExpectPasses(RunOne("P31", world, HealthySpec(), Restart()), "");
  service.comparison->edited_files = {"/srv/users.yml"};
  const CheckResult result = RunOne("P31", world, HealthySpec(), Restart());
  ExpectWarns(result, "a restart does not apply it");
  EXPECT_NE(result.remedy.find("securityadmin.sh"), std::string::npos);
}

TEST(P31Test, AMountAboveTheDataIsOneOfTheData) {
  const World world =
      WithDifference({DifferenceKind::kMount, "/usr/share/opensearch", "/srv/a", "/srv/b"});
  ExpectBlocks(RunOne("P31", world), "running: /srv/a; after the restart: /srv/b");
}

TEST(P31Test, AMajorUpgradeMayDropTheMountOfJvmOptions) {
  const World world = WithDifference(
      {DifferenceKind::kMount, "/usr/share/opensearch/config/jvm.options", "/srv/jvm", "", true});
  ExpectBlocks(RunOne("P31", world), "jvm.options");
  PlanRequest major = testing::UpgradeRequest();
  major.to_version = "3.5.0";
  ExpectWarns(RunOne("P31", world, HealthySpec(), major), "jvm.options");
}

TEST(P31Test, AMovedTagMakesNoUpgradeOfARestart) {
  const World world =
      WithDifference({DifferenceKind::kImage, "r/os:2", "r/os:2 (aaa)", "r/os:2 (bbb)"});
  const CheckResult result = RunOne("P31", world, HealthySpec(), Restart());
  ExpectBlocks(result, "a restart would be an upgrade");
  EXPECT_NE(result.remedy.find("docker tag"), std::string::npos) << result.remedy;
  ExpectPasses(RunOne("P31", world), "");
}

TEST(P31Test, OtherOptionsOfAVolumeBlock) {
  const World world = WithDifference(
      {DifferenceKind::kVolumeOptions, "ops_data", "driver local", "driver local, o: bind"});
  const CheckResult result = RunOne("P31", world);
  ExpectBlocks(result, "the volume ops_data was created with different options");
  EXPECT_NE(result.remedy.find("to the original ones (driver local)"), std::string::npos);
  EXPECT_NE(result.remedy.find("do not remove the volume"), std::string::npos);
}

TEST(P31Test, WhatARestartIsMeantToBringInIsListed) {
  World world = WithDifference({DifferenceKind::kMount, "/snap", "", "/srv/snap"});
  Project(world, "h2")
      .services[0]
      .differences.push_back({DifferenceKind::kVariable, "path.repo", "", "set"});
  const CheckResult result = RunOne("P31", world, HealthySpec(), Restart());
  ExpectWarns(result, "/snap (running: none; after the restart: /srv/snap)");
  ExpectWarns(result, "path.repo (running: none; after the restart: set)");
}

TEST(P31Test, SeveralContainersOfOneServiceBlock) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].containers = 2;
  ExpectBlocks(RunOne("P31", world), "it has 2 containers");
}

TEST(P31Test, AVolumeOverTheProgramOrItsPluginsBlocksAnUpgrade) {
  World world = HealthyWorld();
  std::vector<MountView>& mounts = Project(world, "h2").services[0].container->mounts;
  mounts.push_back({"volume", "plugins", "", "/usr/share/opensearch/plugins", false});
  ExpectBlocks(RunOne("P31", world),
               "the volume plugins is mounted over /usr/share/opensearch/plugins");
  ExpectPasses(RunOne("P31", world, HealthySpec(), Restart()), "");
  mounts.back().destination = "/usr/share/opensearch";
  ExpectBlocks(RunOne("P31", world), "the old program would run");
  EXPECT_NE(RunOne("P31", world).remedy.find("remove the mount at /usr/share/opensearch from"),
            std::string::npos);
}

TEST(P31Test, RemovingTheMountOverThePluginsFromTheFileIsEnough) {
  World world = HealthyWorld();
  ServiceView& service = Project(world, "h2").services[0];
  const std::string plugins = "/usr/share/opensearch/plugins";
  service.container->mounts.push_back({"volume", "plugins", "", plugins, false});
  service.differences = {{DifferenceKind::kMount, plugins, "volume plugins", "", true}};
  EXPECT_EQ(RunOne("P31", world).verdict, Verdict::kWarn);
  service.differences[0].next = "volume other";
  ExpectBlocks(RunOne("P31", world), "the old plugins would run");
}

TEST(P31Test, ATagFromTheShellIsNotReplacedWithoutNotice) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].image_variable = "OS_VERSION";
  testing::ExpectWarns(RunOne("P31", world), "only a shell sets its tag, OS_VERSION");
  PlanRequest from_files = testing::UpgradeRequest();
  from_files.from_files = true;
  ExpectBlocks(RunOne("P31", world, HealthySpec(), from_files), "its files name no image");
  ExpectPasses(RunOne("P31", world, HealthySpec(), Restart()), "");
}

// To take that mount away would take the data with it.
TEST(P31Test, AVolumeOverProgramAndDataIsNotSimplyTakenAway) {
  World world = HealthyWorld();
  Project(world, "h2").services[0].container->mounts = {
      {"volume", "prog", "", "/usr/share/opensearch", false}};
  const CheckResult result = RunOne("P31", world);
  ExpectBlocks(result, "the volume prog is mounted over /usr/share/opensearch");
  EXPECT_EQ(result.remedy.find("that mount also holds the node's data"), 0u) << result.remedy;
}

Verdict Waived(const World& world) {
  PlanRequest request = Restart();
  request.waivers = {{"P31", "checked by hand", "alice"}};
  return RunOne("P31", world, HealthySpec(), request).verdict;
}

TEST(P31Test, ALostFileBlocksWithItsCommandAndCanBeWaivedButOtherDataCannot) {
  const World world = WithDifference({DifferenceKind::kFile, "/os/config/a;b", "added", "", true});
  ExpectBlocks(RunOne("P31", world), "/os/config/a;b was added inside the container");
  EXPECT_NE(RunOne("P31", world).remedy.find("docker cp -a 'opensearch-h2:/os/config/a;b'"),
            std::string::npos);
  EXPECT_EQ(Waived(world), Verdict::kWaived);
  EXPECT_EQ(Waived(WithDifference(
                {DifferenceKind::kMount, "/usr/share/opensearch/data/nodes", "/a", ""})),
            Verdict::kBlock);
  EXPECT_EQ(Waived(WithDifference({DifferenceKind::kNetworkOptions, "default", "", ""})),
            Verdict::kBlock);
}

TEST(P31Test, AnUninspectedContainerOrAnUnseenDataDirectoryBlocksUntilWaived) {
  World world = HealthyWorld();
  auto& comparison = Project(world, "h2").services[0].comparison;
  comparison->unverified_mounts = {"/usr/share/opensearch/data"};
  ExpectBlocks(RunOne("P31", world), "cannot see which directory");
  comparison.reset();
  ExpectBlocks(RunOne("P31", world), "not checked: the agent did not inspect");
  EXPECT_TRUE(RunOne("P31", world).not_checked);
  EXPECT_EQ(Waived(world), Verdict::kWaived);
}

TEST(P31Test, ARollbackChecksTheContainersThatItRecreates) {
  const World world =
      WithDifference({DifferenceKind::kSetting, "Networks.shop", "connected", "", true});
  Plan plan = testing::HealthyPlan();
  plan.request.kind = Kind::kRollback;
  ExpectBlocks(CheckRecreated(plan, world), "Networks.shop");
  std::erase_if(plan.members, [](const PlannedMember& member) { return member.host == "h2"; });
  ExpectPasses(CheckRecreated(plan, world), "dry run");
}

}  // namespace
}  // namespace drover::rollout
