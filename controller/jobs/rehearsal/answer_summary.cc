// Summarize. This file has the whole list of what a comparison leaves out. It adds keys that begin
// with '>', which no aggregation's name can have.
#include <re2/re2.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "controller/jobs/rehearsal/search_results.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;

json DigestOf(const json& value) {
  return value.is_null() ? json() : json(std::hash<std::string>()(opensearch::Dump(value)));
}

bool ReadsScore(const json& definition) {
  static const RE2 score(R"(\b_score\b)");
  return !definition.is_null() && RE2::PartialMatch(opensearch::Dump(definition), score);
}

// Null if the request has no inner hits of that name.
json InnerHitsNamed(const json& request, const std::string& name) {
  if (!request.is_structured()) return {};
  const json& own = At(request, {"inner_hits"});
  for (const json& one : own.is_object() ? json::array({own}) : own) {
    if (one.contains("name") ? one["name"] == name
                             : std::find(request.begin(), request.end(), name) != request.end())
      return one;
  }
  for (const json& part : request) {
    if (json found = InnerHitsNamed(part, name); !found.is_null()) return found;
  }
  return {};
}

void RemoveScores(const json& request, json& hit) {
  // `explain` also names the node.
  for (const char* key : {"_score", "_explanation", "_node"}) hit.erase(key);
  const json& sort = At(request, {"sort"});
  for (size_t i = 0; At(hit, {"sort"}).is_array() && i < hit["sort"].size(); ++i) {
    if (sort.is_array() ? i < sort.size() && ReadsScore(sort[i])
                        : hit["sort"][i].is_number_float() && ReadsScore(sort))
      hit["sort"][i] = nullptr;
  }
  for (const auto& [name, script] : At(request, {"script_fields"}).items()) {
    if (At(hit, {"fields"}).contains(name) && ReadsScore(script)) hit["fields"][name] = nullptr;
  }
  json& names = hit["matched_queries"];
  if (names.is_object()) std::fill(names.begin(), names.end(), json());
}

void SummarizeHits(const json& request, json& holder, bool with_ranks);

void SummarizeHit(const json& request, json& hit, bool with_ranks) {
  if (!hit.is_object()) return;
  if (with_ranks) {
    hit[">score"] = json(At(hit, {"_score"}));
    hit[">rank"] = DigestOf(At(hit, {hit.contains("sort") ? "sort" : "_score"}));
  }
  const json& ids = At(hit, {"fields", "_id"});
  hit[">id"] = opensearch::Text(ids.empty() ? At(hit, {"_id"}) : ids.front());
  RemoveScores(request, hit);
  for (const char* key : {"_source", "fields", "highlight", "sort", "matched_queries"})
    hit[key] = DigestOf(hit[key]);
  for (const auto& [name, inner] : hit["inner_hits"].items())
    SummarizeHits(InnerHitsNamed(request, name), inner, with_ranks);
}

// Of the hits after the first hundred, only one digest for each key is kept.
void SummarizeHits(const json& request, json& holder, bool with_ranks) {
  constexpr size_t kNamedHits = 100;
  if (!At(holder, {"hits"}).is_object()) return;
  json& hits = holder["hits"];
  hits.erase("max_score");
  if (!At(hits, {"hits"}).is_array()) return;
  json named = json::array();
  json later = json::object();
  for (json& hit : hits["hits"]) {
    const bool is_named = named.size() < kNamedHits;
    SummarizeHit(request, hit, is_named && with_ranks);
    if (is_named) {
      named.push_back(std::move(hit));
      continue;
    }
    for (const auto& [key, value] : hit.items())
      later[key] = DigestOf(json::array({later[key], value}));
  }
  hits["returned count"] = hits["hits"].size();
  hits["hits"] = std::move(named);
  hits["hits[100:]"] = std::move(later);
}

bool IsEstimate(const json& definition, const json& result) {
  constexpr int kDefaultPrecisionThreshold = 3000;
  if (definition.contains("cardinality")) {
    const json& threshold = At(definition, {"cardinality", "precision_threshold"});
    return At(result, {"value"}) >
           (threshold.is_number() ? threshold : json(kDefaultPrecisionThreshold));
  }
  return definition.contains("percentiles") || definition.contains("percentile_ranks") ||
         definition.contains("median_absolute_deviation");
}

// `bucket` has the results of the aggregations that `request` defines.
void SummarizeAggregations(const json& request, json& bucket) {
  const json& definitions = At(request, {request.contains("aggs") ? "aggs" : "aggregations"});
  if (definitions.empty()) return;
  for (const auto& [key, result] : bucket.items()) {
    // With typed_keys, it is "type#name".
    const json& definition =
        At(definitions, {key.c_str() + (definitions.contains(key) ? 0 : key.find('#') + 1)});
    if (!result.is_object() || definition.is_null()) continue;
    if (IsEstimate(definition, result)) result[">estimate"] = true;
    if (definition.contains("top_hits")) {
      SummarizeHits(definition["top_hits"], result, true);
    } else if (result.contains("buckets") && !result.contains("doc_count")) {
      for (json& inner : result["buckets"]) SummarizeAggregations(definition, inner);
    } else if (std::any_of(definition.begin(), definition.end(),
                           [](const json& one) { return ReadsScore(At(one, {"script"})); })) {
      result = {{"count", At(result, {"count"})}};
    } else {
      SummarizeAggregations(definition, result);
    }
  }
}

}  // namespace

json Summarize(const json& request, json answer) {
  if (!answer.is_object()) return answer;
  // These differ within one version.
  for (const char* key : {"took", "phase_took", "num_reduce_phases", "terminated_early", "profile",
                          "_scroll_id", "pit_id"})
    answer.erase(key);
  if (At(answer, {"_shards"}).is_object()) answer["_shards"].erase("failures");
  // filter_path leaves out an empty list.
  if (answer["hits"].is_null() || answer["hits"].is_object())
    answer["hits"].emplace("hits", json::array());
  SummarizeHits(request, answer, true);
  SummarizeAggregations(request, answer["aggregations"]);
  for (json& suggester : answer["suggest"]) {
    for (json& entry : suggester) {
      if (!entry.contains("options")) continue;
      for (json& option : entry["options"]) SummarizeHit({}, option, false);
    }
  }
  return answer;
}

}  // namespace drover::jobs
