#include "controller/jobs/kept_writes/documents.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Text;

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

// The reason of an error can quote a document, so only its type is reported.
StatusOr<json> AskForDocuments(opensearch::RestClient& client, const std::string& path,
                               const json& body, std::vector<std::string>* sources) {
  DROVER_ASSIGN_OR_RETURN(const opensearch::RestAnswer answer,
                          client.Call({.method = "POST",
                                       .path = path,
                                       .body = opensearch::Dump(body),
                                       .timeout = kReadDocumentsTimeout}));
  json parsed = opensearch::ParseJson(CutOutSources(answer.body, sources));
  if (answer.status == 200 && parsed.is_object()) return parsed;
  return FailedPrecondition("a read has failed with " + std::to_string(answer.status) + " " +
                            Text(At(parsed, {"error", "type"})));
}

StoredDocument DocumentOf(const json& hit, std::vector<std::string>& sources) {
  StoredDocument document{Text(At(hit, {"_index"})),
                          Text(At(hit, {"_id"})),
                          std::nullopt,
                          opensearch::Unsigned(At(hit, {"_seq_no"})),
                          opensearch::Unsigned(At(hit, {"_primary_term"})),
                          ""};
  if (hit.contains("_routing")) document.routing = Text(At(hit, {"_routing"}));
  if (const json& position = At(hit, {"_source"});
      position.is_number_unsigned() && position < sources.size())
    document.source = std::move(sources[position.get<size_t>()]);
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

StatusOr<std::vector<StoredDocument>> SearchDocuments(opensearch::RestClient& client,
                                                      const std::string& path, json body) {
  body.update(
      {{"seq_no_primary_term", true}, {"track_total_hits", true}, {"sort", json::array({"_doc"})}});
  std::vector<std::string> sources;
  DROVER_ASSIGN_OR_RETURN(const json answer, AskForDocuments(client, path, body, &sources));
  const json& hits = At(answer, {"hits", "hits"});
  if (At(answer, {"timed_out"}) != false || At(answer, {"_shards", "failed"}) != 0 ||
      At(answer, {"_shards", "successful"}) != At(answer, {"_shards", "total"}) ||
      At(answer, {"hits", "total", "value"}) != hits.size())
    return FailedPrecondition("a search has returned only a part of its hits");
  std::vector<StoredDocument> documents;
  for (const json& hit : hits) documents.push_back(DocumentOf(hit, sources));
  return documents;
}

StatusOr<std::vector<std::optional<StoredDocument>>> GetDocuments(
    opensearch::RestClient& client, const std::string& index,
    const std::vector<StoredDocument>& wanted, bool with_source) {
  std::vector<std::optional<StoredDocument>> documents;
  if (wanted.empty()) return documents;
  json docs = json::array();
  for (const StoredDocument& one : wanted) {
    docs.push_back({{"_id", one.id}});
    if (one.routing) docs.back()["routing"] = *one.routing;
  }
  std::vector<std::string> sources;
  DROVER_ASSIGN_OR_RETURN(const json answer,
                          AskForDocuments(client,
                                          "/" + opensearch::Escape(index) + "/_mget" +
                                              (with_source ? "" : "?_source=false"),
                                          {{"docs", docs}}, &sources));
  for (const json& one : At(answer, {"docs"})) {
    if (!At(one, {"found"}).is_boolean())
      return FailedPrecondition("a read has failed with " + Text(At(one, {"error", "type"})));
    documents.push_back(one["found"] == true ? std::optional(DocumentOf(one, sources))
                                             : std::nullopt);
  }
  if (documents.size() == wanted.size()) return documents;
  return FailedPrecondition("a read has returned only a part of its documents");
}

}  // namespace drover::jobs
