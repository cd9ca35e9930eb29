#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::RunOne;
using testing::UpgradeRequest;

World WithS3(const std::string& endpoint) {
  World world = HealthyWorld();
  for (NodeView& node : world.cluster.nodes) node.version = "3.6.0";
  world.repository.type = "s3";
  world.repository.settings = {{"bucket", "b"}, {"client", "minio"}};
  if (!endpoint.empty()) {
    world.inspection.starts["id-1"].settings["s3.client.minio.endpoint"] = endpoint;
  }
  return world;
}

CheckResult To(const std::string& version, const World& world,
               const ClusterSpec& spec = HealthySpec()) {
  PlanRequest request = UpgradeRequest();
  request.to_version = version;
  return RunOne("P38", world, spec, request);
}

TEST(P38Test, ShardDataLeavesTheBasePathIn3) {
  World world = WithS3("");
  world.repository.settings["base_path"] = "team/c1";
  ExpectPasses(To("3.7.0", world), "");
  for (NodeView& node : world.cluster.nodes) node.version = "2.19.1";
  const CheckResult result = To("3.5.0", world);
  ExpectWarns(result, "outside its base_path");
  EXPECT_NE(result.remedy.find(R"("shard_path_type": "FIXED")"), std::string::npos);
  world.repository.settings["shard_path_type"] = "FIXED";
  ExpectPasses(To("3.5.0", world), "");
}

TEST(P38Test, AStoreThatOnlySpeaksS3) {
  World world = WithS3("https://minio.test:9000");
  const CheckResult result = To("3.8.0", world);
  ExpectWarns(result, "repository backups is at https://minio.test:9000");
  EXPECT_NE(
      result.remedy.find(R"(PUT _snapshot/backups {"type": "s3", "settings": {"bucket": "b", )"
                         R"("client": "minio", "server_side_encryption_type": )"
                         R"("bucket_default"}})"),
      std::string::npos)
      << result.remedy;
  ExpectPasses(To("3.9.0", world), "");
  ExpectPasses(To("3.7.0", world), "");
  world.repository.settings["server_side_encryption_type"] = "bucket_default";
  ExpectPasses(To("3.8.0", world), "");
}

TEST(P38Test, AmazonsOwnAndFoldersAreNoMatter) {
  ExpectPasses(To("3.8.0", WithS3("")), "");
  ExpectPasses(To("3.8.0", WithS3("s3.eu-central-1.amazonaws.com")), "");
  World folder = WithS3("minio.test");
  folder.repository.type = "fs";
  ExpectPasses(To("3.8.0", folder), "");
}

TEST(P38Test, OneThatIsNotRegisteredYetIsMendedInTheClusterFile) {
  World world = WithS3("");
  world.repository = {};
  ClusterSpec spec = HealthySpec();
  spec.snapshot = {"backups", "s3", {{"bucket", "b"}, {"endpoint", "minio.test"}}};
  const CheckResult result = To("3.8.0", world, spec);
  ExpectWarns(result, "minio.test");
  EXPECT_NE(result.remedy.find("server_side_encryption_type: bucket_default"), std::string::npos);
}

}  // namespace
}  // namespace drover::rollout
