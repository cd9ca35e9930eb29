// The failures that real nodes do not show on demand. tests/lab/writing_clients_test.py has the
// rest.
#include <gmock/gmock.h>

#include <mutex>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

// The index `logs` has one document, and so has the index of saved writes.
class SavedWritesTest : public ::testing::Test {
 protected:
  Reply Answer(const SeenRequest& seen) {
    using nlohmann::json;
    const std::lock_guard lock(mutex);
    const std::string line = seen.Line();
    if (seen.method == "DELETE" && line != "DELETE /_search/scroll") deleted.push_back(line);
    if (line == "POST /_bulk") {
      bulks.push_back(seen.body);
      const json result = {{"_index", "logs"},
                           {"status", item_status},
                           {"error", {{"type", "refused"}, {"shard", "0"}}}};
      const json item = item_status < 300 ? json({{"status", item_status}}) : result;
      return {200, json({{"items", json::array({{{"create", item}}})}}).dump()};
    }
    if (line == "GET /logs/_stats/docs") {
      json stats;
      stats["indices"]["logs"]["shards"]["0"].push_back(
          {{"routing", {{"primary", true}}}, {"seq_no", {{"max_seq_no", sequence}}}});
      sequence += late_writes-- > 0 ? 1 : 0;
      return {200, stats.dump()};
    }
    if (line.ends_with("/_search"))
      return {200, R"({"hits": {"total": {"value": )" + std::to_string(total) +
                       R"(}, "hits": [{"_index": "logs", "_id": "1",
      "_source": {"target": {"_index": "logs", "_id": "1"}, "document": {"n": 1}}}]}})"};
    if (line == "POST /_search/scroll")
      return {200, json({{"hits", {{"total", {{"value", total}}}}}}).dump()};
    if (line == "POST /_mget") {
      const json found = {{"found", true}, {"_seq_no", 7}, {"_primary_term", 1}};
      return {200, json({{"docs", json::array({found})}}).dump()};
    }
    return {200, line.ends_with("/_count") ? R"({"count": 1})" : R"({"logs": {}})"};
  }

  Status Save() { return api->SaveWrites("s", {"logs"}); }
  std::string WriteBack() {
    const auto sentences = api->WriteSavedWrites("s", {true, {{"logs", {"u", 1, {{mark, 1}}}}}});
    return sentences.ok() ? sentences->at(0) : Message(sentences.status());
  }

  std::mutex mutex;
  int item_status = 201, sequence = 0, late_writes = 0, total = 1;
  uint64_t mark = 7;
  std::vector<std::string> deleted, bulks;
  HttpServer server{[this](const SeenRequest& seen) { return Answer(seen); }};
  std::shared_ptr<ClusterApi> api = ApiOf(SpecOf({server.url()}));
};

TEST_F(SavedWritesTest, AWriteDuringTheCopyMakesItCopyAgain) {
  late_writes = 1;
  EXPECT_TRUE(Save().ok());
  EXPECT_EQ(bulks.size(), 2U);
  EXPECT_THAT(deleted, ::testing::ElementsAre("DELETE /logs"));
}

TEST_F(SavedWritesTest, NoIndexIsDeletedUnlessAllOfItIsSaved) {
  late_writes = 100;
  EXPECT_THAT(Message(Save()), ::testing::HasSubstr("keep writing"));
  late_writes = 0;
  total = 2;
  EXPECT_THAT(Message(Save()), ::testing::HasSubstr("broke off"));
  total = 1;
  item_status = 429;
  EXPECT_EQ(Save().code(), StatusCode::kUnavailable);
  item_status = 400;
  EXPECT_THAT(Message(Save()), ::testing::HasSubstr("loses 1 acknowledged"));
  EXPECT_THAT(WriteBack(), ::testing::HasSubstr("1 of 1 were rejected"));
  EXPECT_THAT(deleted, ::testing::IsEmpty());
}

TEST_F(SavedWritesTest, OnlyADocumentOfTheSnapshotIsUpdated) {
  item_status = 409;
  EXPECT_THAT(WriteBack(), ::testing::HasSubstr("a possibly newer document"));
  EXPECT_EQ(bulks.size(), 1U) << "a client may have written it since the restore";
  EXPECT_THAT(deleted, ::testing::IsEmpty());
  mark = 8;
  WriteBack();
  EXPECT_THAT(bulks.back(), ::testing::HasSubstr(R"("if_primary_term":1,"if_seq_no":7)"));
}

}  // namespace
}  // namespace drover::opensearch
