#include "controller/jobs/rehearsal/searches.h"

#include <re2/re2.h>

#include <nlohmann/json.hpp>
#include <sstream>
#include <string_view>

#include "common/base/words.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

// The order of keys can decide what a search means.
using OrderedJson = nlohmann::ordered_json;

// Dev Tools accepts spaces and other text in a URL. What is encoded already stays.
std::string EncodedUrl(const std::string& url) {
  std::string encoded;
  for (const char c : url) {
    const bool is_plain =
        c > ' ' && c < 0x7f && std::string_view("\"#<>\\^`{|}").find(c) == std::string_view::npos;
    encoded += is_plain ? std::string(1, c) : opensearch::Escape(std::string(1, c));
  }
  return encoded;
}

bool IsDateMath(const OrderedJson& value) {
  static const RE2 date_math(R"(now([-+/][-+/\w]+)?)");
  return value.is_string() && RE2::FullMatch(value.get<std::string>(), date_math);
}

// Returns whether it has changed `bounds`.
bool FixBounds(const std::string& now, OrderedJson& bounds) {
  bool has_changed = false;
  bool has_date = false;
  for (const char* key : {"gte", "gt", "lte", "lt", "from", "to"}) {
    if (!bounds.contains(key) || bounds[key].is_null()) continue;
    if (IsDateMath(bounds[key])) {
      bounds[key] = now + "||" + bounds[key].get<std::string>().substr(3);
      has_changed = true;
    } else {
      has_date = true;
    }
  }
  if (!has_changed) return false;
  // A field with a format of its own accepts nothing else.
  const OrderedJson format = bounds.value("format", OrderedJson("strict_date_optional_time"));
  bounds["format"] = has_date && format.is_string() ? format.get<std::string>() + "||epoch_millis"
                                                    : "epoch_millis";
  return true;
}

}  // namespace

StatusOr<Search> SearchAt(const std::string& name, const std::string& path,
                          const std::string& body) {
  static const RE2 form(R"(/(?:([^?]+)/)?(_search|_count|_search/template)/?(?:\?(.*))?)");
  // These change only the form of the answer.
  static const RE2 dropped(
      "(scroll|filter_path|typed_keys|request_cache|rest_total_hits_as_int|format|pretty)(=.*)?|");
  Search search{.name = name, .target = "", .body = body};
  std::string parameters;
  if (!RE2::FullMatch(EncodedUrl(path), form, &search.target, &search.endpoint, &parameters))
    return InvalidArgument(name + " is not a request to _search, _count or _search/template");
  std::vector<std::string> kept;
  std::istringstream all(parameters);
  for (std::string one; std::getline(all, one, '&');) {
    if (!RE2::FullMatch(one, dropped)) kept.push_back(one);
  }
  search.parameters = Joined(kept, "&");
  return search;
}

std::string RequestPath(const Search& search) {
  std::string path = (search.target.empty() ? "/" : "/" + search.target + "/") + search.endpoint +
                     "?filter_path=timed_out,_shards,count,hits.total,hits.hits._index,"
                     "hits.hits._id,hits.hits._score,aggregations,suggest";
  if (search.endpoint != "_count") path += "&typed_keys=true";
  if (search.endpoint == "_search") path += "&request_cache=false";
  return search.parameters.empty() ? path : path + "&" + search.parameters;
}

void FixTime(int64_t epoch_millis, Search* search) {
  // As in a query string, the bounds of a histogram, or a date in an index name.
  static const RE2 remaining(
      R"re("(from|to|min|max|origin)"\s*:\s*"now\b|(\[|\{|>|<|=|TO )now\b|%(5B|7B|3E|3C|3D|20)now\b)re");
  constexpr int kDeepest = 200;
  bool has_changed = false;
  bool is_too_deep = false;
  const auto fix = [&](int depth, OrderedJson::parse_event_t event, OrderedJson& value) {
    is_too_deep = is_too_deep || depth > kDeepest;
    if (event != OrderedJson::parse_event_t::object_end || !value.contains("range")) return true;
    for (OrderedJson& bounds : value["range"])
      has_changed = FixBounds(std::to_string(epoch_millis), bounds) || has_changed;
    return true;
  };
  const OrderedJson body = OrderedJson::parse(search->body, fix, false);
  if (has_changed && !is_too_deep && !body.is_discarded()) search->body = body.dump();
  search->depends_on_time =
      RE2::PartialMatch(search->body + " " + search->target + " " + search->parameters, remaining);
}

std::vector<Search> RecordedSearches(const nlohmann::json& hits) {
  using opensearch::At;
  constexpr size_t kLongestBody = 8192;
  std::vector<Search> searches;
  for (const nlohmann::json& hit : hits) {
    std::vector<std::string> indexes = opensearch::Texts(At(hit, {"_source", "indices"}));
    for (std::string& index : indexes) index = EncodedUrl(index);
    // From 3.5 it is a string.
    const nlohmann::json& stored = At(hit, {"_source", "source"});
    const nlohmann::json source =
        stored.is_string() ? opensearch::ParseJson(stored.get<std::string>()) : stored;
    std::string body = source.is_object() ? opensearch::Dump(source) : "";
    if (body.size() > kLongestBody) body.clear();
    searches.push_back({.name = "Query Insights " + opensearch::Text(At(hit, {"_id"})),
                        .target = Joined(indexes, ","),
                        .body = body});
  }
  return searches;
}

}  // namespace drover::jobs
