// What is sent for each step of making an index anew, and what is read of the answers.
#include "controller/jobs/reindex/reindex_api.h"

#include <gmock/gmock.h>

#include <gtest/gtest.h>
#include <atomic>

#include "controller/jobs/reindex/reindex_body.h"
#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr char kTemporary[] = "drover-reindex-logs";

rollout::ReindexRecord Record() {
  return {"logs",
          "old-uuid",
          true,
          "false",
          {{"index.hidden", std::nullopt},
           {"index.default_pipeline", "stamp"},
           {"index.number_of_replicas", "2"}},
          "hot-cold"};
}

json Source() {
  return json::parse(R"({
    "aliases": {"all-logs": {"filter": {"term": {"a": 1}}, "is_write_index": true}},
    "mappings": {"_meta": {"team": "x"}, "properties": {"a": {"type": "long"}}},
    "settings": {
      "index.number_of_shards": "2", "index.number_of_replicas": "1",
      "index.analysis.analyzer.default.type": "simple", "index.uuid": "old-uuid",
      "index.creation_date": "1", "index.version.created": "135249827",
      "index.provided_name": "logs", "index.blocks.write": "false",
      "index.routing.allocation.initial_recovery._id": "n", "index.resize.source.uuid": "z",
      "index.knn.space_type": "l2", "index.refresh_interval": "5s",
      "index.default_pipeline": "stamp", "index.soft_deletes.enabled": "false"}})");
}

TEST(ReindexBodyTest, TakesSettingsAndMappingsLessWhatTheServerOwns) {
  const json body = TemporaryBody(Source(), Record(), {2, 19, 4});
  EXPECT_EQ(body["settings"],
            json::parse(R"({"index.number_of_shards": "2", "index.number_of_replicas": "1",
                            "index.analysis.analyzer.default.type": "simple",
                            "index.refresh_interval": "5s", "index.hidden": "true",
                            "index.default_pipeline": "_none", "index.final_pipeline": "_none"})"));
  EXPECT_EQ(body["mappings"]["properties"]["a"]["type"], "long");
  EXPECT_EQ(body["mappings"]["_meta"]["team"], "x");
  EXPECT_EQ(ReadRecord(body["mappings"]), Record());
  EXPECT_EQ(MetaWithoutRecord(body["mappings"]), json::parse(R"({"team": "x"})"));
  // A setting that 3.x does not know is still one of 2.x.
  EXPECT_TRUE(
      TemporaryBody(Source(), Record(), {1, 3, 20})["settings"].contains("index.knn.space_type"));
}

TEST(ReindexBodyTest, AnIndexWithoutMappingsHasARecordToo) {
  const json body =
      TemporaryBody(json::parse(R"({"settings":{},"mappings":{}})"), Record(), {2, 19, 4});
  EXPECT_EQ(ReadRecord(body["mappings"]), Record());
  EXPECT_EQ(MetaWithoutRecord(body["mappings"]), json::object());
  EXPECT_FALSE(ReadRecord(json::parse(R"({"_meta":{"team":"x"}})")).has_value());
}

TEST(ReindexBodyTest, ReadsWhatAnEarlierVersionHasRecorded) {
  const auto record = ReadRecord(json::parse(
      R"({"_meta":{"drover":{"index":"logs","uuid":"u","closed":false,"write_block":null,
          "hidden":"true"}}})"));
  ASSERT_TRUE(record.has_value());
  EXPECT_EQ(record->settings, (rollout::IndexSettings{{"index.hidden", "true"}}));
}

TEST(ReindexBodyTest, TheCloneGetsItsSettingsBack) {
  EXPECT_EQ(CloneBody(Record().settings), json::parse(R"({"settings":{
    "index.default_pipeline":"stamp","index.number_of_replicas":"2"}})"));
  EXPECT_EQ(SettingsBody(Record().settings), json::parse(R"({"index.hidden":null,
    "index.default_pipeline":"stamp","index.number_of_replicas":"2"})"));
}

TEST(ReindexBodyTest, DocumentsAreCopiedAsTheyAre) {
  EXPECT_EQ(CopyBody("logs", json::object()), json::parse(R"({
    "source":{"index":"logs","size":1000},
    "dest":{"index":"drover-reindex-logs","version_type":"external_gte","pipeline":"_none"}})"));
  const json body = CopyBody("logs", json::parse(R"({"index.max_result_window":"100",
                                                     "index.search.default_pipeline":"p"})"));
  EXPECT_EQ(body["source"],
            json::parse(R"({"index":"logs","size":100,"search_pipeline":"_none"})"));
}

TEST(ReindexBodyTest, CountsCopiesAndWrites) {
  const auto routing = json::parse(R"({"shards":{
    "0":[{"primary":true,"state":"STARTED"},{"primary":false,"state":"STARTED"}],
    "1":[{"primary":true,"state":"STARTED"},{"primary":false,"state":"INITIALIZING"}]}})");
  rollout::ReindexSide side =
      ReadSide(json::parse(R"({"settings":{"index":{"uuid":"u"}}})"), routing);
  EXPECT_TRUE(side.ready);
  EXPECT_EQ(side.copies, 1);
  ReadNumbers(json::parse(R"({"indices":{"logs":{"primaries":{"docs":{"count":7}},"shards":{
    "0":[{"routing":{"primary":true},"seq_no":{"max_seq_no":4}},
         {"routing":{"primary":false},"seq_no":{"max_seq_no":4}}],
    "1":[{"routing":{"primary":true},"seq_no":{"max_seq_no":-1}}]}}}})"),
              "logs", &side);
  EXPECT_EQ(side.rows, 7U);
  EXPECT_EQ(side.writes, 5U);
}

TEST(ReindexBodyTest, FindsTheCopyAndNotItsSlices) {
  const json tasks = json::parse(R"({"nodes": {"n1": {"tasks": {
    "n1:5": {"description": "reindex from [logs] to [drover-reindex-logs][_doc]",
             "parent_task_id": "n1:4", "status": {"total": 5}},
    "n1:3": {"description": "reindex from [a] to [b]", "status": {"total": 9}},
    "n1:4": {"description": "reindex from [logs] to [drover-reindex-logs]",
             "status": {"total": 10, "created": 4, "updated": 2}}}}}})");
  const auto copy = FindCopy(tasks, kTemporary);
  ASSERT_TRUE(copy.has_value());
  EXPECT_EQ(copy->id, "n1:4");
  EXPECT_EQ(copy->done, 6U);
  EXPECT_EQ(copy->total, 10U);
  EXPECT_FALSE(FindCopy(tasks, "drover-reindex-log").has_value());
  EXPECT_FALSE(FindCopy(json::parse(R"({"nodes":{}})"), kTemporary).has_value());
}

TEST(ReindexBodyTest, ReadsHowACopyEnded) {
  EXPECT_FALSE(ReadCopy("t", json::parse(R"({"completed":false})")).ended);
  const auto good = ReadCopy("t", json::parse(R"({"completed":true,"response":{"failures":[]}})"));
  EXPECT_TRUE(good.ended);
  EXPECT_EQ(good.failure, "");
  EXPECT_EQ(ReadCopy("t", json::parse(R"({"completed":true,"response":{"failures":[
    {"id":"7","cause":{"type":"mapper_parsing_exception","reason":"no"}}]}})"))
                .failure,
            "document 7: mapper_parsing_exception: no");
  EXPECT_EQ(
      ReadCopy("t", json::parse(R"({"completed":true,"error":{"type":"x","reason":"y"}})")).failure,
      "x: y");
}

// A cluster whose state is `state`; keeps what it was asked.
class ReindexApiTest : public ::testing::Test {
 protected:
  Reply Answer(const SeenRequest& seen) {
    if (seen.target.starts_with("/_nodes")) {
      return {200, R"({"nodes":{"a":{"name":"a","version":"2.19.4"}}})"};
    }
    if (seen.target.starts_with("/_cluster/state")) return {200, state_.dump()};
    if (seen.target.ends_with("/whoami")) return {200, json({{"is_admin", is_admin_}}).dump()};
    if (seen.target.starts_with("/_tasks?")) return {200, R"({"nodes":{}})"};
    if (seen.Line() == "GET /logs") return {200, json({{"logs", Source()}}).dump()};
    if (seen.Line() == "GET /logs/_alias") {
      return {200, json({{"logs", {{"aliases", Source()["aliases"]}}}}).dump()};
    }
    if (seen.Line() == "GET /drover-reindex-logs/_alias") {
      return {200, json({{kTemporary, {{"aliases", Source()["aliases"]}}}}).dump()};
    }
    if (seen.method == "GET" && seen.target.ends_with("/_count")) return {200, R"({"count":12})"};
    if (seen.target.starts_with("/_reindex")) return {200, R"({"task":"n1:4"})"};
    if (seen.target.starts_with("/_plugins/_ism/explain")) {
      if (!explained_.is_null()) return {200, json({{"logs", explained_}}).dump()};
      if (is_managed_) {
        return {200, R"({"logs":{"index.plugins.index_state_management.policy_id":"expire"}})"};
      }
      return {400, R"({"error":"no handler found"})"};
    }
    if (seen.Line() == "POST /.opendistro-ism-config/_search")
      return {200, json({{"hits", {{"hits", ism_documents_}}}}).dump()};
    if (seen.target.starts_with("/_plugins/_ism/")) return {200, R"({"updated_indices":1})"};
    if (seen.method == "GET" && seen.target.starts_with("/_index_template")) return {404, "{}"};
    if (const size_t at = seen.target.find("/_block/"); at != std::string::npos) {
      const json blocked = {{"name", seen.target.substr(1, at - 1)}, {"blocked", shards_confirm_}};
      return {200, json({{"acknowledged", true},
                         {"indices", is_blocked_ ? json::array() : json::array({blocked})}})
                       .dump()};
    }
    return {200, R"({"acknowledged":true})"};
  }
  std::atomic<bool> is_managed_ = false;
  static json Index(const std::string& uuid, const std::string& created, bool blocked) {
    json index = {{"state", "open"},
                  {"settings", {{"index", {{"uuid", uuid}, {"version", {{"created", created}}}}}}},
                  {"mappings", {{"_doc", {{"properties", json::object()}}}}},
                  {"aliases", json::array()}};
    if (blocked) index["settings"]["index"]["blocks"] = {{"write", "true"}};
    return index;
  }
  void Put(const std::string& name, const json& index) {
    state_["metadata"]["indices"][name] = index;
    state_["routing_table"]["indices"][name]["shards"]["0"] =
        json::array({{{"primary", true}, {"state", "STARTED"}}});
  }
  // The last request with this method and path.
  json Sent(const std::string& line) {
    for (auto it = requests_.rbegin(); it != requests_.rend(); ++it) {
      if (it->Line() == line) return json::parse(it->body, nullptr, false);
    }
    ADD_FAILURE() << line << " was not sent";
    return {};
  }

  json state_ = json::object(), explained_, ism_documents_ = json::array();
  bool is_admin_ = false, is_blocked_ = false, shards_confirm_ = true;
  std::mutex mutex_;
  std::vector<SeenRequest> requests_;
  HttpServer server_{[this](const SeenRequest& seen) {
    const std::lock_guard lock(mutex_);
    requests_.push_back(seen);
    return Answer(seen);
  }};
  std::shared_ptr<ReindexApi> api_ = *MakeRestReindexApi(nullptr, SpecOf({server_.url()}));
};

TEST_F(ReindexApiTest, LooksAtBothSides) {
  Put("logs", Index("old-uuid", "135249827", true));
  json temporary = Index("new-uuid", "136408227", false);
  temporary["mappings"]["_doc"] = TemporaryBody(Source(), Record(), {2, 19, 4})["mappings"];
  temporary["aliases"] = {"other"};
  Put(kTemporary, temporary);
  const auto view = api_->Look("logs", "");
  ASSERT_TRUE(view.ok()) << view.status();
  EXPECT_EQ(view->version, "2.19.4");
  EXPECT_EQ(view->index.created_version, "1.3.20");
  EXPECT_TRUE(view->index.blocked);
  EXPECT_TRUE(view->index.ready);
  EXPECT_EQ(view->index.documents, 12U);
  EXPECT_EQ(view->record, Record());
  EXPECT_THAT(view->temporary.aliases, ElementsAre("other"));
  EXPECT_FALSE(view->temporary.blocked);
  EXPECT_FALSE(view->name_is_alias);
  EXPECT_EQ(server_.Count("POST /logs/_refresh"), 1);
}

TEST_F(ReindexApiTest, SeesThatTheNameIsAnAliasAndWhatIsMissing) {
  json temporary = Index("new-uuid", "136408227", true);
  temporary["aliases"] = {"logs"};
  Put(kTemporary, temporary);
  const auto view = api_->Look("logs", "");
  ASSERT_TRUE(view.ok());
  EXPECT_TRUE(view->name_is_alias);
  EXPECT_FALSE(view->index.exists);
  EXPECT_THAT(view->temporary.aliases, ::testing::IsEmpty());
  EXPECT_FALSE(view->record.has_value());
}

TEST_F(ReindexApiTest, NobodyCanReadTheCopyOfAProtectedIndex) {
  json index = Index("old-uuid", "135249827", false);
  index["system"] = true;
  Put("logs", index);
  ASSERT_TRUE(api_->CreateTemporary("logs").ok());
  EXPECT_FALSE(Sent("PUT /drover-reindex-logs")["settings"].contains("index.blocks.read"));

  is_admin_ = true;
  ASSERT_TRUE(api_->CreateTemporary("logs").ok());
  const json created = Sent("PUT /drover-reindex-logs");
  EXPECT_EQ(created["settings"].value("index.blocks.read", ""), "true");
  json temporary = Index("new-uuid", "136408227", true);
  temporary["settings"]["index"]["blocks"]["read"] = "true";
  temporary["mappings"]["_doc"] = created["mappings"];
  Put(kTemporary, temporary);
  EXPECT_TRUE(api_->Look("logs", "").ok());
  EXPECT_EQ(server_.Count("GET /drover-reindex-logs/_count"), 0);
  ASSERT_TRUE(api_->Clone("logs").ok());
  EXPECT_EQ(Sent("PUT /drover-reindex-logs/_clone/logs")["settings"]["index.blocks.read"], "false");
}

TEST_F(ReindexApiTest, RecordsWhatTheIndexWas) {
  json closed = Index("old-uuid", "135249827", true);
  closed["state"] = "close";
  Put("logs", closed);
  ASSERT_TRUE(api_->CreateTemporary("logs").ok());
  const auto record = ReadRecord(Sent("PUT /drover-reindex-logs")["mappings"]);
  ASSERT_TRUE(record.has_value());
  EXPECT_TRUE(record->closed);
  EXPECT_EQ(record->uuid, "old-uuid");
  EXPECT_EQ(record->write_block, "true");
}

TEST_F(ReindexApiTest, OnlyAManagedIndexThatHasRolledOverSkipsTheRollover) {
  const auto skips = [this](const json& rollovers) {
    json index = Index("old-uuid", "135249827", false);
    index["rollover_info"] = rollovers;
    Put("logs", index);
    EXPECT_TRUE(api_->CreateTemporary("logs").ok());
    const auto record = ReadRecord(Sent("PUT /drover-reindex-logs")["mappings"]);
    return record &&
           record->settings.contains("index.plugins.index_state_management.rollover_skip");
  };
  const json rolled_over = {{"app", {{"met_conditions", json::object()}, {"time", 1}}}};
  EXPECT_FALSE(skips(rolled_over));
  is_managed_ = true;
  EXPECT_FALSE(skips(json::object()));
  EXPECT_TRUE(skips(rolled_over));
}

TEST_F(ReindexApiTest, NoIsmTemplateTakesAnyCopyOfAnUnmanagedIndex) {
  explained_ = {{"index.plugins.index_state_management.policy_id", nullptr}};
  Put("logs", Index("old-uuid", "135249827", false));
  ASSERT_TRUE(api_->CreateTemporary("logs").ok());
  json temporary = Index("new-uuid", "136408227", true);
  temporary["mappings"]["_doc"] = Sent("PUT /drover-reindex-logs")["mappings"];
  Put(kTemporary, temporary);
  ASSERT_TRUE(api_->KeepOld("logs").ok());
  ASSERT_TRUE(api_->Clone("logs").ok());
  for (const char* line : {"PUT /drover-reindex-logs", "PUT /logs/_clone/drover-old-logs",
                           "PUT /drover-reindex-logs/_clone/logs"}) {
    json settings = Sent(line)["settings"];
    EXPECT_EQ(settings["index.plugins.index_state_management.auto_manage"], "false") << line;
    EXPECT_EQ(settings["index.opendistro.index_state_management.auto_manage"], "false") << line;
  }
}

TEST_F(ReindexApiTest, ACompletedPolicyKeepsItsStateOrTheIndexIsRefused) {
  explained_ = {{"index.plugins.index_state_management.policy_id", "expire"},
                {"index_uuid", "old-uuid"},
                {"policy_completed", true}};
  Put("logs", Index("old-uuid", "135249827", false));
  const auto hidden = api_->Look("logs", "");
  ASSERT_TRUE(hidden.ok()) << hidden.status();
  EXPECT_THAT(hidden->obstacles,
              ::testing::Contains(::testing::HasSubstr("may not read its state")));
  ism_documents_ = json::parse(R"([
    {"_source": {"managed_index_metadata": {"index_uuid": "old-uuid", "state": {"name": "hold"}}}},
    {"_source": {"managed_index": {"index": "logs", "index_uuid": "old-uuid", "policy_id": "expire"}}}])");
  ASSERT_TRUE(api_->CreateTemporary("logs").ok());
  const auto record = ReadRecord(Sent("PUT /drover-reindex-logs")["mappings"]);
  ASSERT_TRUE(record);
  ASSERT_TRUE(api_->AttachPolicy("logs", record->policy, record->state).ok());
  EXPECT_EQ(Sent("POST /_plugins/_ism/change_policy/logs"),
            json({{"policy_id", "expire"}, {"state", "hold"}}));
}

TEST_F(ReindexApiTest, HandsOverInOneCallThatFailsWhereTheCopyWasGivenUp) {
  ASSERT_TRUE(api_->HandOver("logs").ok());
  EXPECT_EQ(Sent("POST /_aliases"), json::parse(R"({"actions": [
    {"remove_index": {"index": "logs"}},
    {"remove": {"index": "drover-reindex-logs", "alias": "drover-proved-logs",
                "must_exist": true}},
    {"add": {"index": "drover-reindex-logs", "alias": "all-logs",
             "filter": {"term": {"a": 1}}, "is_write_index": true}},
    {"add": {"index": "drover-reindex-logs", "alias": "logs"}}]})"));
}

TEST_F(ReindexApiTest, WaitsForWritesThatAreUnderWay) {
  ASSERT_TRUE(api_->BlockWrites("logs").ok());
  EXPECT_EQ(server_.Count("PUT /logs/_block/write"), 1);
  EXPECT_EQ(server_.Count("PUT /logs/_settings"), 0);
  shards_confirm_ = false;
  EXPECT_EQ(api_->BlockWrites("logs").code(), StatusCode::kUnavailable);
}

// Such a block waits for nothing: somebody may have put it through _settings a moment ago.
TEST_F(ReindexApiTest, WaitsForThemAlsoWhereTheBlockIsThereAlready) {
  is_blocked_ = true;
  ASSERT_TRUE(api_->BlockWrites("logs").ok());
  EXPECT_EQ(server_.Count("PUT /logs/_block/read_only"), 1);
  EXPECT_EQ(Sent("PUT /logs/_settings"), json::parse(R"({"index.blocks.read_only":null})"));
}

TEST_F(ReindexApiTest, KeepsTheNameForTheClone) {
  Put("logs", Index("old-uuid", "135249827", false));
  ASSERT_TRUE(api_->CreateTemporary("logs").ok());
  const json kept = Sent("PUT /_index_template/drover-reindex-logs");
  EXPECT_EQ(kept["index_patterns"], json::array({"logs"}));
  EXPECT_TRUE(kept["template"]["aliases"].contains(kTemporary));
  EXPECT_EQ(requests_.back().Line(), "PUT /drover-reindex-logs");
  ASSERT_TRUE(api_->DeleteTemporary("logs").ok());
  EXPECT_EQ(server_.Count("DELETE /_index_template/drover-reindex-logs"), 1);
}

TEST_F(ReindexApiTest, MovesTheAliasesBackInOneCall) {
  ASSERT_TRUE(api_->MoveAliases("logs").ok());
  EXPECT_EQ(Sent("POST /_aliases"), json::parse(R"({"actions": [
    {"add": {"index": "logs", "alias": "all-logs",
             "filter": {"term": {"a": 1}}, "is_write_index": true}},
    {"remove": {"index": "drover-reindex-logs", "alias": "all-logs"}}]})"));
}

TEST_F(ReindexApiTest, CopiesInTheBackground) {
  const auto task = api_->BeginCopy("logs");
  ASSERT_TRUE(task.ok());
  EXPECT_EQ(*task, "n1:4");
  EXPECT_EQ(Sent("POST /_reindex"), CopyBody("logs", json::object()));
  EXPECT_THAT(requests_.back().target, HasSubstr("wait_for_completion=false&slices=auto"));
}

TEST_F(ReindexApiTest, PutsTheMetaBackAsItWas) {
  json index = Index("uuid", "136408227", true);
  index["mappings"]["_doc"] = TemporaryBody(Source(), Record(), {2, 19, 4})["mappings"];
  Put("logs", index);
  ASSERT_TRUE(api_->ForgetRecord("logs").ok());
  EXPECT_EQ(Sent("PUT /logs/_mapping"), json::parse(R"({"_meta":{"team":"x"}})"));
}

TEST_F(ReindexApiTest, ClonesWithWhatWasRecorded) {
  json temporary = Index("uuid", "136408227", true);
  temporary["mappings"]["_doc"] = TemporaryBody(Source(), Record(), {2, 19, 4})["mappings"];
  Put(kTemporary, temporary);
  ASSERT_TRUE(api_->Clone("logs").ok());
  EXPECT_EQ(Sent("PUT /drover-reindex-logs/_clone/logs"), CloneBody(Record().settings));
}

TEST_F(ReindexApiTest, PutsTheWriteBlockBack) {
  ASSERT_TRUE(api_->RestoreBlock("logs", std::nullopt).ok());
  EXPECT_EQ(Sent("PUT /logs/_settings"), json::parse(R"({"index.blocks.write":null})"));
  ASSERT_TRUE(api_->RestoreBlock("logs", "false").ok());
  EXPECT_EQ(Sent("PUT /logs/_settings"), json::parse(R"({"index.blocks.write":"false"})"));
}

}  // namespace
}  // namespace drover::opensearch
