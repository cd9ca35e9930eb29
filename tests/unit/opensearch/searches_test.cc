// The searches of a rehearsal.
#include "controller/jobs/rehearsal/searches.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "controller/jobs/rehearsal/generated_searches.h"

namespace drover::jobs {
namespace {

// With T for the time.
std::string FixedInTime(const std::string& body) {
  const std::string time = FormatTime(Time());
  std::string fixed = WithFixedTime(body, Time());
  for (size_t at = 0; (at = fixed.find(time)) != std::string::npos;)
    fixed.replace(at, time.size(), "T");
  return fixed;
}

TEST(SearchesTest, OnlyASearchIsSentAndWithItsParameters) {
  const Search search =
      SearchAt("a", "/x,y/_search?scroll=1m&pretty&q=a b&rest_total_hits_as_int", "").value();
  EXPECT_EQ(RequestPath(search),
            "/x,y/_search?request_cache=false&scroll=1m&q=a%20b&rest_total_hits_as_int");
  EXPECT_EQ(SearchAt("a", "/<x-{now/d}>/_search", "").value().target, "%3Cx-%7Bnow%2Fd%7D%3E");
  for (const char* path : {"/x/_doc", "/x/_delete_by_query?a=/_search", "x/_search"})
    EXPECT_FALSE(SearchAt("a", path, "").ok()) << path;
  EXPECT_FALSE(
      SearchAt("a", "/_search", std::string(100'000, '[') + std::string(100'000, ']')).ok());
}

TEST(SearchesTest, BothVersionsGetTheSameNow) {
  EXPECT_EQ(FixedInTime(R"({"range":{"at":{"lte":"now","gte":"now-1h/d"}}})"),
            R"({"range":{"at":{"lte":"T||","gte":"T||-1h/d","format":"strict_date_time"}}})");
  EXPECT_EQ(
      FixedInTime(R"({"date_range":{"ranges":[{"to":"now"}]},"extended_bounds":{"max":"now"}})"),
      R"({"date_range":{"ranges":[{"to":"T||"}]},"extended_bounds":{"max":"T||"}})");
  EXPECT_TRUE(DependsOnTime(FixedInTime(R"({"query_string":{"query":"at:[now-1h TO *]"}})")));
  EXPECT_FALSE(DependsOnTime(R"({"match":{"title":"buy now or nowhere"}})"));
}

TEST(SearchesTest, FixingTheTimeChangesNothingElse) {
  EXPECT_EQ(FixedInTime(R"({"range":{"at":{"gte":1700000000,"lt":"now"}}})"),
            R"({"range":{"at":{"gte":1700000000,"lt":"T||"}}})");
  EXPECT_THAT(FixedInTime(R"({"range":{"at":{"gte":"2026","lt":"now","format":"yyyy"}}})"),
              ::testing::HasSubstr("yyyy||strict_date_time"));
  const std::string words =
      R"({"query": {"match": {"from": "now"}}, "range": [1, {"gt": "nowhere"}]})";
  EXPECT_EQ(FixedInTime(words), words);
}

TEST(SearchesTest, AreMadeForEachTypeOfFieldAndHaveNoTies) {
  const auto types = FieldsByType(nlohmann::json::parse(R"({"properties":{
      "a":{"type":"long"},"b":{"type":"long"},
      "title":{"type":"text","fields":{"raw":{"type":"keyword"}}},
      "parts":{"type":"nested","properties":{"code":{"type":"wildcard"}}},
      "vector":{"type":"knn_vector"}}})"));
  EXPECT_EQ(types.size(), 5U);
  const auto hit = nlohmann::json::parse(R"({"_source":{"a":[1],"vector":[1,2],
      "title":"Äpfel, grün","parts":[{},{"code":"K-7"}]}})");
  std::map<std::string, std::string> queries;
  for (const auto& [type, fields] : types) {
    for (const Search& search : SearchesFor(fields[0], ValueIn(hit, fields[0]))) {
      auto body = nlohmann::json::parse(search.body);
      EXPECT_EQ(body["track_total_hits"], true);
      EXPECT_TRUE(body["size"] == 0 || body["sort"].back() == "_doc") << search.name;
      queries[search.name] = body["query"].dump();
    }
  }
  EXPECT_EQ(queries["field a, range"], R"({"range":{"a":{"gte":1}}})");
  EXPECT_EQ(queries["field title.raw, prefix"], R"({"prefix":{"title.raw":"Äpf"}})");
  EXPECT_EQ(queries["field parts.code, wildcard K*"],
            R"({"nested":{"path":"parts","query":{"wildcard":{"parts.code":"K*"}}}})");
  EXPECT_EQ(queries["field vector, knn"], R"({"knn":{"vector":{"k":5,"vector":[1,2]}}})");
}

}  // namespace
}  // namespace drover::jobs
