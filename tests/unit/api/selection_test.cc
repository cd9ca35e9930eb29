// Which clusters a selector chooses, and what is said where it chooses none.
#include "controller/jobs/selection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "drover/control/v1/cluster.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using ::testing::ElementsAre;

class SelectionTest : public ::testing::Test {
 protected:
  SelectionTest() {
    for (const std::string file : {"logs env:prod region:us", "search env:prod region:eu",
                                   "trial env:dev region:eu ring:a", "web"}) {
      const std::string name = file.substr(0, file.find(' '));
      EXPECT_TRUE(served.clusters.PutCluster({name, file, {}}).ok());
    }
  }

  // The names, or what is wrong.
  std::vector<std::string> List(const std::string& selector) {
    grpc::ClientContext context;
    pb::ListClustersRequest request;
    request.set_selector(selector);
    answer.Clear();
    const grpc::Status status = clusters->ListClusters(&context, request, &answer);
    if (!status.ok()) return {status.error_message()};
    std::vector<std::string> names;
    for (const pb::Cluster& cluster : answer.clusters()) names.push_back(cluster.name());
    return names;
  }

  Served served;
  std::unique_ptr<pb::ClusterService::Stub> clusters = pb::ClusterService::NewStub(served.channel);
  pb::ListClustersResponse answer;
};

TEST_F(SelectionTest, ClustersAreListedByTheirLabels) {
  EXPECT_THAT(List("env=prod,region!=us"), ElementsAre("search"));
  EXPECT_EQ(answer.selector(), "env=prod,region!=us");
  EXPECT_EQ(answer.clusters(0).labels().at("region"), "eu");
  EXPECT_THAT(List("!env"), ElementsAre("web"));
}

TEST_F(SelectionTest, WithoutASelectorAllAreListedAsBefore) {
  EXPECT_THAT(List(""), ElementsAre("logs", "search", "trial", "web"));
  EXPECT_EQ(answer.selector(), "");
}

TEST_F(SelectionTest, OneThatFitsNoneIsToldWhatThereIs) {
  EXPECT_THAT(List("env=prd"), ElementsAre("no cluster matches env=prd: env is prod and dev"));
  EXPECT_THAT(List("env=prod,regoin=eu"),
              ElementsAre("no cluster matches regoin=eu: none has the label regoin; there is "
                          "region, ring and env"));
  EXPECT_THAT(
      List("env=prod, ring"),
      ElementsAre(
          "no cluster matches all conditions: env=prod alone matches 2 and ring alone matches 1"));
}

TEST_F(SelectionTest, AMistakeNamesItsPlace) {
  EXPECT_THAT(
      List("env=prod;ring"),
      ElementsAre("selector 'env=prod;ring', character 9 (';'): expected a comma before the "
                  "next condition"));
}

TEST(WhyNoneFitsTest, ClustersWithoutLabelsGetThemFirst) {
  const Selector selector = *Selector::Parse("env=prod");
  EXPECT_THAT(jobs::WhyNoneFits(selector, {{}, {}}),
              ::testing::StartsWith("no cluster has labels yet"));
  EXPECT_THAT(jobs::WhyNoneFits(selector, {}), ::testing::StartsWith("no cluster is known yet"));
}

TEST(WhyNoneFitsTest, OfManyValuesTheNearestAreNamed) {
  std::vector<Labels> all;
  for (int i = 10; i < 40; ++i) all.push_back({{"pair", "a" + std::to_string(i)}});
  EXPECT_EQ(jobs::WhyNoneFits(*Selector::Parse("pair=a3"), all),
            "no cluster matches pair=a3: pair is a30, a31, a32, a33, a34, a35, a36, a37, a38, a39, "
            "a10, a11 and 18 more");
}

}  // namespace
}  // namespace drover::api
