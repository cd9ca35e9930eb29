// Cluster identity, contents, tasks and permissions over REST.
#include <gmock/gmock.h>
#include <atomic>
#include "controller/opensearch/contents.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_snapshots.h"
#include "controller/opensearch/parse/parse_tasks.h"
#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Key;
using ::testing::Not;
using ::testing::UnorderedElementsAre;

Reply NodeOfCluster(const std::string& uuid) {
  return {200, Dump({{"name", "os-1"}, {"cluster_name", "search"}, {"cluster_uuid", uuid}})};
}

TEST(BoundClientTest, Issue32AnotherClusterIsOnlyAskedWhoItIs) {
  std::atomic<bool> replaced = false;
  const HttpServer server(
      [&](const SeenRequest&) { return NodeOfCluster(replaced ? "other" : "ours"); });
  const auto api = ApiOf(SpecOf({server.url()}));
  api->Bind({"ours"});
  EXPECT_TRUE(api->Flush().ok());
  replaced = true;
  const Status put = api->PutSettings({{"a", std::nullopt}}, {});
  EXPECT_EQ(put.code(), StatusCode::kUnavailable);
  EXPECT_THAT(Message(put), HasSubstr("UUID other instead of ours"));
  EXPECT_FALSE(api->Observe().ok());
  EXPECT_EQ(server.Count("GET /") + 1, static_cast<int>(server.requests().size()));
}

TEST(BoundClientTest, TheEndpointOfTheClusterIsUsed) {
  const HttpServer other([](const SeenRequest&) { return NodeOfCluster("other"); });
  const HttpServer starting([](const SeenRequest&) { return NodeOfCluster("_na_"); });
  const HttpServer ours([](const SeenRequest&) { return NodeOfCluster("ours"); });
  const auto api = ApiOf(SpecOf({other.url(), starting.url(), ours.url()}));
  api->Bind({"ours"});
  EXPECT_TRUE(api->Flush().ok());
  EXPECT_EQ(ours.Count("POST /_flush"), 1);
  EXPECT_EQ(other.Count("POST /_flush") + starting.Count("POST /_flush"), 0);
}

TEST(ContentsTest, ListsEveryKindAndNoDefinition) {
  const auto section = ParseMetadata(ParseJson(R"({
      "cluster_uuid": "u", "cluster_coordination": {"term": 1}, "templates": {"old": {}},
      "index_template": {"index_template": {"logs": {}}},
      "ingest": {"pipeline": [{"id": "geo", "config": {"password": "hunter2"}}]},
      "future_kind": {"one": {}}, "indices": {"a": {"aliases": ["orders"]}}})"));
  EXPECT_THAT(section.objects,
              UnorderedElementsAre(Key("legacy template old"), Key("index template logs"),
                                   Key("ingest pipeline geo"), Key("future kind one"),
                                   Key("alias orders")));
  EXPECT_THAT(Dump(section.objects), Not(HasSubstr("hunter2")));
  EXPECT_NE(ParseMetadata({}).error, "");
}

TEST(TasksTest, SlicesCountAsOneTask) {
  rollout::ClusterObservation cluster;
  AddTasks(ParseJson(R"({"node_failures": [{}], "tasks": [
      {"node": "n", "id": 1, "action": "indices:data/write/reindex",
       "status": {"total": 10, "created": 10}},
      {"node": "n", "id": 2, "parent_task_id": "n:1", "action": "indices:data/write/reindex",
       "status": {"total": 20, "updated": 5}}]})"),
           cluster);
  ASSERT_EQ(cluster.tasks.size(), 1U);
  EXPECT_EQ(cluster.tasks[0].ToString(), "reindex task n:1 (15 of 30 documents)");
  EXPECT_NE(cluster.tasks_error, "");
}

TEST(PermissionsTest, OnlyA403IsADenial) {
  const HttpServer server([](const SeenRequest& request) {
    return Reply{request.Line() == "PUT /_cluster/settings" ? 403U : 404U};
  });
  rollout::ClusterSpec spec = SpecOf({server.url()});
  spec.auth = {"drover", WriteTemporary("password", "x")};
  std::vector<std::string> denied;
  for (const auto& one : ApiOf(spec)->ProbePermissions({})) {
    if (one.denied) denied.push_back(one.action);
  }
  EXPECT_THAT(denied, ElementsAre("cluster:admin/settings/update"));
}

TEST(SnapshotOriginTest, KeepsTheImages) {
  rollout::SnapshotOrigin origin;
  origin.images = {{"shop:2", "shop:1"}};
  origin.mixed_versions = true;
  EXPECT_EQ(ParseOrigin(ToMetadata(origin)), origin);
}

}  // namespace

}  // namespace drover::opensearch
