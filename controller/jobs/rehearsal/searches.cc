#include "controller/jobs/rehearsal/searches.h"

#include <re2/re2.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>

#include "common/base/json_depth.h"
#include "common/base/words.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::jobs {
namespace {

// The order of keys can decide what a search means.
using OrderedJson = nlohmann::ordered_json;

constexpr int kDeepestSearch = 200;  // the comparison walks a body recursively

// Dev Tools accepts spaces and other text in a URL. What is encoded already stays.
std::string EncodedUrl(const std::string& url) {
  std::string encoded;
  bool is_in_date_math = false;  // as in <logs-{now/d}>
  for (const char c : url) {
    is_in_date_math = c == '<' || (is_in_date_math && c != '>');
    const bool is_plain = c > ' ' && c < 0x7f && !(is_in_date_math && c == '/') &&
                          std::string_view("\"#<>\\^`{|}").find(c) == std::string_view::npos;
    encoded += is_plain ? std::string(1, c) : opensearch::Escape(std::string(1, c));
  }
  return encoded;
}

bool IsDateMath(const OrderedJson& value) {
  static const RE2 date_math(R"(now([-+/][-+/\w]+)?)");
  return value.is_string() && RE2::FullMatch(value.get<std::string>(), date_math);
}

// Returns whether it has changed `bounds`. Unlike a number, `now` has one meaning in every format
// and time zone.
bool FixBounds(const std::string& now, bool takes_format, OrderedJson& bounds) {
  bool has_changed = false;
  bool has_date = false;
  for (const char* key : {"gte", "gt", "lte", "lt", "from", "to", "min", "max", "origin"}) {
    if (!bounds.contains(key) || bounds[key].is_null()) continue;
    if (IsDateMath(bounds[key])) {
      bounds[key] = now + "||" + bounds[key].get<std::string>().substr(3);
      has_changed = true;
    } else {
      has_date = true;
    }
  }
  if (!has_changed || !takes_format) return has_changed;
  // Without a format, another date needs that of its field.
  if (!has_date) {
    bounds["format"] = "strict_date_time";
  } else if (const OrderedJson format = bounds.value("format", OrderedJson()); format.is_string()) {
    bounds["format"] = format.get<std::string>() + "||strict_date_time";
  }
  return true;
}

bool FixAllBounds(const std::string& now, OrderedJson& value) {
  static const RE2 bounds("extended_bounds|hard_bounds|distance_feature");
  static const RE2 holders("ranges?|gauss|exp|linear");
  static const RE2 data("params|meta|documents?|doc");
  bool has_changed = false;
  for (const auto& [key, part] : value.items()) {
    if (!part.is_structured() || RE2::FullMatch(key, data)) continue;
    if (RE2::FullMatch(key, bounds)) has_changed |= FixBounds(now, false, part);
    if (RE2::FullMatch(key, holders)) {
      for (OrderedJson& one : part) has_changed |= FixBounds(now, key == "range", one);
    }
    has_changed |= FixAllBounds(now, part);
  }
  return has_changed;
}

}  // namespace

StatusOr<Search> SearchAt(const std::string& name, const std::string& path,
                          const std::string& body) {
  static const RE2 form(R"(/(?:([^?]+)/)?(_search|_count|_search/template)/?(?:\?(.*))?)");
  Search search{.name = name, .target = "", .body = body};
  if (!RE2::FullMatch(EncodedUrl(path), form, &search.target, &search.endpoint, &search.parameters))
    return InvalidArgument(name + " is not a request to _search, _count or _search/template");
  if (JsonNestsDeeperThan(body, kDeepestSearch))
    return InvalidArgument(name + " is nested too deeply");
  // These cannot change the content of the answer.
  search.parameters = ParametersOf(search, "request_cache|format|pretty|", false);
  return search;
}

std::string ParametersOf(const Search& search, const char* names, bool matching) {
  std::vector<std::string> kept;
  for (const std::string& one : Split(search.parameters, '&')) {
    if (RE2::FullMatch(one.substr(0, one.find('=')), names) == matching) kept.push_back(one);
  }
  return Joined(kept, "&");
}

std::string RequestPath(const Search& search) {
  // A cached answer would hide that the results vary.
  return (search.target.empty() ? "/" : "/" + search.target + "/") + search.endpoint + "?" +
         (search.endpoint == "_search" ? "request_cache=false&" : "") + search.parameters;
}

nlohmann::json DefinitionOf(const Search& search, nlohmann::json body) {
  std::string sorts = ParametersOf(search, "sort");
  if (sorts.empty() || !(body.is_object() || body.is_null())) return body;
  RE2::GlobalReplace(&sorts, "%2[Cc]", ",");
  nlohmann::json& all = body["sort"];
  if (!all.is_null() && !all.is_array()) all = nlohmann::json::array({all});
  for (const std::string& one : opensearch::Texts(sorts)) all.push_back(one);
  return body;
}

std::string WithFixedTime(const std::string& body, Time now) {
  OrderedJson fixed = OrderedJson::parse(body, nullptr, false);
  return fixed.is_object() && FixAllBounds(FormatTime(now), fixed) ? fixed.dump() : body;
}

bool DependsOnTime(const std::string& text) {
  // As in a query string, the parameters of a template, or the name of an index.
  static const RE2 now(R"re("now\\?["/+-]|([\[{<>=:+] ?|TO |%[[:xdigit:]]{2})now\b)re");
  return RE2::PartialMatch(text, now);
}

std::vector<Search> RecordedSearches(const nlohmann::json& hits) {
  using opensearch::At;
  constexpr size_t kLongestBody = 8192;
  std::vector<Search> searches;
  for (const nlohmann::json& hit : hits) {
    std::vector<std::string> indexes = opensearch::Texts(At(hit, {"_source", "indices"}));
    if (!std::ranges::all_of(indexes, rollout::IsUserIndex)) continue;
    for (std::string& index : indexes) index = EncodedUrl(index);
    // From 3.5 it is a string.
    const nlohmann::json& stored = At(hit, {"_source", "source"});
    const nlohmann::json source =
        stored.is_string() ? opensearch::ParseJson(stored.get<std::string>()) : stored;
    std::string body = source.is_object() ? opensearch::Dump(source) : "";
    if (body.size() > kLongestBody || JsonNestsDeeperThan(body, kDeepestSearch)) body.clear();
    searches.push_back({.name = "Query Insights " + opensearch::Text(At(hit, {"_id"})),
                        .target = Joined(indexes, ","),
                        .body = body});
  }
  return searches;
}

}  // namespace drover::jobs
