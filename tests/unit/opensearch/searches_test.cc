// The searches of a rehearsal, and what counts as a difference.
#include "controller/jobs/rehearsal/searches.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "controller/jobs/rehearsal/search_results.h"

namespace drover::jobs {
namespace {

Search FixedInTime(const std::string& body) {
  Search search{.name = "a", .target = "", .body = body};
  FixTime(1000, &search);
  return search;
}

std::string Changed(const std::string& before, const std::string& after) {
  return ChangedResults({200, before}, {200, after});
}

TEST(SearchesTest, OnlyASearchIsSent) {
  const Search search = SearchAt("a", "/x,y/_search?scroll=1m&q=a b&filter_path=took", "").value();
  EXPECT_EQ(search.target, "x,y");
  EXPECT_EQ(search.parameters, "q=a%20b");
  EXPECT_THAT(RequestPath(search), ::testing::StartsWith("/x,y/_search?"));
  EXPECT_THAT(RequestPath(SearchAt("a", "/_count", "").value()),
              ::testing::Not(::testing::HasSubstr("typed_keys")));
  for (const char* path : {"/x/_doc", "/x/_delete_by_query?a=/_search", "x/_search"})
    EXPECT_FALSE(SearchAt("a", path, "").ok()) << path;
}

TEST(SearchesTest, BothVersionsGetTheSameNow) {
  const Search range = FixedInTime(R"({"query":{"range":{"at":{"lte":"now","gte":"now-1h/d"}}}})");
  EXPECT_EQ(
      range.body,
      R"({"query":{"range":{"at":{"lte":"1000||","gte":"1000||-1h/d","format":"epoch_millis"}}}})");
  EXPECT_FALSE(range.depends_on_time);
  EXPECT_THAT(FixedInTime(R"({"range":{"at":{"gte":"2026","lt":"now","format":"yyyy"}}})").body,
              ::testing::HasSubstr("yyyy||epoch_millis"));
  const std::string words =
      R"({"query": {"match": {"title": "now"}}, "range": [1, {"gt": "nowhere"}]})";
  EXPECT_EQ(FixedInTime(words).body, words);
  EXPECT_FALSE(FixedInTime(words).depends_on_time);
  EXPECT_TRUE(FixedInTime(R"({"query_string":{"query":"at:[now-1h TO *]"}})").depends_on_time);
}

TEST(SearchesTest, AreMadeForEachKindOfFieldWithAValue) {
  const auto mappings = nlohmann::json::parse(R"({"properties":{
      "a":{"type":"long"},"b":{"type":"long"},"c":{"type":"long"},"empty":{"type":"ip"},
      "title":{"type":"text","fields":{"raw":{"type":"keyword"}}},
      "parts":{"type":"nested","properties":{"code":{"type":"wildcard"}}},
      "vector":{"type":"knn_vector"}}})");
  const auto hits = nlohmann::json::parse(R"([{"_source":{"a":[1],"b":2,"c":3,"vector":[1,2]}},
      {"_source":{"title":"Äpfel, grün","parts":[{"code":"K-7"}]}}])");
  std::map<std::string, std::string> bodies;
  for (const Search& search : SearchesFromMappings(mappings, hits))
    bodies[search.name] = search.body;
  EXPECT_EQ(bodies["field a, range"], R"({"query":{"range":{"a":{"gte":1}}}})");
  EXPECT_EQ(bodies["field a, sort"], R"({"sort":[{"a":"desc"}]})");
  EXPECT_EQ(bodies["field title.raw, prefix"], R"({"query":{"prefix":{"title.raw":"Äpf"}}})");
  EXPECT_EQ(bodies["field parts.code, wildcard K*"],
            R"({"query":{"nested":{"path":"parts","query":{"wildcard":{"parts.code":"K*"}}}}})");
  EXPECT_EQ(bodies["field vector, knn"], R"({"query":{"knn":{"vector":{"k":5,"vector":[1,2]}}}})");
  EXPECT_FALSE(bodies.contains("field c, term") || bodies.contains("field empty, term"));
}

TEST(SearchResultsTest, TotalsAndOrderCountButScoresDoNot) {
  const auto hits = [](const std::string& total, const std::string& list) {
    return R"({"hits":{"total":{"value":)" + total + R"(},"hits":[)" + list + "]}}";
  };
  const std::string before = hits("2", R"({"_id":"a","_score":2.2},{"_id":"b","_score":2.2})");
  const std::string scaled = hits("2", R"({"_id":"a","_score":1.1},{"_id":"b","_score":1.1})");
  EXPECT_EQ(Changed(before, scaled), "");
  EXPECT_DOUBLE_EQ(ScoreFactor({200, before}, {200, scaled}), 0.5);
  EXPECT_EQ(Changed(before, hits("2", R"({"_id":"b"},{"_id":"a"})")),
            "the same hits in another order: hit 1 was ID a, and is ID b now");
  EXPECT_EQ(Changed(before, hits("2", R"({"_id":"a"})")), "hit 2 was ID b, and is missing now");
  EXPECT_EQ(Changed(before, hits("0", "")), "2 hits before, no hits now");
  EXPECT_EQ(Changed(hits("9", ""), hits(R"(5,"relation":"gte")", "")), "");
  EXPECT_EQ(Changed(hits("1", ""), hits(R"(5,"relation":"gte")", "")),
            "1 hit before, at least 5 hits now");
  EXPECT_EQ(Changed(R"({"count":3})", R"({"count":1})"), "3 hits before, 1 hit now");
}

TEST(SearchResultsTest, OnlyEstimatesMayMove) {
  const auto changed = [](const std::string& before, const std::string& after) {
    return Changed(R"({"aggregations":{)" + before + "}}", R"({"aggregations":{)" + after + "}}");
  };
  EXPECT_EQ(changed(R"("sum#s":{"value":100.0})", R"("sum#s":{"value":101.0})"),
            "aggregations.s.value was 100.0, and is 101.0 now");
  EXPECT_EQ(changed(R"("sum#s":{"value":0.3})", R"("sum#s":{"value":0.30000000001,"new":1})"), "");
  const std::string median = R"("tdigest_percentiles#p":{"values":{"50.0":)";
  EXPECT_EQ(changed(median + "100.0}}", median + "102.0}}"), "");
  EXPECT_NE(changed(median + "100.0}}", median + "110.0}}"), "");
  const std::string terms = R"("sterms#t":{"buckets":[{"key":)";
  EXPECT_EQ(changed(terms + R"("secret"}]})", terms + R"("other"}]})"),
            "aggregations.t.buckets[0].key has changed");
  EXPECT_EQ(changed(terms + R"("a"}],"doc_count_error_upper_bound":3})", terms + R"("b"}]})"), "");
}

TEST(SearchResultsTest, AFailureCountsOnlyIfItIsNew) {
  const opensearch::WireAnswer partly{
      200,
      R"({"_shards":{"total":3,"failed":1,"failures":[{"reason":{"type":"t","reason":"r"}}]}})"};
  EXPECT_EQ(NewFailure({200, "{}"}, partly), "fails on 1 of 3 shards: t: r");
  EXPECT_EQ(NewFailure(partly, partly), "");
  EXPECT_EQ(NewFailure(partly, {400, R"({"error":{"root_cause":[{"type":"t","reason":"r"}]}})"}),
            "fails with 400 t: r");
}

}  // namespace
}  // namespace drover::jobs
