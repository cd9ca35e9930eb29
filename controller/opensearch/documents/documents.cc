#include "controller/opensearch/documents/documents.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

constexpr Millis kReadDocumentsTimeout{60'000};

// The position after the string or the object that begins at `at`.
size_t EndOfValue(const std::string& text, size_t at) {
  int depth = 0;
  do {
    if (text[at] == '"') {
      for (++at; at < text.size() && text[at] != '"';) at += text[at] == '\\' ? 2 : 1;
    } else if (text[at] == '{' || text[at] == '}') {
      depth += text[at] == '{' ? 1 : -1;
    }
  } while (++at < text.size() && depth > 0);
  return std::min(at, text.size());
}

void PutSourcesBack(std::vector<std::string>& sources, json& hits) {
  for (json& hit : hits) {
    if (const json& position = At(hit, {"_source"});
        position.is_number_unsigned() && position < sources.size())
      hit["_source"] = std::move(sources[position.get<size_t>()]);
  }
}

StoredDocument DocumentOf(json& hit) {
  StoredDocument document{Text(At(hit, {"_index"})),
                          Text(At(hit, {"_id"})),
                          std::nullopt,
                          Unsigned(At(hit, {"_seq_no"})),
                          Unsigned(At(hit, {"_primary_term"})),
                          Unsigned(At(hit, {"_version"})),
                          ""};
  if (hit.contains("_routing")) document.routing = Text(At(hit, {"_routing"}));
  if (At(hit, {"_source"}).is_string())
    document.source = std::move(hit["_source"].get_ref<std::string&>());
  return document;
}

}  // namespace

std::string CutOutSources(const std::string& answer, std::vector<std::string>* sources) {
  constexpr std::string_view kKey = R"("_source":)";
  std::string rest;
  size_t copied = 0;
  for (size_t at = answer.find('"'); at != std::string::npos; at = answer.find('"', at)) {
    const size_t begin = answer.find_first_not_of(" \t\r\n", at + kKey.size());
    if (answer.compare(at, kKey.size(), kKey) != 0 || begin == std::string::npos ||
        answer[begin] != '{') {
      at = EndOfValue(answer, at);
      continue;
    }
    rest.append(answer, copied, begin - copied).append(std::to_string(sources->size()));
    at = copied = EndOfValue(answer, begin);
    // In JSON, a line break is always white space. A bulk request ends the document there.
    std::ranges::replace(sources->emplace_back(answer, begin, at - begin), '\n', ' ');
  }
  return rest.append(answer, copied);
}

StatusOr<json> AskForDocuments(RestClient& client, const std::string& method,
                               const std::string& path, const std::string& body) {
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call({.method = method,
                                                                .path = path,
                                                                .body = body,
                                                                .timeout = kReadDocumentsTimeout,
                                                                .repeatable = false}));
  std::vector<std::string> sources;
  json parsed = ParseJson(CutOutSources(answer.body, &sources));
  if (answer.status != 200 || !parsed.is_object()) {
    const std::string failure = "a read has failed with " + std::to_string(answer.status) + " " +
                                Text(At(parsed, {"error", "type"}));
    return answer.status == 429 || answer.status > 500 ? Unavailable(failure)
                                                       : FailedPrecondition(failure);
  }
  if (parsed.contains("docs")) PutSourcesBack(sources, parsed["docs"]);
  if (At(parsed, {"hits", "hits"}).is_array()) PutSourcesBack(sources, parsed["hits"]["hits"]);
  return parsed;
}

Documents DocumentsOf(json hits) {
  Documents documents;
  for (json& hit : hits) documents.push_back(DocumentOf(hit));
  return documents;
}

StatusOr<std::vector<std::optional<StoredDocument>>> GetDocuments(
    RestClient& client, const std::string& index, std::span<const StoredDocument> wanted,
    bool with_source) {
  std::vector<std::optional<StoredDocument>> documents;
  if (wanted.empty()) return documents;
  json docs = json::array();
  for (const StoredDocument& one : wanted) {
    docs.push_back({{"_id", one.id}});
    if (one.routing) docs.back()["routing"] = *one.routing;
  }
  const std::string path = "/" + Escape(index) + "/_mget" + (with_source ? "" : "?_source=false");
  DROVER_ASSIGN_OR_RETURN(json answer,
                          AskForDocuments(client, "POST", path, Dump({{"docs", docs}})));
  for (json& one : answer["docs"]) {
    if (!At(one, {"found"}).is_boolean())
      return FailedPrecondition("a read has failed with " + Text(At(one, {"error", "type"})));
    documents.push_back(one["found"] == true ? std::optional(DocumentOf(one)) : std::nullopt);
  }
  if (documents.size() == wanted.size()) return documents;
  return FailedPrecondition("a read has returned only a part of its documents");
}

std::string WithoutPipeline(const json& settings) {
  return settings.contains("index.search.default_pipeline") ? "search_pipeline=_none" : "";
}

bool IsRollup(const nlohmann::json& settings) {
  return Truth(At(settings, {"index.plugins.rollup_index"})) ||
         Truth(At(settings, {"index.opendistro.rollup_index"}));
}

uint64_t LargestPage(const json& settings, uint64_t most) {
  const uint64_t limit = Unsigned(At(settings, {"index.max_result_window"}));
  return limit == 0 ? most : std::min(limit, most);
}

}  // namespace drover::opensearch
