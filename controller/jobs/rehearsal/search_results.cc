#include "controller/jobs/rehearsal/search_results.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <set>

#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Integer;
using opensearch::ParseJson;
using opensearch::Text;
using opensearch::WireAnswer;

// Sums depend on the order of their terms.
constexpr double kRoundingTolerance = 1e-6;
constexpr double kEstimateTolerance = 0.05;

std::string CauseOf(const json& error) {
  const json& causes = At(error, {"root_cause"});
  const json& cause = causes.is_array() && !causes.empty() ? causes.front() : error;
  std::string text = cause.is_object()
                         ? Text(At(cause, {"type"})) + ": " + Text(At(cause, {"reason"}))
                         : Text(cause);
  static const RE2 beginning("(?s)^(.{0,300})");
  RE2::PartialMatch(std::string(text), beginning, &text);
  return text;
}

std::string HitsInWords(int64_t count, bool at_least) {
  return (at_least ? "at least " : "") + (count == 0 ? "no" : std::to_string(count)) +
         (count == 1 ? " hit" : " hits");
}

// A version may stop counting sooner.
std::string ChangedTotal(const json& before, const json& after) {
  const auto count = [](const json& answer) {
    return Integer(answer.contains("count") ? answer["count"]
                                            : At(answer, {"hits", "total", "value"}));
  };
  const auto at_least = [](const json& answer) {
    return At(answer, {"hits", "total", "relation"}) == "gte";
  };
  if (count(before) == count(after) || at_least(count(before) < count(after) ? before : after))
    return "";
  return HitsInWords(count(before), at_least(before)) + " before, " +
         HitsInWords(count(after), at_least(after)) + " now";
}

std::string ChangedHits(const json& before, const json& after) {
  const auto id = [](const json& hits, size_t i) {
    return i < hits.size() ? "ID " + Text(At(hits[i], {"_id"})) : "missing";
  };
  const auto is_same = [](const json& one, const json& other) {
    return At(one, {"_id"}) == At(other, {"_id"}) && At(one, {"_index"}) == At(other, {"_index"});
  };
  for (size_t i = 0; i < std::max(before.size(), after.size()); ++i) {
    if (i < std::min(before.size(), after.size()) && is_same(before[i], after[i])) continue;
    const bool is_reordered =
        std::is_permutation(before.begin(), before.end(), after.begin(), after.end(), is_same);
    return (is_reordered ? "the same hits in another order: hit " : "hit ") +
           std::to_string(i + 1) + " was " + id(before, i) + ", and is " +
           (id(before, i) == id(after, i) ? "from another index" : id(after, i)) + " now";
  }
  return "";
}

// With typed_keys, the name of an aggregation is "type#name".
std::string NameInKey(const std::string& key) { return key.substr(key.find('#') + 1); }

bool IsIgnored(const std::string& key) {
  static const std::set<std::string> keys = {"_score",  "max_score",    "score",
                                             "_source", "sort",         "highlight",
                                             "fields",  "_explanation", "values_as_string"};
  return keys.contains(key) || (key.ends_with("_as_string") && key != "key_as_string");
}

// Names numbers, but no other value.
// NOLINTNEXTLINE(misc-no-recursion)
std::string ChangedPart(const json& before, const json& after, const std::string& path,
                        double tolerance) {
  static const RE2 estimates("(.*percentile.*|cardinality|median_absolute_deviation)#.*");
  if (before.is_number() && after.is_number()) {
    const double was = before.get<double>();
    const double is = after.get<double>();
    const bool is_exact = before.is_number_integer() && tolerance == kRoundingTolerance;
    if (std::abs(was - is) <= (is_exact ? 0 : tolerance * std::max(std::abs(was), std::abs(is))))
      return "";
    return path + " was " + before.dump() + ", and is " + after.dump() + " now";
  }
  if (before.type() != after.type() || !before.is_structured())
    return before == after ? "" : path + (after.is_null() ? " is missing now" : " has changed");
  if (before.is_array()) {
    if (before.size() != after.size()) {
      return path + " had " + std::to_string(before.size()) + " entries, and has " +
             std::to_string(after.size()) + " now";
    }
    for (size_t i = 0; i < before.size(); ++i) {
      std::string changed =
          ChangedPart(before[i], after[i], path + "[" + std::to_string(i) + "]", tolerance);
      if (!changed.empty()) return changed;
    }
    return "";
  }
  // OpenSearch itself says that these buckets are approximate.
  for (const json* one : {&before, &after}) {
    if (Integer(At(*one, {"doc_count_error_upper_bound"})) != 0) return "";
  }
  json by_name = json::object();
  for (const auto& [key, value] : after.items()) by_name[NameInKey(key)] = value;
  for (const auto& [key, value] : before.items()) {
    if (IsIgnored(key)) continue;
    const std::string name = NameInKey(key);
    std::string changed =
        ChangedPart(value, by_name[name], std::string(path).append(".").append(name),
                    RE2::FullMatch(key, estimates) ? kEstimateTolerance : tolerance);
    if (!changed.empty()) return changed;
  }
  return "";
}

}  // namespace

std::string FailureOf(const WireAnswer& answer) {
  if (answer.status < 300) return "";
  return std::to_string(answer.status) + " " + CauseOf(At(ParseJson(answer.body), {"error"}));
}

std::string NewFailure(const WireAnswer& before, const WireAnswer& after) {
  if (const std::string failure = FailureOf(after); !failure.empty())
    return "fails with " + failure;
  const json shards = At(ParseJson(after.body), {"_shards"});
  const int64_t failed = Integer(At(shards, {"failed"}));
  if (failed <= Integer(At(ParseJson(before.body), {"_shards", "failed"}))) return "";
  const json& failures = At(shards, {"failures"});
  return "fails on " + std::to_string(failed) + " of " + Text(At(shards, {"total"})) + " shards" +
         (failures.is_array() && !failures.empty() ? ": " + CauseOf(At(failures[0], {"reason"}))
                                                   : "");
}

std::string ChangedResults(const WireAnswer& before, const WireAnswer& after) {
  const json was = ParseJson(before.body);
  const json is = ParseJson(after.body);
  std::string changed = ChangedTotal(was, is);
  if (changed.empty()) changed = ChangedHits(At(was, {"hits", "hits"}), At(is, {"hits", "hits"}));
  for (const char* part : {"aggregations", "suggest"}) {
    if (changed.empty())
      changed = ChangedPart(At(was, {part}), At(is, {part}), part, kRoundingTolerance);
  }
  return changed;
}

double ScoreFactor(const WireAnswer& before, const WireAnswer& after) {
  const json was = At(ParseJson(before.body), {"hits", "hits"});
  const json is = At(ParseJson(after.body), {"hits", "hits"});
  if (was.empty() || is.empty() || At(was[0], {"_id"}) != At(is[0], {"_id"})) return 0;
  const double old_score = opensearch::Number(At(was[0], {"_score"}));
  const double factor = old_score > 0 ? opensearch::Number(At(is[0], {"_score"})) / old_score : 1;
  return std::abs(factor - 1) > 0.01 ? factor : 0;
}

}  // namespace drover::jobs
