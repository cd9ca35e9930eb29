#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class RestoreCalls : public ::testing::Test {
 protected:
  // What the server answers to "METHOD /path" without its query; anything else is a 500.
  std::map<std::string, Reply> answers_;
  HttpServer server_{[this](const SeenRequest& seen) {
    const auto found = answers_.find(seen.Line());
    return found == answers_.end() ? Reply{500, "{}"} : found->second;
  }};
  std::shared_ptr<ClusterApi> api_ = ApiOf(SpecOf({server_.url()}));

  nlohmann::json Sent(const rollout::RestorePlan& plan, bool sample) {
    answers_["POST /_snapshot/backups/nightly/_restore"] = {200, R"({"accepted":true})"};
    const Status status = api_->BeginRestore(plan, sample);
    EXPECT_TRUE(status.ok()) << status;
    return nlohmann::json::parse(server_.requests().back().body, nullptr, false);
  }
};

rollout::RestorePlan Plan(const std::string& prefix) {
  return {"nightly",
          "backups",
          "2.17.1",
          prefix,
          {{"logs", prefix + "logs"}, {"metrics", prefix + "metrics"}},
          {},
          false};
}

TEST_F(RestoreCalls, UnderItsOwnNameWithItsAliases) {
  const nlohmann::json body = Sent(Plan(""), false);
  EXPECT_EQ(body.value("indices", ""), "logs,metrics");
  EXPECT_EQ(body.value("include_aliases", false), true);
  EXPECT_EQ(body.value("include_global_state", true), false);
  EXPECT_EQ(body.value("partial", true), false);
  EXPECT_FALSE(body.contains("rename_pattern"));
  EXPECT_FALSE(body.contains("index_settings"));
}

TEST_F(RestoreCalls, ASampleTakesNoAliasesAndNoReplicas) {
  const nlohmann::json body = Sent(Plan("drover-proof-"), true);
  EXPECT_EQ(body.value("include_aliases", true), false);
  EXPECT_EQ(body.value("rename_pattern", ""), "(.+)");
  EXPECT_EQ(body.value("rename_replacement", ""), "drover-proof-$1");
  ASSERT_TRUE(body.contains("index_settings"));
  EXPECT_EQ(body.at("index_settings").value("index.number_of_replicas", 1), 0);
}

// They would keep it from being allocated, or from being deleted again.
TEST_F(RestoreCalls, ASampleTakesNoBlocksAndNoPlaces) {
  const nlohmann::json body = Sent(Plan("drover-proof-"), true);
  ASSERT_TRUE(body.contains("ignore_index_settings"));
  EXPECT_THAT(body.at("ignore_index_settings"),
              ElementsAre("index.blocks.*", "index.routing.allocation.*"));
  EXPECT_FALSE(Sent(Plan(""), false).contains("ignore_index_settings"));
}

TEST_F(RestoreCalls, ADataStreamIsAskedForByItsName) {
  rollout::RestorePlan plan = Plan("");
  plan.indices = {
      {".ds-web-000001", ".ds-web-000001"}, {".ds-api-000003", ".ds-api-000003"}, {"logs", "logs"}};
  plan.streams = {"web", "api"};
  answers_["GET /_data_stream"] = {200, R"({"data_streams":[{"name":"api"}]})"};
  EXPECT_EQ(Sent(plan, false).value("indices", ""), "web,.ds-web-000001,.ds-api-000003,logs")
      << "one that is there is not replaced";
  answers_["GET /_data_stream"] = {200, "{}"};
  EXPECT_EQ(Sent(plan, false).value("indices", ""), "web,api,.ds-web-000001,.ds-api-000003,logs");
  EXPECT_TRUE(Sent(plan, false).value("ignore_unavailable", false));
  // Whether it would be replaced is not known.
  answers_["GET /_data_stream"] = {503, "{}"};
  EXPECT_FALSE(api_->BeginRestore(plan, false).ok());
}

TEST_F(RestoreCalls, TheGlobalStateAloneIsNoIndex) {
  rollout::RestorePlan plan = Plan("");
  plan.indices.clear();
  plan.global_state = true;
  EXPECT_EQ(Sent(plan, false).value("indices", ""), "-*");
}

TEST_F(RestoreCalls, WhatTheClusterRefusesIsSaid) {
  answers_["POST /_snapshot/backups/nightly/_restore"] = {
      500,
      R"({"error":{"type":"snapshot_restore_exception","reason":"cannot restore index [logs]"}})"};
  EXPECT_THAT(Message(api_->BeginRestore(Plan(""), false)),
              HasSubstr("cannot restore index [logs]"));
}

TEST_F(RestoreCalls, ProgressIsOfThePrimaries) {
  answers_["GET /_cluster/state/routing_table"] = {
      200, R"({"routing_table":{"indices":{"logs":{"shards":{
      "0":[{"state":"STARTED","primary":true},{"state":"UNASSIGNED","primary":false}],
      "1":[{"state":"INITIALIZING","primary":true}]}}}}})"};
  answers_["GET /_recovery"] = {200, R"({"logs":{"shards":[
      {"type":"SNAPSHOT","index":{"size":{"total_in_bytes":100,"recovered_in_bytes":60}}},
      {"type":"PEER","index":{"size":{"total_in_bytes":7,"recovered_in_bytes":7}}}]}})"};
  const auto seen = api_->LookAtRestore({"logs", "metrics"});
  ASSERT_TRUE(seen.ok()) << seen.status();
  EXPECT_EQ(seen->shards_total, 3);  // metrics is not there yet
  EXPECT_EQ(seen->shards_done, 1);
  EXPECT_EQ(seen->bytes_done, 60U);
  EXPECT_EQ(seen->bytes_total, 100U);
  EXPECT_FALSE(seen->Ended());
}

TEST_F(RestoreCalls, AShardThatIsGivenUpIsAFailure) {
  answers_["GET /_cluster/state/routing_table"] = {
      200, R"({"routing_table":{"indices":{"logs":{"shards":{
      "0":[{"state":"UNASSIGNED","primary":true,
            "unassigned_info":{"failed_attempts":5,"details":"no such file"}}]}}}}})"};
  answers_["GET /_recovery"] = {200, "{}"};
  const auto seen = api_->LookAtRestore({"logs"});
  ASSERT_TRUE(seen.ok()) << seen.status();
  EXPECT_THAT(seen->failures, ElementsAre("logs[0]: no such file"));
  EXPECT_TRUE(seen->Ended());
}

// An index that is bound to an attribute that no node has is never tried, so it
// never reaches five attempts. What refuses it now is that it was refused before.
TEST_F(RestoreCalls, AShardThatNoNodeMayHoldIsAFailureAtOnce) {
  answers_["GET /_cluster/state/routing_table"] = {
      200, R"({"routing_table":{"indices":{"boxed":{"shards":{
      "0":[{"state":"UNASSIGNED","primary":true,
            "unassigned_info":{"reason":"NEW_INDEX_RESTORED","details":"restore_source[b/s]",
                               "allocation_status":"deciders_no"}}]}}}}})"};
  answers_["GET /_recovery"] = {200, "{}"};
  answers_["POST /_cluster/allocation/explain"] = {
      200, R"({"index":"boxed","shard":0,"primary":true,"allocate_explanation":"no node may",
      "node_allocation_decisions":[{"node_name":"os-1","deciders":[
        {"decider":"restore_in_progress","explanation":"shard has failed to be restored"},
        {"decider":"filter","explanation":"node does not match [box:\"warm\"]"}]}]})"};
  const auto seen = api_->LookAtRestore({"boxed"});
  ASSERT_TRUE(seen.ok()) << seen.status();
  EXPECT_THAT(seen->failures, ElementsAre("shard 0 of boxed (primary): no node may; os-1: node "
                                          "does not match [box:\"warm\"]"));
  const nlohmann::json asked =
      nlohmann::json::parse(server_.requests().back().body, nullptr, false);
  EXPECT_EQ(asked.value("index", ""), "boxed");
}

// Only its own failure refuses it: why it failed is in the details.
TEST_F(RestoreCalls, AShardWithDamagedFilesIsAFailureAtOnce) {
  answers_["GET /_cluster/state/routing_table"] = {
      200, R"({"routing_table":{"indices":{"logs":{"shards":{
      "0":[{"state":"UNASSIGNED","primary":true,
            "unassigned_info":{"failed_attempts":1,"details":"checksum failed",
                               "allocation_status":"deciders_no"}}]}}}}})"};
  answers_["GET /_recovery"] = {200, "{}"};
  answers_["POST /_cluster/allocation/explain"] = {
      200, R"({"index":"logs","shard":0,"primary":true,"allocate_explanation":"no node may",
      "unassigned_info":{"details":"checksum failed"},
      "node_allocation_decisions":[{"node_name":"os-1","deciders":[
        {"decider":"restore_in_progress","explanation":"shard has failed to be restored"}]}]})"};
  const auto seen = api_->LookAtRestore({"logs"});
  ASSERT_TRUE(seen.ok()) << seen.status();
  EXPECT_THAT(seen->failures,
              ElementsAre("shard 0 of logs (primary): no node may; checksum failed"));
}

// The cluster does not tell which indexes its security plugin keeps: the user's right is tried.
TEST_F(RestoreCalls, FindsWhatOnlyTheAdminCertificateRestores) {
  std::vector<nlohmann::json> asked;
  HttpServer server([&asked](const SeenRequest& seen) {
    const nlohmann::json body = nlohmann::json::parse(seen.body, nullptr, false);
    asked.push_back(body);
    const bool kept = body.value("indices", "").find(".plugins-flow") != std::string::npos;
    return kept ? Reply{403, R"({"error":{"type":"security_exception","reason":
                       "no permissions for [] and User [name=drover]"},"status":403})"}
                : Reply{500, R"({"error":{"type":"snapshot_restore_exception","reason":
                       "cannot remove setting [index.number_of_shards] on restore"}})"};
  });
  const auto api = ApiOf(SpecOf({server.url()}));
  EXPECT_THAT(api->KeptForAdmin("b", "s", {".a", ".b", ".plugins-flow-config", ".tasks", ".z"}),
              ElementsAre(".plugins-flow-config"));
  ASSERT_FALSE(asked.empty());
  for (const nlohmann::json& body : asked) {
    ASSERT_TRUE(body.contains("ignore_index_settings")) << "it could be carried out";
    EXPECT_THAT(body.at("ignore_index_settings"), ElementsAre("index.number_of_shards"));
  }
  EXPECT_TRUE(api->KeptForAdmin("b", "s", {".a", ".b"}).empty());
  EXPECT_TRUE(api->KeptForAdmin("b", "s", {}).empty());
}

TEST_F(RestoreCalls, CountsAndDeletes) {
  answers_["POST /logs/_refresh"] = {200, "{}"};
  answers_["GET /logs/_count"] = {200, R"({"count":42})"};
  EXPECT_EQ(api_->CountDocuments("logs").value_or(0), 42U);
  answers_["DELETE /logs"] = {200, R"({"acknowledged":true})"};
  EXPECT_TRUE(api_->DeleteIndex("logs").ok());
  answers_["DELETE /gone"] = {404,
                              R"({"error":{"type":"index_not_found_exception","reason":"no"}})"};
  EXPECT_EQ(api_->DeleteIndex("gone").code(), StatusCode::kNotFound);
}

}  // namespace
}  // namespace drover::opensearch
