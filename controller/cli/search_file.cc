#include "controller/cli/search_file.h"

#include <re2/re2.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>

#include "common/base/json_depth.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/cli/saved_requests.h"
#include "controller/cli/text_file.h"

namespace drover::cli {
namespace {

constexpr size_t kMostGivenSearches = 1000;
constexpr size_t kLongestMultiSearchUrl = 4096;  // each of its searches gets a copy
constexpr int kDeepestBody = 100;
constexpr char kHttpVariable[] =
    R"(\{\{ *[$\w[:^ascii:]][\w[:^ascii:] .-]{0,80}(?:\([\w, ]{0,40}\))?\}\})";

struct SearchUrl {
  std::string target;      // "INDEX/" or empty
  std::string endpoint;    // empty if the request is not a search
  std::string parameters;  // with the "?"
};

std::string UnknownVariable(const std::string& variable) {
  return "the variable " + variable + " is not known here; write its value instead";
}

std::string DecodedParameter(const std::string& url, const RE2& parameter) {
  static const RE2 part("%([[:xdigit:]]{2})|(%|[^%]+)");
  std::string value, decoded, hex, plain;
  RE2::PartialMatch(url, parameter, &value);
  std::ranges::replace(value, '+', ' ');
  for (re2::StringPiece rest(value); RE2::Consume(&rest, part, &hex, &plain);) {
    const int byte = hex.empty() ? 0 : std::stoi(hex, nullptr, 16);
    // Other bytes stay encoded, since they may not be UTF-8.
    if (byte >= ' ' && byte <= '~') plain = static_cast<char>(byte);
    decoded += plain.empty() ? "%" + hex : plain;
  }
  return decoded;
}

// `url` begins after the host. Errors quote only variables, and only if it has no credentials.
StatusOr<SearchUrl> SplitSearchUrl(const std::string& url, bool has_host) {
  static const RE2 secret(
      R"(^[^?]*@|@[^&]*/_|(?i)[?&](x-amz-[\w-]+|[\w-]*(password|token|secret|api.?key))=)");
  static const RE2 variable(std::string("(") + kHttpVariable + R"(|\$\{\w+\}|^\$\w+))");
  static const RE2 search(R"(([^?\s"']*/)?(_m?search(?:/template)?|_count)/?(\?.*)?)");
  static const RE2 index(R"(((<[^<>]*>|[^/])+/(_doc/)?)?)"), typed_index("[^/.:]+/[^/]+/");
  if (RE2::PartialMatch(url, secret))
    return InvalidArgument("the URL seems to hold credentials; remove them, or write @ as %40");
  if (std::string name; RE2::PartialMatch(url, variable, &name))
    return InvalidArgument(UnknownVariable(name));
  if (has_host && url.find('#') != std::string::npos)
    return InvalidArgument("the URL has a #; write it as %23, or remove what follows");
  if (static const RE2 body(R"(^[^{]*\w\{\s*")"); RE2::PartialMatch(url, body))
    return InvalidArgument("the body is joined to the URL; move it to the next line");
  SearchUrl parts;
  if (RE2::FullMatch(url, search, &parts.target, &parts.endpoint, &parts.parameters) &&
      (RE2::FullMatch(parts.target, index) ||
       (!has_host && RE2::FullMatch(parts.target, typed_index))))
    return parts;
  return InvalidArgument(
      "the URL is unclear; write it like /products/_search?size=5, without a host or a prefix");
}

StatusOr<SearchUrl> ParseSearchUrl(std::string method, std::string url) {
  // Without a scheme, "a:b" may also be an index of a remote cluster.
  static const RE2 host(R"(^(?:(?i:https?)://[^/]*|(?:[^/?]*@)?(?:localhost(?::\d+)?|)"
                        R"([^/?]*(?:\.\w+:\d+|:[1-5]?9[2-9]\d\d|:443|:80)))(?:/|$))");
  static const RE2 proxy(R"(^[^?]*\bapi/console/proxy\?)");
  static const RE2 proxy_path("[?&]path=([^&]*)"), proxy_method("[?&]method=([^&]*)");
  static const RE2 other_method("(?i)PUT|DELETE|HEAD|PATCH|OPTIONS");
  // Plugins have searches of their own.
  static const RE2 other_api(R"(^([^?]*/)?_(plugins|opendistro)/)");
  static const RE2 maybe_search(R"((\b|%2[Ff])_(m?search|count)(/template)?/*([^\w/]|$)|)"
                                R"(^([^_/?][^/?]*/+)*[^/?]*(\{\{|\$)[^/?]*/?(\?|$))");
  bool has_host = RE2::Replace(&url, host, "");
  if (RE2::PartialMatch(url, proxy)) {
    method = DecodedParameter(url, proxy_method);
    url = DecodedParameter(url, proxy_path);
    has_host = false;
  }
  url.erase(0, url.find_first_not_of('/'));
  if (RE2::FullMatch(method, other_method) || RE2::PartialMatch(url, other_api) ||
      !RE2::PartialMatch(url, maybe_search))
    return SearchUrl{};
  return SplitSearchUrl(url, has_host);
}

// Without the parts in which OpenSearch itself replaces {{name}}.
std::string WithoutMustache(nlohmann::json body) {
  for (const char* key : {"source", "inline", "search_pipeline"}) body.erase(key);
  for (nlohmann::json& suggester : body["suggest"]) {
    if (suggester.contains("phrase") && suggester["phrase"].is_object())
      suggester["phrase"].erase("collate");
  }
  return body.dump();
}

Status CheckSavedBody(const SavedBody& body, const std::string& file) {
  static const RE2 variable(std::string("(") + kHttpVariable + R"(|\$\{\w+\}))");
  const auto refuse = [&](size_t offset, const std::string& text) {
    const auto breaks = std::ranges::count(std::string_view(body.text).substr(0, offset), '\n');
    return ErrorAtLine(file, body.line + static_cast<size_t>(breaks), text);
  };
  if (JsonNestsDeeperThan(body.text, kDeepestBody))
    return refuse(0,
                  "the JSON is nested more than " + std::to_string(kDeepestBody) + " levels deep");
  std::string name;
  try {
    const nlohmann::json json = nlohmann::json::parse(body.text);
    if (!RE2::PartialMatch(body.text, variable) ||
        !RE2::PartialMatch(WithoutMustache(json), variable, &name))
      return OkStatus();
    return refuse(body.text.find(name),
                  UnknownVariable(name) + R"(, or \u007b for the first brace if it is text)");
  } catch (const nlohmann::json::parse_error& error) {
    if (RE2::PartialMatch(body.text, variable, &name) && body.text.find(name) + 2 == error.byte)
      return refuse(error.byte, UnknownVariable(name));
    return refuse(error.byte - 1, "the JSON that begins in line " + std::to_string(body.line) +
                                      " is not valid; check its commas, quotes and braces");
  } catch (const nlohmann::json::out_of_range&) {
    return refuse(0, "the JSON has a number that is too large");
  }
}

Status AddGivenSearch(size_t line, const SearchUrl& url, const std::string& body,
                      SearchFile* file) {
  if (file->searches.size() == kMostGivenSearches) {
    return ErrorAtLine(
        file->name, line,
        "the limit is " + std::to_string(kMostGivenSearches) + " searches; split the file here");
  }
  control::v1::GivenSearch& search = file->searches.emplace_back();
  search.set_name(file->name.substr(file->name.rfind('/') + 1) + ":" + std::to_string(line));
  search.set_path("/" + url.target + url.endpoint + url.parameters);
  search.set_body(body);
  return OkStatus();
}

// For a URL; "a,b" for a list.
std::string HeaderValue(const nlohmann::json& value) {
  std::string text;
  for (const nlohmann::json& one : value) {
    if (!text.empty()) text += ',';
    for (const char c : one.is_string() ? one.get<std::string>() : one.dump())
      text += c == ',' || c == '*' || c == ':' ? std::string(1, c) : UrlWord(std::string(1, c));
  }
  return text;
}

bool IsMultiSearchHeader(const nlohmann::json& object) {
  static const RE2 known(
      "index|indices|routing|preference|search_type|request_cache|expand_wildcards|phase_took|"
      "ignore_unavailable|ignore_throttled|allow_no_indices|allow_partial_search_results|"
      "ccs_minimize_roundtrips|cancel_after_time_interval");
  for (const auto& [key, value] : object.items()) {
    if (!RE2::FullMatch(key, known) || value.is_object()) return false;
  }
  return true;
}

// The header overrides the URL of _msearch.
SearchUrl SingleSearchUrl(const SearchUrl& multi, const nlohmann::json& header) {
  SearchUrl url{multi.target, "_" + multi.endpoint.substr(2), ""};
  for (const std::string& one :
       Split(multi.parameters.substr(multi.parameters.empty() ? 0 : 1), '&')) {
    const std::string key = one.substr(0, one.find('='));
    if (key != "max_concurrent_searches" && !header.contains(key)) url.parameters += "&" + one;
  }
  for (const auto& [key, value] : header.items()) {
    const std::string text = HeaderValue(value);
    if (key == "index" || key == "indices") {
      url.target = text.empty() ? "" : text + "/";
    } else if (!value.is_null()) {
      url.parameters += "&" + key + "=" + text;
    }
  }
  if (!url.parameters.empty()) url.parameters[0] = '?';
  return url;
}

Status AddMultiSearch(const SavedRequest& request, const SearchUrl& url, SearchFile* file) {
  const std::vector<SavedBody>& objects = request.bodies;
  if (objects.empty())
    return ErrorAtLine(file->name, request.line, "_msearch has no body; add it below this line");
  if (request.url.size() > kLongestMultiSearchUrl)
    return ErrorAtLine(file->name, request.line, "the URL is longer than 4 KiB; shorten it");
  for (size_t at = 0; at < objects.size(); at += 2) {
    const nlohmann::json header = nlohmann::json::parse(objects[at].text);
    if (at + 1 == objects.size() || !IsMultiSearchHeader(header))
      return ErrorAtLine(file->name, objects[at].line, kBodyNeedsRequest);
    const std::string& body = objects[at + 1].text;
    if (const auto json = nlohmann::json::parse(body); !json.empty() && IsMultiSearchHeader(json))
      return ErrorAtLine(file->name, objects[at].line, "this header has no body; add one");
    DROVER_RETURN_IF_ERROR(
        AddGivenSearch(objects[at].line, SingleSearchUrl(url, header), body, file));
  }
  return OkStatus();
}

Status AddRequest(const SavedRequest& request, SearchFile* file) {
  const StatusOr<SearchUrl> url = ParseSearchUrl(request.method, request.url);
  if (!url.ok()) return ErrorAtLine(file->name, request.line, Message(url.status()));
  if (url->endpoint.empty()) {
    file->skipped_lines.push_back(std::to_string(request.line));
    return OkStatus();
  }
  DROVER_RETURN_IF_ERROR(request.problem);
  const std::vector<SavedBody>& bodies = request.bodies;
  for (const SavedBody& body : bodies) DROVER_RETURN_IF_ERROR(CheckSavedBody(body, file->name));
  if (url->endpoint.starts_with("_m")) return AddMultiSearch(request, *url, file);
  if (bodies.size() > 1)
    return ErrorAtLine(file->name, bodies[1].line,
                       "a second body follows; put a request line before it");
  return AddGivenSearch(request.line, *url, bodies.empty() ? "" : bodies[0].text, file);
}

}  // namespace

StatusOr<SearchFile> ParseSearchFile(const std::string& bytes, const std::string& name) {
  DROVER_ASSIGN_OR_RETURN(const std::string text, ToUtf8(bytes, name));
  DROVER_ASSIGN_OR_RETURN(const auto requests, SplitSavedRequests(text, name));
  SearchFile file{name};
  for (const SavedRequest& request : requests) DROVER_RETURN_IF_ERROR(AddRequest(request, &file));
  if (!file.searches.empty()) return file;
  return InvalidArgument(name + " has no search; expected requests such as GET /products/_search");
}

StatusOr<SearchFile> ReadSearchFile(const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const std::string bytes,
                          ReadInputFile(path, "keep only the searches that matter most"));
  return ParseSearchFile(bytes, path);
}

}  // namespace drover::cli
