// What counts as a difference between two answers.
#include "controller/jobs/rehearsal/search_results.h"

#include <gmock/gmock.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;

std::string FirstDifference(const json& request, const json& before, const json& after) {
  const auto all = Differences(Summarize(request, before), Summarize(request, after));
  return all.empty() ? "" : all.front().text;
}

json AnswerWithHits(int total, const std::vector<std::pair<std::string, double>>& hits) {
  json answer = {{"hits", {{"total", {{"value", total}}}, {"hits", json::array()}}}};
  for (const auto& [id, score] : hits)
    answer["hits"]["hits"].push_back({{"_id", id}, {"_score", score}});
  return answer;
}

std::string ChangedAggregation(const std::string& type, const std::string& before,
                               const std::string& after) {
  const auto answer = [](const std::string& text) {
    return json{{"aggregations", {{"a", json::parse(text)}}}};
  };
  return FirstDifference({{"aggs", {{"a", {{type, json::object()}}}}}}, answer(before),
                         answer(after));
}

// The answers are from a real node, for the data of the lab's workloads.
TEST(SearchResultsTest, EveryValueOfARecordedAnswerCountsExceptTheListedOnes) {
  const auto is_listed = ::testing::Matches(::testing::MatchesRegex(
      "/took|/terminated_early|.*/(_score|max_score|doc_count_error_upper_bound)"));
  size_t changes = 0;
  for (json one : json::parse(
           std::ifstream(DROVER_SOURCE_DIR "/tests/unit/opensearch/recorded_answers.json"))) {
    const json& answer = one["answer"];
    EXPECT_EQ(FirstDifference(one["body"], answer, answer), "");
    const bool sorts_by_score = one["body"].value("sort", json())[0] == "_score";
    const json values = answer.flatten();
    for (const auto& [path, value] : values.items()) {
      const json::json_pointer place(path);
      json changed = answer;
      changed[place] = value.is_number()          ? json(value.get<double>() * 2 + 1000)
                       : answer[place].is_array() ? json::array({1})
                                                  : json("secret");
      const std::string text = FirstDifference(one["body"], answer, changed);
      EXPECT_EQ(text.empty(), is_listed(path) || (sorts_by_score && path.ends_with("/sort/0")))
          << one["path"] << path << text;
      EXPECT_TRUE(text.find("secret") == std::string::npos ||
                  path.find("/_id") != std::string::npos)
          << text;
      ++changes;
    }
  }
  EXPECT_GT(changes, 200U);
}

TEST(SearchResultsTest, TotalsAndOrderCountButScoresAndNewFieldsDoNot) {
  const json before = AnswerWithHits(3, {{"a", 4}, {"b", 2}});
  json scaled = AnswerWithHits(3, {{"a", 2}, {"b", 1}});
  scaled["new"] = scaled["hits"]["hits"][0]["new"] = 1;
  EXPECT_EQ(FirstDifference({}, before, scaled), "");
  EXPECT_DOUBLE_EQ(ScoreFactor(Summarize({}, before), Summarize({}, scaled)), 0.5);
  EXPECT_EQ(FirstDifference({}, before, AnswerWithHits(3, {{"b", 2}, {"a", 1}})),
            "the same hits in another order: hit 1 was ID a, and is ID b now");
  EXPECT_THAT(FirstDifference({}, before, AnswerWithHits(3, {{"c", 1}, {"b", 1}})),
              ::testing::HasSubstr("are tied on the new version"));
  EXPECT_EQ(FirstDifference({}, before, AnswerWithHits(3, {})), "no hits are returned now");
  EXPECT_EQ(FirstDifference({}, before, AnswerWithHits(0, {})), "3 hits before, no hits now");
  EXPECT_EQ(FirstDifference({}, {{"count", 3}}, {{"count", 1}}), "3 hits before, 1 hit now");
  EXPECT_NE(FirstDifference({}, json::object(), {{"hits", {{"hits", before["hits"]["hits"]}}}}),
            "");
}

TEST(SearchResultsTest, TheLastOfManyHitsCountsWithoutTakingSpace) {
  const json many = AnswerWithHits(10'000, {10'000, {"a", 1}});
  json changed = many;
  changed["hits"]["hits"].back()["_source"]["_score"] = 1;
  EXPECT_EQ(FirstDifference({}, many, changed), "hits.hits[100:]._source has changed");
  EXPECT_LT(Summarize({}, many).dump().size(), 20'000U);
}

TEST(SearchResultsTest, OnlyEstimatesAndRoundedSumsMayMove) {
  EXPECT_EQ(ChangedAggregation("max", R"({"value":1.7e12})", R"({"value":1700000000001.0})"),
            "aggregations.a.value has changed");
  EXPECT_EQ(ChangedAggregation("sum", R"({"value":0.3})", R"({"value":0.30000000001,"new":1})"),
            "");
  EXPECT_EQ(ChangedAggregation("cardinality", R"({"value":5000})", R"({"value":5100})"), "");
  EXPECT_NE(ChangedAggregation("cardinality", R"({"value":5000})", R"({"value":5500})"), "");
  EXPECT_NE(ChangedAggregation("cardinality", R"({"value":100})", R"({"value":99})"), "");
  EXPECT_NE(ChangedAggregation("filters", R"({"buckets":{}})", R"({"buckets":{"b":{}}})"), "");
}

TEST(SearchResultsTest, AStatedErrorExcusesOnlyTheCountsOfItsTerms) {
  const auto terms = [](int count, int below) {
    return json{
        {"doc_count_error_upper_bound", 3},
        {"sum_other_doc_count", 9},
        {"buckets", json::array({{{"doc_count", count}, {"score", {{"doc_count", below}}}}})}}
        .dump();
  };
  EXPECT_EQ(ChangedAggregation("terms", terms(10, 1), terms(13, 1)), "");
  EXPECT_NE(ChangedAggregation("terms", terms(10, 1), terms(14, 1)), "");
  EXPECT_EQ(ChangedAggregation("terms", terms(10, 1), terms(10, 0)),
            "aggregations.a.buckets[0].score.doc_count was 1, and is 0 now");
}

TEST(SearchResultsTest, AFailureHasItsCauseButNoValueOfADocument) {
  EXPECT_EQ(FailureOf(500, json::parse(R"({"error":{"root_cause":[{"type":"t","reason":null}]}})")),
            "500 t");
  EXPECT_EQ(
      FailureOf(400, {{"error", {{"type", "t"}, {"reason", "r. Preview of field's value: 'x'"}}}}),
      "400 t: r");
}

TEST(SearchResultsTest, AnAnswerWithAVeryDeepDocumentFails) {
  const auto answer_with = [](const std::string& source) {
    return opensearch::ParseJson(R"({"hits": {"hits": [{"_source": {"a": )" + source + "}}]}}");
  };
  const auto nested = [](size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
  };
  EXPECT_EQ(FirstDifference({}, answer_with(nested(1000)), answer_with(nested(1000))), "");
  EXPECT_EQ(FailureOf(200, answer_with(nested(1000))), "");
  EXPECT_EQ(FailureOf(200, answer_with(R"("\")" + nested(100'000) + '"')), "");
  EXPECT_NE(FailureOf(200, answer_with(nested(100'000))), "");
}

}  // namespace
}  // namespace drover::jobs
