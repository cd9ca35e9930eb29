#include <gmock/gmock.h>

#include <set>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::HasSubstr;

// Copies of the shard 3 of "logs", by a routing table.
class RetryShardsTest : public ::testing::Test {
 protected:
  Status Retry(const std::string& copies) {
    routing_ = R"({"routing_table":{"indices":{"logs":{"shards":{"3":[)" + copies + "]}}}}}";
    return ApiOf(SpecOf({server_.url()}))->RetryFailedShards();
  }

  // What the cluster was asked to do.
  nlohmann::json Commands() const {
    EXPECT_EQ(server_.Count("POST /_cluster/reroute"), 1);
    const SeenRequest last = server_.requests().back();
    EXPECT_THAT(last.target, HasSubstr("retry_failed=true"));
    return nlohmann::json::parse(last.body)["commands"];
  }

  std::string routing_;
  HttpServer server_{[this](const SeenRequest& seen) {
    return Reply{200, seen.method == "GET" ? routing_ : R"({"acknowledged":true})"};
  }};
};

TEST_F(RetryShardsTest, CancelsWhatRecoversFromAnotherCopy) {
  const Status status = Retry(R"({"state":"STARTED","primary":true,"node":"n1"},
                                 {"state":"INITIALIZING","primary":false,"node":"n2"},
                                 {"state":"UNASSIGNED","primary":false,"node":null})");
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_EQ(Commands(),
            nlohmann::json::parse(R"([{"cancel":{"index":"logs","shard":3,"node":"n2"}}])"));
}

TEST_F(RetryShardsTest, LeavesAPrimaryThatOpensItsOwnFiles) {
  const Status status = Retry(R"({"state":"INITIALIZING","primary":true,"node":"n1"})");
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_EQ(Commands(), nlohmann::json::array());
}

TEST_F(RetryShardsTest, AsksForNothingWhereTheClusterDoesNotSayWhatRecovers) {
  routing_ = "";
  EXPECT_FALSE(ApiOf(SpecOf({server_.url()}))->RetryFailedShards().ok());
  EXPECT_EQ(server_.Count("POST /_cluster/reroute"), 0);
}

// Shards 0 and 1 of "logs" have their primaries on n1 and a delayed replica. n2 is empty, and n3
// recovers a copy of shard 2.
class DelayedReplicasTest : public ::testing::Test {
 protected:
  using json = nlohmann::json;

  Reply Answer(const SeenRequest& seen) {
    if (seen.target.starts_with("/_nodes")) {
      return {200,
              R"({"nodes":{"n1":{"name":"a","roles":["data"]},"n2":{"name":"b","roles":["data"]},
                                "n3":{"name":"c","roles":["data"]},"n4":{"name":"d","roles":[]}}})"};
    }
    if (seen.method == "GET") {
      const json primary = {{"state", "STARTED"}, {"primary", true}, {"node", "n1"}};
      const json delayed = {{"state", "UNASSIGNED"}, {"unassigned_info", {{"delayed", true}}}};
      const json recovering = {{"state", "INITIALIZING"}, {"node", "n3"}};
      json state;
      state["routing_table"]["indices"]["logs"]["shards"] = {
          {"0", json::array({primary, delayed})},
          {"1", json::array({primary, delayed})},
          {"2", json::array({primary, recovering})}};
      return {200, state.dump()};
    }
    EXPECT_THAT(seen.target, ::testing::StartsWith("/_cluster/reroute?")) << "no setting changes";
    json answer = json::object();
    const json body = json::parse(seen.body);
    for (const json& command : body["commands"]) {
      const json& copy = command.front();
      const std::string place = copy["shard"].dump() + " on " + copy["node"].get<std::string>();
      json decision = {{"decision", refused_.contains(place) ? "NO" : "THROTTLE"}};
      answer["explanations"].push_back({{"decisions", json::array({decision})}});
      if (seen.target.find("dry_run=true") != std::string::npos) continue;
      EXPECT_THAT(seen.target, ::testing::Not(HasSubstr("explain")));
      done_.push_back(command.begin().key() + " " + place);
    }
    return {200, answer.dump()};
  }

  Status Retry() { return ApiOf(SpecOf({server_.url()}))->RetryUnassignedShards(); }

  std::set<std::string> refused_;
  std::vector<std::string> done_;
  HttpServer server_{[this](const SeenRequest& seen) { return Answer(seen); }};
};

TEST_F(DelayedReplicasTest, AreAllocatedAndCanceledInOneRequest) {
  ASSERT_EQ(Retry(), OkStatus());
  EXPECT_THAT(done_, ::testing::ElementsAre("allocate_replica 0 on n2", "cancel 0 on n2",
                                            "allocate_replica 1 on n2", "cancel 1 on n2"));
}

TEST_F(DelayedReplicasTest, TryAnotherNodeButNeverOneWithACopy) {
  refused_ = {"0 on n2", "1 on n2", "1 on n3"};
  ASSERT_EQ(Retry(), OkStatus());
  EXPECT_THAT(done_, ::testing::ElementsAre("allocate_replica 0 on n3", "cancel 0 on n3"));
}

}  // namespace
}  // namespace drover::opensearch
