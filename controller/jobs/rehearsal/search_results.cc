#include "controller/jobs/rehearsal/search_results.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Integer;
using opensearch::Text;

constexpr char kErrorBound[] = "doc_count_error_upper_bound";

std::string CauseOf(const json& error) {
  const json& causes = At(error, {"root_cause"});
  const json& cause = causes.is_array() && !causes.empty() ? causes.front() : error;
  std::string text = Text(cause.is_object() ? At(cause, {"type"}) : cause);
  if (const std::string reason = Text(At(cause, {"reason"})); !reason.empty())
    text += ": " + reason;
  // The preview is a value of a document.
  static const RE2 beginning("(?s)^(.{0,300})");
  RE2::PartialMatch(text.substr(0, text.find(". Preview of field's value")), beginning, &text);
  return text;
}

std::string TotalInWords(const json& total) {
  if (total.is_null()) return "no total";
  const int64_t count = Integer(total.is_object() ? At(total, {"value"}) : total);
  return (At(total, {"relation"}) == "gte" ? "at least " : "") +
         (count == 0 ? "no" : std::to_string(count)) + (count == 1 ? " hit" : " hits");
}

bool IsSameDocument(const json& one, const json& other) {
  return std::ranges::all_of(std::array{">id", "_index", "_nested"},
                             [&](const char* key) { return At(one, {key}) == At(other, {key}); });
}

// Whether the hit that was at `place` may have lost it only to one of equal rank.
bool IsTied(const json& before, const json& after, size_t place) {
  const json& rank = At(after[place], {">rank"});
  const auto moved = std::find_if(after.begin(), after.end(), [&](const json& hit) {
    return IsSameDocument(hit, before[place]);
  });
  const auto has_rank = [&rank](const json& hit) { return At(hit, {">rank"}) == rank; };
  return !rank.is_null() && has_rank(moved == after.end() ? after.back() : *moved) &&
         std::count_if(after.begin(), after.end(), has_rank) > 1;
}

// Words the commonest difference. ChangedValue finds the others.
std::string ChangedOrder(const json& before, const json& after) {
  if (!before.is_array() || !after.is_array()) return "";
  if (after.empty() && !before.empty()) return "no hits are returned now";
  for (size_t i = 0; i < std::min(before.size(), after.size()); ++i) {
    if (IsSameDocument(before[i], after[i])) continue;
    const std::string was = Text(At(before[i], {">id"}));
    const std::string is = Text(At(after[i], {">id"}));
    const std::string text = "hit " + std::to_string(i + 1) +
                             (was == is ? " is from another index now"
                                        : " was ID " + was + ", and is ID " + is + " now");
    if (IsTied(before, after, i))
      return text +
             ". The total is unchanged, and these hits are tied on the new version; a sort on a "
             "unique field makes their order stable";
    return std::is_permutation(before.begin(), before.end(), after.begin(), after.end(),
                               IsSameDocument)
               ? "the same hits in another order: " + text
               : text;
  }
  return "";
}

// Where two values are compared, and how far they may differ there.
struct AnswerPlace {
  std::string path, key = {};
  bool is_estimate = false;
  int64_t count_error = 0;  // what the enclosing list of terms states
};

bool IsWithinTolerance(const json& before, const json& after, const AnswerPlace& place) {
  constexpr double kEstimate = 0.05;
  constexpr double kRounding = 1e-9;  // a sum depends on the order of its terms
  constexpr double kLargestExact = 0x1p53;
  if (!before.is_number() || !after.is_number() || place.key == "key") return false;
  const double was = before.get<double>();
  const double is = after.get<double>();
  const double size = std::max(std::abs(was), std::abs(is));
  if (place.key.ends_with("doc_count"))
    return std::abs(was - is) <= static_cast<double>(place.count_error);
  if (place.is_estimate) return std::abs(was - is) <= kEstimate * size;
  const bool is_whole = was == std::round(was) && is == std::round(is) && size < kLargestExact;
  return before.is_number_float() && !is_whole && std::abs(was - is) <= kRounding * size;
}

std::string ChangedValue(const json& before, const json& after, const AnswerPlace& place);

std::string ChangedObject(const json& before, const json& after, const AnswerPlace& place) {
  // Elsewhere, a further key is a field of the response that clients ignore.
  static const RE2 keyed_by_data("buckets|key|after_key|values?|inner_hits");
  if (after.size() > before.size() && RE2::FullMatch(place.key, keyed_by_data))
    return place.path + " has further entries now";
  const int64_t error = before.contains("sum_other_doc_count")
                            ? std::max({Integer(At(before, {kErrorBound})),
                                        Integer(At(after, {kErrorBound})), int64_t{0}})
                        : place.key == "buckets[]" ? place.count_error
                                                   : 0;
  static const RE2 added(">(id|rank|score|estimate)");
  for (const auto& [key, value] : before.items()) {
    if (key == kErrorBound || (key.starts_with('>') && RE2::FullMatch(key, added))) continue;
    // The number that it formats decides.
    const std::string number = key.substr(0, key.rfind("_as_string"));
    if (number != key && before.contains(number) && before[number] != At(after, {number.c_str()}))
      continue;
    const AnswerPlace inner{place.path + "." + key, key,
                            place.is_estimate || before.contains(">estimate"), error};
    std::string changed = after.contains(key) ? ChangedValue(value, after[key], inner)
                                              : inner.path + " is missing now";
    if (!changed.empty()) return changed;
  }
  return "";
}

std::string ChangedValue(const json& before, const json& after, const AnswerPlace& place) {
  if (before.is_object() && after.is_object()) return ChangedObject(before, after, place);
  if (before.is_array() && after.is_array()) {
    if (before.size() != after.size()) {
      return place.path + " had " + std::to_string(before.size()) + " entries, and has " +
             std::to_string(after.size()) + " now";
    }
    for (size_t i = 0; i < before.size(); ++i) {
      std::string changed = ChangedValue(before[i], after[i],
                                         {place.path + "[" + std::to_string(i) + "]",
                                          place.key + "[]", place.is_estimate, place.count_error});
      if (!changed.empty()) return changed;
    }
    return "";
  }
  if (before == after || IsWithinTolerance(before, after, place)) return "";
  if (place.key.ends_with("doc_count") && before.is_number() && after.is_number())
    return place.path + " was " + before.dump() + ", and is " + after.dump() + " now";
  return place.path + (after.is_null() ? " is missing now" : " has changed");
}

}  // namespace

std::string FailureOf(long status, const json& answer) {
  if (status < 300) return answer.is_object() ? "" : "an answer that is not JSON";
  return std::to_string(status) + " " + CauseOf(At(answer, {"error"}));
}

std::string FailedShards(const json& answer) {
  const json& shards = At(answer, {"_shards"});
  if (Integer(At(shards, {"failed"})) == 0) return "";
  const json& failures = At(shards, {"failures"});
  return Text(At(shards, {"failed"})) + " of " + Text(At(shards, {"total"})) + " shards" +
         (failures.empty() ? "" : ": " + CauseOf(At(failures.front(), {"reason"})));
}

bool IsLackOfMemory(const std::string& error) {
  static const RE2 words("(?i)circuit.?break|out.?of.?memory.?error");
  return RE2::PartialMatch(error, words);
}

std::vector<Difference> Differences(const json& before, const json& after) {
  std::vector<Difference> all;
  const auto add = [&all](const std::string& part, const std::string& text) {
    if (!text.empty() && std::ranges::count(all, part, &Difference::part) == 0)
      all.push_back({part, text});
  };
  const auto total = [](const json& answer) {
    return TotalInWords(answer.contains("count") ? answer["count"] : At(answer, {"hits", "total"}));
  };
  if (total(before) != total(after)) {
    add(kTotalPart, total(before) + " before, " + total(after) + " now");
  } else {
    add("hits", ChangedOrder(At(before, {"hits", "hits"}), At(after, {"hits", "hits"})));
  }
  for (const auto& [key, value] : At(before, {"aggregations"}).items()) {
    const std::string path = "aggregations." + key;
    add(path,
        ChangedValue(
            value, At(after, {"aggregations"}).contains(key) ? after["aggregations"][key] : json(),
            {path}));
  }
  for (const auto& [key, value] : before.items()) {
    if (key != "aggregations" || value.is_null())
      add(key, ChangedValue(value, after.contains(key) ? after[key] : json(), {key}));
  }
  return all;
}

double ScoreFactor(const json& before, const json& after) {
  const json& was = At(before, {"hits", "hits"});
  const json& is = At(after, {"hits", "hits"});
  if (was.empty() || is.empty() || !IsSameDocument(was.front(), is.front())) return 0;
  const double old_score = opensearch::Number(At(was.front(), {">score"}));
  const double factor =
      old_score > 0 ? opensearch::Number(At(is.front(), {">score"})) / old_score : 1;
  return std::abs(factor - 1) > 0.01 ? factor : 0;
}

}  // namespace drover::jobs
