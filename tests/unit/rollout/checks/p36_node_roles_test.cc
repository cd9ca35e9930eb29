#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::kNewMajor;
using testing::Node;
using testing::OldMajorWorld;
using testing::Project;
using testing::RunOne;
using testing::UpgradeRequest;

CheckResult To(const std::string& version, const World& world) {
  PlanRequest request = UpgradeRequest();
  request.to_version = version;
  return RunOne("P36", world, HealthySpec(), request);
}

World WithSearch(const std::vector<std::string>& roles) {
  World world = OldMajorWorld();
  Node(world, "os-1").roles = roles;
  return world;
}

std::string& RolesInFile(World& world) {
  return Project(world, "h1").services[0].environment["node.roles"];
}

TEST(P36Test, SearchBesideOthersDoesNotStartInThree) {
  const World world = WithSearch({"cluster_manager", "data", "search"});
  const CheckResult result = To(kNewMajor, world);
  ExpectBlocks(result, "os-1 combines the search role with other roles");
  EXPECT_NE(result.remedy.find("write node.roles=cluster_manager,data,warm in the environment of "
                               "h1/search/opensearch, and do not restart before the upgrade"),
            std::string::npos)
      << result.remedy;
  ExpectPasses(To("2.19.4", world), "");
}

TEST(P36Test, TheEditedFileIsEnough) {
  World world = WithSearch({"cluster_manager", "data", "search"});
  RolesInFile(world) = "cluster_manager, data, warm";
  ExpectPasses(To(kNewMajor, world), "");
  RolesInFile(world) = R"(["data","search"])";
  ExpectBlocks(To(kNewMajor, world), "data,search");
}

// The role is not known there, and its searchable snapshots would have no node.
TEST(P36Test, WarmIsTooEarlyInTwo) {
  World world = WithSearch({"data", "search"});
  RolesInFile(world) = "data,warm";
  PlanRequest restart;
  restart.kind = Kind::kRestart;
  const CheckResult result = RunOne("P36", world, HealthySpec(), restart);
  ExpectBlocks(result, "which 2.19.1 does not support");
  EXPECT_NE(result.remedy.find("node.roles=data,search"), std::string::npos);
}

TEST(P36Test, SearchAloneStaysUnlessItServesSnapshots) {
  World world = WithSearch({"search"});
  ExpectPasses(To(kNewMajor, world), "");
  world.cluster.indices[0].settings["index.store.type"] = "remote_snapshot";
  const CheckResult result = To(kNewMajor, world);
  ExpectBlocks(result, "os-1 serves searchable snapshots");
  EXPECT_NE(result.remedy.find("node.roles=warm"), std::string::npos);
}

}  // namespace
}  // namespace drover::rollout
