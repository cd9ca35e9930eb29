#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

class P50Test : public ::testing::Test {
 protected:
  void Add(const std::string& name, const std::string& image) {
    ServiceView service;
    service.name = name;
    service.image = service.container.emplace().image = image;
    testing::Project(world_, "h1").services.push_back(service);
  }
  CheckResult Check(const std::string& from, const std::string& to) {
    for (NodeView& node : world_.cluster.nodes) node.version = from;
    request_.to_version = to;
    return testing::RunOne("P50", world_, spec_, request_);
  }

  World world_ = testing::HealthyWorld();
  ClusterSpec spec_ = testing::HealthySpec();
  PlanRequest request_ = testing::UpgradeRequest();
};

TEST_F(P50Test, GraylogBlocks3UnlessItIsWaived) {
  Add("logs", "graylog/graylog:6.1");
  testing::ExpectPasses(Check("2.15.0", "2.19.4"), "no known limit");
  testing::ExpectBlocks(Check("2.19.1", "3.8.0"), "logs: Graylog 6.1 does not support 3.x");
  request_.final_version = "3.8.0";
  testing::ExpectBlocks(Check("2.17.1", "2.19.4"), "does not support 3.x");
  request_.waivers = {{"P50", "tested", "ann"}};
  EXPECT_EQ(Check("2.19.1", "3.8.0").verdict, Verdict::kWaived);
}

TEST_F(P50Test, ALimitHoldsForItsReleasesAndUntilItIsPassed) {
  Add("logs", "mirror.test/graylog/graylog:6.0.5-1");
  testing::ExpectBlocks(Check("2.15.0", "2.19.4"), "does not support 2.16 or later");
  testing::ExpectPasses(Check("2.19.1", "2.19.4"), "no known limit");
}

TEST_F(P50Test, AMajorUpgradeNamesWhatItCouldNotCheck) {
  testing::ExpectNotChecked(Check("2.19.1", "3.8.0"), "unknown for the cluster's clients");
  Add("shop", "example/shop:1");
  Add("catalog", "openmetadata/server:1.12.0");
  Add("dashboards", "opensearch-dashboards:2.19.1");
  testing::ExpectNotChecked(Check("2.19.1", "3.8.0"), "3.x is unknown for shop and catalog, and");
}

TEST_F(P50Test, AnApplicationWithoutAContainerCounts) {
  Add("logs", "graylog/graylog:6.1");
  testing::Project(world_, "h1").services.back().container.reset();
  testing::ExpectBlocks(Check("2.19.1", "3.8.0"), "logs: Graylog 6.1 does not support 3.x");
}

TEST_F(P50Test, AFloatingTagThatMayCrossALimitWarns) {
  Add("logs", "graylog/graylog:6");
  testing::ExpectWarns(Check("2.15.0", "2.19.4"), "Graylog before 6.1.0 does not support 2.16");
  testing::ExpectBlocks(Check("2.19.1", "3.8.0"), "Graylog 6 does not support 3.x");
  for (const char* image : {"jaegertracing/jaeger:2", "jaegertracing/jaeger:latest"}) {
    testing::Project(world_, "h1").services.back().container->image = image;
    testing::ExpectWarns(Check("2.19.1", "3.8.0"), "does not say which release it is");
  }
  Add("old", "graylog/graylog:5");
  testing::ExpectBlocks(Check("2.15.0", "2.19.4"), "Graylog 5 does not support 2.16");
}

TEST_F(P50Test, WazuhsOtherImagesMustFollow) {
  Add("manager", "wazuh/wazuh-manager:4.12.0");
  request_.image = "wazuh/wazuh-indexer:4.14.3";
  testing::ExpectWarns(Check("2.19.1", "2.19.4"),
                       "manager stays at 4.12.0 and must follow to 4.14.3");
  spec_.companions = {{"h1", "search", "manager", "wazuh/wazuh-manager:4.14.3"}};
  testing::ExpectPasses(Check("2.19.1", "2.19.4"), "no known limit");
  request_.kind = Kind::kRestart;
  testing::ExpectWarns(Check("2.19.1", "2.19.1"), "must follow");
}

TEST_F(P50Test, AnUnknownMajorGetsOneBlockAndNoAdviceAboutIndexes) {
  request_.to_version = "4.14.3";
  std::vector<std::string> blocking;
  for (const CheckResult& check : RunChecks(request_, spec_, world_)) {
    if (check.verdict == Verdict::kBlock) blocking.push_back(check.id + " " + check.evidence);
  }
  EXPECT_THAT(blocking, ::testing::ElementsAre(::testing::HasSubstr("does not support 4.x")));
}

TEST_F(P50Test, WazuhMountsAtTheOldPathsBlockUntilTheyAreMoved) {
  const std::string home = "/usr/share/wazuh-indexer";
  ServiceView& node = testing::Project(world_, "h1").services[0];
  node.image = node.container->image = "wazuh/wazuh-indexer:4.13.0";
  for (const char* path : {"/certs/root-ca.pem", "/opensearch.yml", "/logs"})
    node.container->mounts.push_back({"bind", "", "/srv/file", home + path});
  request_.image = "wazuh/wazuh-indexer:4.13.1";
  testing::ExpectPasses(Check("2.19.1", "2.19.4"), "no known limit");
  request_.image = "wazuh/wazuh-indexer:4.14.3";
  for (const std::string path : {"/certs/root-ca.pem", "/opensearch.yml"}) {
    const CheckResult result = Check("2.19.1", "2.19.4");
    testing::ExpectBlocks(result, home + path);
    EXPECT_THAT(result.remedy, ::testing::HasSubstr(home + "/config" + path));
    EXPECT_THAT(result.remedy, ::testing::HasSubstr("--to 2.19.4 --from-files"));
    node.differences.push_back({DifferenceKind::kMount, home + path, "/srv/file", "", true});
    node.differences.push_back({DifferenceKind::kMount, home + "/config" + path, "", "/srv/file"});
  }
  node.image = std::exchange(request_.image, "");
  request_.from_files = true;
  testing::ExpectPasses(Check("2.19.1", "2.19.4"), "no known limit");
  EXPECT_EQ(testing::RunOne("P31", world_, spec_, request_).verdict, Verdict::kWarn);
}

TEST_F(P50Test, Wazuh5NeedsANewInstallation) {
  ServiceView& node = testing::Project(world_, "h1").services.front();
  node.image = node.container.emplace().image = "wazuh/wazuh-indexer:4.14.3";
  request_.image = "wazuh/wazuh-indexer:5.0.0-beta3";
  testing::ExpectBlocks(Check("2.19.4", "3.5.0"), "Wazuh 4 cannot be upgraded to 5");
}

}  // namespace
}  // namespace drover::rollout
