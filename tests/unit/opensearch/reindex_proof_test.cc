// What a copy would lose is named beforehand, and what it has lost is found afterwards.
#include "controller/jobs/reindex/reindex_proof.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/jobs/reindex/reindex_fit.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::vector<std::string> Why(const std::string& mapping, const std::string& settings = "{}",
                             const std::string& about = "{}") {
  const json metadata = {{"mappings", {{"_doc", json::parse(mapping)}}},
                         {"settings", {{"index", json::parse(settings)}}}};
  return WhyNotCopied("mails", metadata, json::parse(about));
}

TEST(ReindexFitTest, FieldsThatAreNotInSourceAreNoCopy) {
  EXPECT_THAT(Why(R"({"properties":{"body":{"type":"text","copy_to":"all"}}})"), IsEmpty());
  EXPECT_THAT(Why(R"({"_source":{"enabled":true,"excludes":[]}})"), IsEmpty());
  EXPECT_THAT(Why(R"({"_source":{"enabled":false}})"), ElementsAre(HasSubstr("enabled: false")));
  EXPECT_THAT(Why(R"({"_source":{"excludes":["body","user.secret"]}})"),
              ElementsAre(HasSubstr("excludes: body, user.secret")));
  EXPECT_THAT(Why(R"({"_source":{"includes":["subject"]}})"),
              ElementsAre(HasSubstr("includes: subject")));
  EXPECT_THAT(Why(R"({"properties":{"user":{"type":"nested","_source":{"excludes":["key"]}}}})"),
              ElementsAre(HasSubstr("field user excludes fields from _source")));
}

TEST(ReindexFitTest, IndexesThatCannotBeReplacedAreNamedWithWhatToDo) {
  EXPECT_THAT(Why("{}", R"({"blocks":{"read_only":"true"}})"),
              ElementsAre(HasSubstr("PUT /mails/_block/write")));
  EXPECT_THAT(Why("{}", R"({"blocks":{"read_only":"false","write":"true"}})"), IsEmpty());
  EXPECT_THAT(Why("{}", R"({"store":{"type":"remote_snapshot"}})"),
              ElementsAre(HasSubstr("searchable snapshot")));
  EXPECT_THAT(Why("{}", R"({"plugins":{"replication":{"follower":{"leader_index":"a"}}}})"),
              ElementsAre(HasSubstr("is a follower index")));
  EXPECT_THAT(Why("{}", "{}", R"({"data_stream":"metrics"})"),
              ElementsAre(HasSubstr("data stream metrics")));
}

TEST(ReindexFitTest, ComparesSettingsAndMappingsOneByOne) {
  const auto index = [](const std::string& settings, const std::string& mapping) {
    return json{{"settings", {{"index", json::parse(settings)}}},
                {"mappings", json::parse(mapping)}};
  };
  const json before = index(R"({"refresh_interval":"5s","number_of_replicas":"2","uuid":"a"})",
                            R"({"properties":{"a":{"type":"long"}},"_meta":{"team":"x"}})");
  const json same = index(R"({"refresh_interval":"5s","number_of_replicas":"1","uuid":"b",
                              "hidden":"true","replication":{"type":"DOCUMENT"}})",
                          R"({"properties":{"a":{"type":"long"}},
                              "_meta":{"team":"x","drover":{"index":"logs"}}})");
  const json other =
      index(R"({"refresh_interval":"1s"})", R"({"properties":{"a":{"type":"text"}}})");
  const json defaults = {{"index.replication.type", "DOCUMENT"}};
  const rollout::IndexSettings put_back = SettingsToPutBack(before);
  EXPECT_EQ(put_back.at("index.number_of_replicas"), "2");
  EXPECT_THAT(DifferencesOf(before, same, put_back, defaults, {2, 19, 4}), IsEmpty());
  EXPECT_THAT(DifferencesOf(before, other, put_back, defaults, {2, 19, 4}),
              ElementsAre(HasSubstr("index.refresh_interval would be '1s' and is '5s'"),
                          HasSubstr("changes the mapping at /")));
  EXPECT_THAT(
      DifferencesOf(before, same, put_back, {{"index.replication.type", "SEGMENT"}}, {2, 19, 4}),
      ElementsAre(HasSubstr("index.replication.type")));
  EXPECT_THAT(SettingsMissing(before, put_back), IsEmpty());
  EXPECT_THAT(SettingsMissing(same, put_back),
              ElementsAre(HasSubstr("index.hidden is 'true' and was not set"),
                          HasSubstr("index.number_of_replicas is '1' and was '2'")));
}

TEST(SearchedFieldsTest, FindsFieldsOfFieldsAndOfNestedDocuments) {
  const json mapping = json::parse(R"({"properties":{
    "title":{"type":"text","fields":{"raw":{"type":"keyword"}}},
    "user":{"properties":{"name":{"type":"keyword"}}},
    "lines":{"type":"nested","properties":{"price":{"type":"long"}}}}})");
  EXPECT_THAT(SearchedFields(mapping),
              ElementsAre(SearchedField{"lines.price", "lines"}, SearchedField{"title", ""},
                          SearchedField{"title.raw", ""}, SearchedField{"user.name", ""}));
}

json Hit(const std::string& id, const std::string& source, int version = 1,
         const std::string& routing = "") {
  json hit = {{"_id", id}, {"_version", version}, {"_source", json::parse(source)}};
  if (!routing.empty()) hit["_routing"] = routing;
  return hit;
}

DocumentSum SumOf(const std::vector<json>& hits) {
  DocumentSum sum;
  for (const json& hit : hits) sum.Add(hit);
  return sum;
}

TEST(DocumentSumTest, CountsIdRoutingVersionAndContentInAnyOrder) {
  const json a = Hit("1", R"({"v":1})"), b = Hit("2", R"({"v":2})", 42, "x");
  const DocumentSum sum = SumOf({a, b});
  EXPECT_EQ(sum, SumOf({b, a}));
  EXPECT_FALSE(sum == SumOf({a}));
  EXPECT_FALSE(sum == SumOf({a, Hit("3", R"({"v":2})", 42, "x")}));
  EXPECT_FALSE(sum == SumOf({a, Hit("2", R"({"v":2})", 42, "y")}));
  EXPECT_FALSE(sum == SumOf({a, Hit("2", R"({"v":2})", 43, "x")}));
  EXPECT_FALSE(sum == SumOf({a, Hit("2", R"({"v":3})", 42, "x")}));
}

// Two indexes in memory, read by scroll.
class ContentCheckTest : public ::testing::Test {
 protected:
  StatusOr<json> Answer(const std::string& method, const std::string& path,
                        const std::string& body) {
    if (method == "DELETE") return json::object();
    if (path == "/_msearch") return Found(body.find("copy") != std::string::npos);
    if (path != "/_search/scroll") {
      const json asked = json::parse(body);
      page_ = asked["size"];
      reads_copy_ = path.starts_with("/copy/");
      next_ = 0;
      if (page_ > largest_page_) return FailedPrecondition("too long");
    }
    const std::vector<json>& all = reads_copy_ ? copy_ : index_;
    json hits = json::array();
    for (; next_ < all.size() && hits.size() < page_; ++next_) hits.push_back(all[next_]);
    largest_seen_ = std::max(largest_seen_, hits.size());
    return json{{"_scroll_id", "s"},
                {"hits", {{"total", {{"value", all.size()}}}, {"hits", hits}}},
                {"_shards", {{"failed", failed_}}}};
  }
  json Found(bool copy) const {
    const json total = {{"hits", {{"total", {{"value", copy ? found_in_copy_ : 5}}}}}};
    return {{"responses", json::array({total})}};
  }
  StatusOr<rollout::ContentProof> Run() {
    ContentCheck check({"index", "copy", {{"body", ""}}, index_.size() + copy_.size(), 100, ""},
                       [this](const auto& method, const auto& path, const auto& body) {
                         return Answer(method, path, body);
                       });
    StatusOr<rollout::ContentProof> proof = check.Advance(Millis(0));
    for (int i = 0; i < 1'000 && proof.ok() && !proof->ended; ++i) proof = check.Advance(Millis(0));
    return proof;
  }

  std::vector<json> index_, copy_;
  size_t page_ = 0, next_ = 0, largest_page_ = 1'000, largest_seen_ = 0;
  int failed_ = 0, found_in_copy_ = 5;
  bool reads_copy_ = false;
};

TEST_F(ContentCheckTest, ReadsBothByPages) {
  for (int i = 0; i < 250; ++i) index_.push_back(Hit(std::to_string(i), R"({"v":1})"));
  copy_.assign(index_.rbegin(), index_.rend());
  largest_page_ = 20;  // an answer of more would be too long
  const auto same = Run();
  ASSERT_TRUE(same.ok()) << same.status();
  EXPECT_TRUE(same->ended);
  EXPECT_EQ(same->difference, "");
  EXPECT_EQ(same->done, 500U);
  EXPECT_LE(largest_seen_, 20U);
  copy_[7]["_source"]["v"] = 0;
  EXPECT_THAT(Run()->difference, HasSubstr("their documents differ"));
}

TEST_F(ContentCheckTest, AFieldThatFindsLessIsADifference) {
  found_in_copy_ = 4;
  EXPECT_THAT(Run()->difference,
              HasSubstr("field body matches 5 documents in index and 4 in copy"));
  found_in_copy_ = 6;
  EXPECT_EQ(Run()->difference, "");
}

TEST_F(ContentCheckTest, HalfAnAnswerProvesNothing) {
  failed_ = 1;
  EXPECT_EQ(Run().status().code(), StatusCode::kUnavailable);
}

}  // namespace
}  // namespace drover::opensearch
