#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectNotChecked;
using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::RunOne;
using testing::UpgradeRequest;

PlanRequest To(const std::string& version) {
  PlanRequest request = UpgradeRequest();
  request.to_version = version;
  return request;
}

// All nodes at `version`.
World At(const std::string& version) {
  World world = HealthyWorld();
  for (NodeView& node : world.cluster.nodes) node.version = version;
  return world;
}

World Secured(const std::string& version) {
  World world = At(version);
  for (NodeView& node : world.cluster.nodes)
    node.plugins = std::map<std::string, std::string>{{"opensearch-security", version}};
  return world;
}

CheckResult Hop(const World& world, const std::string& to) {
  return RunOne("P13", world, HealthySpec(), To(to));
}

TEST(P13Test, From13ToTwoNeeds137) {
  ExpectBlocks(Hop(Secured("1.3.6"), "2.19.1"), "users");
  ExpectPasses(Hop(Secured("1.3.7"), "2.10.0"), "both versions");
}

TEST(P13Test, InAFullStopNoTwoVersionsMeet) {
  PlanRequest full = To("2.19.1");
  full.strategy = Strategy::kFull;
  ExpectPasses(RunOne("P13", Secured("1.3.6"), HealthySpec(), full), "full-cluster restart");
}

TEST(P13Test, TheOddVersions) {
  ExpectBlocks(Hop(Secured("2.10.0"), "2.13.0"), "security#4494");
  ExpectBlocks(Hop(Secured("2.13.0"), "2.14.0"), "security#4494");
  ExpectPasses(Hop(Secured("2.11.0"), "2.13.0"), "both versions");
  ExpectPasses(Hop(Secured("2.10.0"), "2.14.0"), "both versions");
  ExpectWarns(Hop(Secured("2.13.0"), "2.19.1"), "security#4741");
}

TEST(P13Test, WithoutThePluginItIsNoMatterAndUnknownIsNoPass) {
  ExpectPasses(Hop(At("2.10.0"), "2.13.0"), "no node runs");
  World world = At("2.10.0");
  for (NodeView& node : world.cluster.nodes) node.plugins.reset();
  ExpectNotChecked(Hop(world, "2.13.0"), "is not known");
}

TEST(P13Test, TheDemoCertificatesCannotBeRolledAcrossTwoTen) {
  World world = Secured("2.9.0");
  ExpectPasses(Hop(world, "2.19.1"), "both versions");
  world.cluster.endpoints.emplace_back().certificate_issuer = "CN=Example Com Inc. Root CA";
  ExpectBlocks(Hop(world, "2.19.1"), "could not join");
  PlanRequest full = To("2.19.1");
  full.strategy = Strategy::kFull;
  ClusterSpec spec = HealthySpec();
  spec.tls.ca.clear();
  ExpectPasses(RunOne("P13", world, spec, full), "full-cluster restart");
  spec.tls.ca = "/etc/drover/root-ca.pem";
  ExpectBlocks(RunOne("P13", world, spec, full), "would not trust");
  for (auto& [place, project] : world.projects) {
    project.services[0].container->mounts.emplace_back().destination =
        "/usr/share/opensearch/config/root-ca.pem";
  }
  ExpectPasses(Hop(world, "2.19.1"), "both versions");
}

}  // namespace
}  // namespace drover::rollout
