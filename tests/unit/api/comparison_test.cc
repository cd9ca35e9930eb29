// Which result each search and write of a rehearsal gets.
#include "controller/jobs/rehearsal/comparison.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "controller/jobs/rehearsal/live_cluster.h"
#include "tests/unit/api/fakes.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::WireAnswer;

WireAnswer Counted(int hits, int bucket = 0) {
  return {200,
          json{{"hits", {{"total", hits}}}, {"aggregations", {{"age", {{"doc_count", bucket}}}}}}
              .dump()};
}

WireAnswer Rejected(long status, const std::string& type, const std::string& reason = "") {
  return {status,
          json{{"error", {{"root_cause", json::array({{{"type", type}, {"reason", reason}}})}}}}
              .dump()};
}

// Has the index "logs", and the plugins for rollups and Query Insights.
struct SearchedNode final : opensearch::Transport {
  StatusOr<WireAnswer> Send(const opensearch::WireRequest& request) override {
    const auto has = [&request](const char* part) {
      return (request.path + request.body).find(part) != std::string::npos;
    };
    const auto ok = [](const json& body) { return WireAnswer{200, body.dump()}; };
    if (has("/top_queries-")) return Records(request.path);
    if (has("/_settings")) return ok(indexes);
    if (has("/_alias?")) return ok(aliases);
    if (has("/_stats")) return ok({{"_all", {{"primaries", {{"segments", segments}}}}}});
    if (has("/logs?"))
      return ok({{"logs", {{"settings", {{"index.plugins.rollup_index", is_rollup}}}}}});
    if (has("/_doc?")) return write;
    if (has("preference=given"))
      return has("||") && rejects_iso_dates ? Rejected(400, "parse_exception") : search;
    if (is_rollup && !has("size=0")) return Rejected(400, "illegal_argument_exception");
    return WireAnswer{200, R"({"hits":{"hits":[{"_source":{}}]}})"};
  }

  StatusOr<WireAnswer> Records(const std::string& path) {
    const size_t size = std::stoul(path.substr(path.find("size=") + 5));
    const size_t from = size == 0 ? 0 : std::stoul(path.substr(path.find("from=") + 5));
    json page = {{"hits", {{"total", {{"value", records.size()}}}}}};
    for (size_t i = from; i < std::min(from + size, records.size()); ++i)
      page["hits"]["hits"].push_back({{"_source", records[i]}});
    if (page.dump().size() > 1 << 20) return MakeStatus(StatusCode::kResourceExhausted, "long");
    return WireAnswer{200, page.dump()};
  }

  json indexes = {{"logs", 1}};
  json aliases = json::object();
  WireAnswer search = Counted(1);
  WireAnswer write{201, "{}"};
  int segments = 1;
  bool is_rollup = false, rejects_iso_dates = false;
  std::vector<json> records;
};

class ComparisonTest : public ::testing::Test {
 protected:
  ComparisonTest() {
    plan_.data_paths = {"/data"};
    plan_.indices = {{"logs", "", {}, 0, {"logs"}}};
    plan_.expected = {{"logs", "logs"}, {"today", "logs"}};
    plan_.omitted = {{"today", "not in snapshot nightly"}};
  }

  // Returns what became of the first of two given searches. The second is always the same.
  std::string Compare(const std::string& body = "", const std::string& target = "logs") {
    const auto live = std::make_shared<api::FakeClusterApi>();
    live->read = [this](const opensearch::WireRequest& request) {
      EXPECT_EQ(request.method, "GET");
      EXPECT_EQ(request.path.find("scroll"), std::string::npos);
      return live_.Send(request);
    };
    const IndexResults indexes(plan_);
    Comparison comparison({{{"a", target, "_search", "preference=given&scroll=1m", body},
                            {"b", "logs", "_search", "size=0"}},
                           {},
                           live},
                          plan_, indexes);
    for (const auto& [node, step] :
         {std::pair(old_, &Comparison::Record), std::pair(new_, &Comparison::Compare),
          std::pair(again_, &Comparison::Repeat)}) {
      comparison.Use(std::make_shared<SearchedNode>(node));
      while (!(comparison.*step)().value()) {
      }
    }
    result_ = comparison.Result();
    const pb::ComparedRequest& first = result_.searches(0);
    return (!comparison.MissingSearches().empty()
                ? "MISSING"
                : pb::ComparisonResult_Name(first.result()).substr(18)) +
           " " + first.text();
  }

  rollout::RehearsalPlan plan_;
  SearchedNode live_, old_, new_, again_;
  pb::RehearsalComparison result_;
};

TEST_F(ComparisonTest, ASearchThatLacksAnIndexCanDifferButIsNeverTheSame) {
  EXPECT_EQ(Compare(), "SAME ");
  live_.indexes["today"] = 1;
  EXPECT_EQ(Compare(), "MISSING it ran on 1 of 2 indexes; today is not in snapshot nightly");
  new_.search = Counted(0);
  Compare();
  EXPECT_EQ(result_.searches(0).result(), pb::COMPARISON_RESULT_DIFFERENT);
}

TEST_F(ComparisonTest, AFailureOnTheCurrentVersionIsHarmlessOnlyIfTheClusterHasItToo) {
  old_.search = Rejected(400, "no_model");
  EXPECT_EQ(Compare(),
            "MISSING on the temporary node of the current version, it fails with 400 no_model");
  live_.search = old_.search;
  EXPECT_EQ(Compare(), "NOT_COMPARED on the cluster too, it fails with 400 no_model");
}

TEST_F(ComparisonTest, TheTimeExcusesOnlyThePartsThatItChanges) {
  const std::string body = R"({"query":{"range":{"at":{"gte":1,"lt":"now"}}}})";
  old_.rejects_iso_dates = true;
  again_.search = Counted(1, 2);
  new_.search = Counted(0, 1);
  EXPECT_EQ(Compare(body), "DIFFERENT 1 hit before, no hits now");
  new_.search = Counted(1, 1);
  EXPECT_THAT(Compare(body), ::testing::StartsWith("MISSING it depends on the time"));
}

TEST_F(ComparisonTest, TheFilterOfAnAliasCanDependOnTheTime) {
  old_.aliases["logs"]["aliases"]["recent"]["filter"]["range"]["at"]["gte"] = "now-1h";
  new_.search = again_.search = Counted(0);
  EXPECT_THAT(Compare("", "recent"), ::testing::StartsWith("MISSING it depends on the time"));
  EXPECT_EQ(Compare("", "logs"), "DIFFERENT 1 hit before, no hits now");
}

TEST_F(ComparisonTest, AMergeDoesNotExcuseAnotherTotal) {
  new_.segments = 2;
  new_.search = Counted(0);
  EXPECT_EQ(Compare(), "DIFFERENT 1 hit before, no hits now");
  EXPECT_THAT(Compare(R"({"min_score":1})"),
              ::testing::StartsWith("MISSING its indexes were merged"));
}

TEST_F(ComparisonTest, AFailedShardCountsOnlyIfItIsNew) {
  new_.search.body = R"({"_shards":{"total":3,"failed":1,"failures":[{"reason":{"type":"t"}}]}})";
  EXPECT_EQ(Compare(), "DIFFERENT fails on 1 of 3 shards: t");
  live_.search = old_.search = new_.search;
  EXPECT_THAT(Compare(), ::testing::StartsWith("NOT_COMPARED"));
}

TEST_F(ComparisonTest, ACircuitBreakerDoesNotBlameTheNewVersion) {
  new_.search = Rejected(429, "circuit_breaking_exception");
  new_.write = {400, R"({"error":{"type":"mapper_parsing_exception",
      "caused_by":{"type":"knn_circuit_breaker_exception"}}})"};
  EXPECT_EQ(Compare(), "MISSING the temporary node has too little memory for it");
  EXPECT_EQ(result_.writes(0).result(), pb::COMPARISON_RESULT_NOT_COMPARED);
}

TEST_F(ComparisonTest, ARollupGetsOnlyTheGivenSearches) {
  old_.is_rollup = new_.is_rollup = true;
  EXPECT_EQ(Compare(), "SAME ");
  EXPECT_EQ(result_.searches_size() + result_.writes_size(), 2);
  EXPECT_TRUE(result_.no_records());
}

TEST_F(ComparisonTest, LongRecordsAndThoseOfPluginsHideNoOthers) {
  old_.records.assign(3,
                      {{"indices", {"logs"}}, {"source", {{"query", std::string(400'000, 'a')}}}});
  old_.records.resize(40, {{"indices", {".opendistro-ism-config"}}, {"source", {{"size", 1}}}});
  old_.records.push_back({{"indices", {"logs"}}, {"source", R"({"size":0})"}});
  Compare();
  std::map<pb::ComparisonResult, int> counts;
  for (const pb::ComparedRequest& one : result_.searches())
    counts[one.result()] += one.source() == pb::SEARCH_SOURCE_QUERY_INSIGHTS;
  EXPECT_EQ(counts[pb::COMPARISON_RESULT_NOT_COMPARED], 3);
  EXPECT_EQ(counts[pb::COMPARISON_RESULT_SAME], 1);
  EXPECT_FALSE(result_.no_records());
}

TEST(IndexKindsTest, DailyIndexesAreOneKindUnlessATypeOfFieldDiffers) {
  json all;
  std::vector<rollout::IndexView> indexes;
  for (const auto& [name, field, type] :
       std::vector<std::array<std::string, 3>>{{"day-1", "a", "long"},
                                               {"day-2", "b", "long"},
                                               {"twin", "a", "long"},
                                               {"day-3", "a", "ip"},
                                               {"other", "c", "long"}}) {
    all[name]["mappings"]["properties"][field]["type"] = type;
    indexes.emplace_back().name = name;
  }
  api::FakeClusterApi cluster;
  cluster.read = [&all](const auto&) { return WireAnswer{200, all.dump()}; };
  std::vector<std::string> kinds;
  for (const auto& [name, kind] : ReadIndexKinds(cluster, indexes)) kinds.push_back(kind.id);
  EXPECT_THAT(kinds, ::testing::ElementsAre("day-1", "day-1", "day-3", "other", "day-1"));
}

}  // namespace
}  // namespace drover::jobs
