// Which clusters can go to a version, asked of several at once.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <thread>

#include "controller/api/clusters/outlooks.h"
#include "drover/control/v1/cluster.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using ::testing::HasSubstr;

constexpr char kTarget[] = "2.19.1";

class OutlooksTest : public ::testing::Test {
 protected:
  ~OutlooksTest() override {
    for (const auto& [name, api] : served.cluster_apis) api->Open();
  }

  // A cluster on host h1 whose nodes all run `version`; its plan can start.
  void Add(const std::string& name, const std::string& version, const std::string& more = "") {
    const std::string file = name + " h1/search/opensearch " + more;
    ASSERT_TRUE(served.clusters.PutCluster({name, file, {}}).ok());
    auto api = std::make_shared<FakeClusterApi>();
    api->observation.nodes = {TestNode("os-1")};
    api->observation.nodes.front().version = version;
    served.cluster_apis[name] = api;
    rollout::Plan plan = TestPlan();
    plan.spec = *ParseTestFile(file, name);
    plan.observed_nodes = 1;
    plan.batches = 3;
    plan.expected = Millis(60'000);
    plan.hops = {{version, kTarget, {}}};
    served.coordinator.drafts[name] = plan;
  }

  void Block(const std::string& name) {
    served.coordinator.drafts[name].checks = {
        {"P1", "one cluster", rollout::Verdict::kPass, "fine", ""},
        {"P2", "green", rollout::Verdict::kBlock, "3 shards are missing", "wait"}};
  }

  static pb::CheckClustersRequest Request(const std::string& selector = "") {
    pb::CheckClustersRequest request;
    request.set_selector(selector);
    request.set_all(selector.empty());
    request.mutable_plan()->set_kind(pb::ROLLOUT_KIND_UPGRADE);
    request.mutable_plan()->set_to_version(kTarget);
    return request;
  }

  // Reads to the end.
  grpc::Status Ask(const pb::CheckClustersRequest& request) {
    grpc::ClientContext context;
    const auto reader = clusters->CheckClusters(&context, request);
    pb::CheckClustersResponse message;
    while (reader->Read(&message)) Take(message);
    return reader->Finish();
  }

  void Take(const pb::CheckClustersResponse& message) {
    chosen = message.chosen();
    for (const pb::ClusterOutlook& one : message.clusters()) {
      EXPECT_TRUE(outlooks.emplace(one.name(), one).second) << one.name() << " came twice";
    }
  }

  Served served;
  std::unique_ptr<pb::ClusterService::Stub> clusters = pb::ClusterService::NewStub(served.channel);
  uint32_t chosen = 0;
  std::map<std::string, pb::ClusterOutlook> outlooks;
};

TEST_F(OutlooksTest, EachClusterIsAnsweredOnce) {
  served.agents.hosts = {TestHost("h1")};
  Add("blocked", "2.17.1");
  Block("blocked");
  Add("done", kTarget);
  Add("newer", "2.20.0");
  Add("ready", "2.17.1", "env:prod");
  Add("stays", "2.17.1", "stay=2.17");
  Add("away", "2.17.1");
  served.cluster_apis["away"]->error = rollout::WithCause(
      Unavailable("no endpoint of cluster away answered"), "http://h1:9200: refused");
  ASSERT_TRUE(Ask(Request()).ok());
  EXPECT_EQ(chosen, 6U);
  ASSERT_EQ(outlooks.size(), 6U);
  EXPECT_EQ(outlooks["blocked"].outlook(), pb::OUTLOOK_BLOCKED);
  ASSERT_EQ(outlooks["blocked"].checks_size(), 1);
  EXPECT_EQ(outlooks["blocked"].checks(0).id(), "P2");
  EXPECT_EQ(outlooks["done"].outlook(), pb::OUTLOOK_DONE);
  EXPECT_EQ(outlooks["newer"].outlook(), pb::OUTLOOK_NEWER);
  EXPECT_EQ(outlooks["newer"].version(), "2.20.0");
  const pb::ClusterOutlook& ready = outlooks["ready"];
  EXPECT_EQ(ready.outlook(), pb::OUTLOOK_READY);
  EXPECT_EQ(ready.hops_size(), 1);
  EXPECT_EQ(ready.batches(), 3U);
  EXPECT_EQ(ready.expected().seconds(), 60);
  EXPECT_EQ(ready.labels().at("env"), "prod");
  EXPECT_EQ(outlooks["stays"].outlook(), pb::OUTLOOK_STAYS);
  EXPECT_THAT(outlooks["stays"].reason(), HasSubstr("stay: \"2.17\""));
  EXPECT_EQ(outlooks["away"].outlook(), pb::OUTLOOK_UNREACHABLE);
  EXPECT_EQ(outlooks["away"].reason(), "http://h1:9200: refused");
}

TEST_F(OutlooksTest, ARolloutThatRunsIsAllThatBlocks) {
  Add("logs", "2.17.1");
  Block("logs");
  served.coordinator.drafts["logs"].checks.push_back(
      {"P29", "no other rollout", rollout::Verdict::kBlock, "rollout 7f3c9a1e has not ended", ""});
  ASSERT_TRUE(Ask(Request()).ok());
  EXPECT_EQ(outlooks["logs"].outlook(), pb::OUTLOOK_BLOCKED);
  ASSERT_EQ(outlooks["logs"].checks_size(), 1);
  EXPECT_EQ(outlooks["logs"].checks(0).id(), "P29");
}

TEST_F(OutlooksTest, AHostThatIsAwayIsNamed) {
  served.agents.hosts = {TestHost("h1")};
  served.agents.hosts.front().connected = false;
  Add("search", "2.17.1");
  Block("search");
  ASSERT_TRUE(Ask(Request()).ok());
  EXPECT_EQ(outlooks["search"].outlook(), pb::OUTLOOK_UNREACHABLE);
  EXPECT_EQ(outlooks["search"].reason(), "no agent is connected on h1");
}

TEST_F(OutlooksTest, OnlyWhatTheSelectorChoosesIsAsked) {
  Add("search", "2.17.1", "env:prod");
  Add("trial", "2.17.1", "env:dev");
  ASSERT_TRUE(Ask(Request("env=prod")).ok());
  EXPECT_EQ(chosen, 1U);
  EXPECT_EQ(outlooks.count("search"), 1U);
  EXPECT_EQ(outlooks.size(), 1U);
}

// No plan is left behind, and no event.
TEST_F(OutlooksTest, NothingIsSaved) {
  Add("search", "2.17.1");
  ASSERT_TRUE(Ask(Request()).ok());
  EXPECT_TRUE(served.coordinator.by.empty());
  EXPECT_TRUE(served.coordinator.appended.empty());
}

TEST_F(OutlooksTest, AClusterThatHangsHoldsNoOtherUp) {
  for (int i = 0; i < 20; ++i) {
    const std::string name = "a" + std::to_string(i);
    Add(name, "2.17.1");
    served.cluster_apis[name]->hangs = true;
  }
  Add("search", "2.17.1");
  grpc::ClientContext context;
  const auto reader = clusters->CheckClusters(&context, Request());
  pb::CheckClustersResponse message;
  while (outlooks.empty() && reader->Read(&message)) Take(message);
  EXPECT_EQ(chosen, 21U);
  EXPECT_EQ(outlooks.count("search"), 1U);
  context.TryCancel();
  reader->Finish();
}

TEST_F(OutlooksTest, NoSelectorNeverMeansEveryCluster) {
  Add("search", "2.17.1");
  pb::CheckClustersRequest request = Request();
  request.set_all(false);
  EXPECT_EQ(Ask(request).error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  request.set_all(true);
  request.set_selector("env=prod");
  EXPECT_EQ(Ask(request).error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(Ask(Request("env=prod")).error_code(), grpc::StatusCode::NOT_FOUND);
  request = Request();
  request.mutable_plan()->set_to_version("2.x");
  EXPECT_THAT(Ask(request).error_message(), HasSubstr("'2.x' is not a version"));
  request.mutable_plan()->set_to_version(kTarget);
  request.mutable_plan()->add_waive("P8");
  request.mutable_plan()->set_waive_reason("it will do");
  EXPECT_THAT(Ask(request).error_message(), HasSubstr("P8"));
  EXPECT_TRUE(outlooks.empty());
}

// Without a server, so that the moment at which the reader leaves is known.
TEST(OutlooksAloneTest, EightAreLookedAtSideBySideAndNoneOnceTheReaderHasLeft) {
  FakeRolloutStore store;
  FakeCoordinator coordinator(store);
  FakeAgents agents;
  FakeClock clock;
  const auto api = std::make_shared<FakeClusterApi>();
  api->observation.nodes = {TestNode("os-1")};
  jobs::Parts parts;
  parts.coordinator = &coordinator;
  parts.rollouts = &store;
  parts.agents = &agents;
  parts.clock = &clock;
  parts.cluster_api = [api](const rollout::ClusterSpec&) { return api; };
  std::atomic<int> begun = 0;
  std::atomic<bool> go_on = false;
  coordinator.on_draft = [&](const std::string&) {
    ++begun;
    while (!go_on) std::this_thread::yield();
  };
  std::vector<jobs::KnownCluster> known;
  for (int i = 0; i < 40; ++i) {
    const std::string name = "a" + std::to_string(i);
    known.push_back({{name, name, {}}, ParseTestFile(name, name)});
  }
  Desk desk([](const auto&) { return Caller{Role::kAdmin, "tester"}; });
  jobs::ClusterLooks looks(parts);
  Outlooks outlooks(parts, looks);
  rollout::PlanRequest wanted;
  wanted.to_version = kTarget;
  const auto source =
      outlooks.Begin(known, wanted, std::make_shared<Stream>(desk, "ClusterService/CheckClusters"));
  EXPECT_TRUE(Eventually([&] { return begun == 8; }));
  source->Close();
  go_on = true;
  looks.Shutdown();
  outlooks.Shutdown();
  EXPECT_EQ(begun, 8);
}

}  // namespace
}  // namespace drover::api
