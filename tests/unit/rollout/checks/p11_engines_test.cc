#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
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

World WithSetting(const std::string& from, const std::string& name, const std::string& value) {
  World world = At(from);
  world.cluster.indices[0].settings[name] = value;
  return world;
}

TEST(P11Test, SegmentReplicationAndRemoteStoreBeforeThree) {
  const World segments = WithSetting("2.19.1", "index.replication.type", "SEGMENT");
  ExpectBlocks(RunOne("P11", segments, HealthySpec(), To("3.8.0")), "logs has segment replication");
  ExpectPasses(RunOne("P11", segments, HealthySpec(), To("2.19.4")), "2.19.4");
  ExpectBlocks(RunOne("P11", WithSetting("2.19.1", "index.remote_store.enabled", "true"),
                      HealthySpec(), To("3.8.0")),
               "remote-backed storage");
}

// What only nodes of two versions cannot share goes on where none run together.
TEST(P11Test, AFullStopHasNoTwoVersions) {
  PlanRequest full = To("3.8.0");
  full.strategy = Strategy::kFull;
  for (const auto& [name, value] : std::map<std::string, std::string>{
           {"index.replication.type", "SEGMENT"}, {"index.store.type", "remote_snapshot"}}) {
    const World world = WithSetting("2.19.1", name, value);
    const CheckResult rolling = RunOne("P11", world, HealthySpec(), To("3.8.0"));
    ExpectBlocks(rolling, "logs");
    EXPECT_NE(rolling.remedy.find("drover upgrade search-prod --to 3.8.0 --strategy full"),
              std::string::npos);
    ExpectPasses(RunOne("P11", world, HealthySpec(), full), "3.8.0");
  }
  ExpectBlocks(RunOne("P11", WithSetting("2.19.1", "index.remote_store.enabled", "true"),
                      HealthySpec(), full),
               "remote-backed storage");
}

TEST(P11Test, TheCorrelationIndexFrom212To215) {
  World world = At("2.11.1");
  world.cluster.indices[0].name = ".opensearch-sap-correlation-metadata";
  ExpectBlocks(RunOne("P11", world, HealthySpec(), To("2.15.0")), "CorrelationCodec");
  ExpectBlocks(RunOne("P11", world, HealthySpec(), To("2.12.0")), "CorrelationCodec");
  ExpectPasses(RunOne("P11", world, HealthySpec(), To("2.19.4")), "2.19.4");
}

TEST(P11Test, TheOneReleaseThatCannotWriteToOlderIndexes) {
  ExpectBlocks(RunOne("P11", At("3.1.0"), HealthySpec(), To("3.3.0")), "@timestamp");
  ExpectPasses(RunOne("P11", At("3.1.0"), HealthySpec(), To("3.3.1")), "3.3.1");
}

TEST(P11Test, TheEngineOfAKnnIndex) {
  World world = WithSetting("2.19.1", "index.knn", "true");
  ExpectWarns(RunOne("P11", world, HealthySpec(), To("3.8.0")), "was not read");
  world.inspection.nmslib_indices.emplace();
  EXPECT_EQ(RunOne("P11", world, HealthySpec(), To("3.8.0")).verdict, Verdict::kPass);
  world.inspection.nmslib_indices->insert("logs");
  ExpectWarns(RunOne("P11", world, HealthySpec(), To("3.8.0")), "use the nmslib engine");
}

TEST(P11Test, WhatCannotBeSeenIsAWarning) {
  ExpectWarns(
      RunOne("P11", WithSetting("3.2.0", "index.codec", "zstd"), HealthySpec(), To("3.3.2")),
      "codec zstd");
}

TEST(P11Test, ATemplateThatNamesNmslibBlocks3) {
  World world = At("2.19.1");
  world.inspection.nmslib_templates->insert("_index_template/emb");
  ExpectBlocks(RunOne("P11", world, HealthySpec(), To("3.5.0")), "_index_template/emb names");
  ExpectPasses(RunOne("P11", world, HealthySpec(), To("2.19.4")), "2.19.4");
  world.inspection.nmslib_templates.reset();
  testing::ExpectNotChecked(RunOne("P11", world, HealthySpec(), To("3.5.0")), "templates");
}

TEST(P11Test, AWildcardFieldBlocksTheUpgradeTo3) {
  World world = testing::HealthyWorld();
  const std::string name = world.cluster.indices.front().name;
  world.inspection.wildcard_indices = {name};
  PlanRequest request = testing::UpgradeRequest();
  const auto run = [&] { return testing::RunOne("P11", world, testing::HealthySpec(), request); };
  EXPECT_EQ(run().verdict, Verdict::kPass);
  request.to_version = "3.8.0";
  testing::ExpectBlocks(run(), name + " has a wildcard field");
  world.inspection.wildcard_indices.reset();
  EXPECT_EQ(run().verdict, Verdict::kNotChecked);
}

}  // namespace
}  // namespace drover::rollout
