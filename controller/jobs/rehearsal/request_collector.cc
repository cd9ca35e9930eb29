#include "controller/jobs/rehearsal/request_collector.h"

#include <algorithm>

#include "controller/jobs/rehearsal/generated_searches.h"
#include "controller/jobs/rehearsal/search_results.h"
#include "controller/opensearch/documents/documents.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Escape;
using opensearch::Text;

constexpr Millis kCollectTimeout{60'000};

// Null if the request fails.
StatusOr<json> ReadFromNode(opensearch::Transport& node, const std::string& path,
                            const json& body = {}) {
  const auto answer =
      node.Send({"GET", path, body.is_null() ? "" : opensearch::Dump(body), kCollectTimeout});
  if (IsOfRequest(answer.status())) return json();
  if (!answer.ok()) return answer.status();
  json parsed = opensearch::ParseJson(answer->body);
  return answer->status < 300 && FailedShards(parsed).empty() ? std::move(parsed) : json();
}

class IndexCollector {
 public:
  IndexCollector(opensearch::Transport& node, const std::string& index, const json& described,
                 KindRequests& kind)
      : node_(node),
        index_(index),
        described_(described),
        settings_(At(described, {"settings"})),
        kind_(kind) {}

  Status Collect() {
    if (opensearch::IsRollup(settings_)) return OkStatus();
    if (kind_.types.empty()) {
      DROVER_ASSIGN_OR_RETURN(const bool has_documents,
                              FindDocument("match_all", {{"match_all", json::object()}}));
      if (!has_documents) return OkStatus();
      kind_.types.insert("");
      Add({.name = "match_all",
           .target = "",
           .body = R"({"sort":["_doc"],"track_total_hits":true})"});
    }
    for (const auto& [type, fields] : FieldsByType(At(described_, {"mappings"}))) {
      if (kind_.types.contains(type)) continue;
      DROVER_ASSIGN_OR_RETURN(const bool is_found, CollectForType(fields));
      if (is_found) kind_.types.insert(type);
    }
    return OkStatus();
  }

 private:
  // False if no document has such a field.
  StatusOr<bool> CollectForType(std::span<const MappedField> fields) {
    constexpr size_t kMostClauses = 200;
    if (AddSearches(fields)) return true;
    while (!fields.empty()) {
      const auto some = fields.first(std::min(fields.size(), kMostClauses));
      const std::string name = "fields like " + some[0].name;
      DROVER_ASSIGN_OR_RETURN(const bool is_found, FindDocument(name, ExistsQuery(some)));
      if (is_found && !AddSearches(some)) Add({name, ""}, "_source has no value to search for");
      if (is_found) return true;
      fields = fields.subspan(some.size());
    }
    return false;
  }

  // For two of the fields. False if the documents that were found have none of them.
  bool AddSearches(std::span<const MappedField> fields) {
    int taken = 0;
    for (const MappedField& field : fields) {
      const auto hit = std::ranges::find_if(
          hits_, [&](const json& one) { return !ValueIn(one, field).is_null(); });
      if (hit == hits_.end()) continue;
      for (Search& search : SearchesFor(field, ValueIn(*hit, field))) Add(std::move(search));
      if (++taken == 2) break;
    }
    return taken > 0;
  }

  StatusOr<bool> FindDocument(const std::string& name, const json& query) {
    DROVER_ASSIGN_OR_RETURN(
        const json found, ReadFromNode(node_,
                                       "/" + Escape(index_) + "/_search?size=1&terminate_after=1&" +
                                           opensearch::WithoutPipeline(settings_),
                                       {{"query", query}}));
    if (found.is_null()) Add({name, ""}, "no document could be read");
    const json& hits = At(found, {"hits", "hits"});
    if (hits.empty()) return false;
    if (std::ranges::none_of(
            hits_, [&](const json& hit) { return At(hit, {"_id"}) == At(hits.front(), {"_id"}); }))
      AddWrite(hits_.emplace_back(hits.front()));
    return true;
  }

  void AddWrite(const json& hit) {
    constexpr size_t kLargestDocument = size_t{2} << 20;  // half of a message to the agent
    const std::string stream = Text(At(described_, {"data_stream"}));
    const std::string routing = Text(At(hit, {"_routing"}));
    const std::string document = opensearch::Dump(At(hit, {"_source"}));
    const bool is_blocked = opensearch::Truth(At(settings_, {"index.blocks.write"})) ||
                            opensearch::Truth(At(settings_, {"index.blocks.read_only"}));
    const std::string problem = is_blocked                 ? "the index has a write block"
                                : !hit.contains("_source") ? "the index stores no _source"
                                : document.size() > kLargestDocument
                                    ? "the document is larger than 2 MiB"
                                    : "";
    kind_.writes.push_back({{"POST",
                             "/" + Escape(stream.empty() ? index_ : stream) + "/_doc?timeout=10s" +
                                 (routing.empty() ? "" : "&routing=" + Escape(routing)),
                             problem.empty() ? document : "", kCollectTimeout},
                            index_,
                            problem});
  }

  void Add(Search search, const std::string& problem = "") {
    search.target = Escape(index_);
    search.parameters = opensearch::WithoutPipeline(settings_);
    kind_.searches.push_back({std::move(search), index_, problem});
  }

  opensearch::Transport& node_;
  const std::string& index_;
  const json& described_;
  const json& settings_;
  KindRequests& kind_;
  std::vector<json> hits_;
};

}  // namespace

bool IsOfRequest(const Status& status) {
  return status.code() == StatusCode::kDeadlineExceeded ||
         status.code() == StatusCode::kResourceExhausted;
}

StatusOr<KindRequests> CollectFromIndex(opensearch::Transport& node, const std::string& index,
                                        KindRequests kind) {
  DROVER_ASSIGN_OR_RETURN(const json described,
                          ReadFromNode(node, "/" + Escape(index) + "?flat_settings=true"));
  if (described.is_null())
    kind.searches.push_back({{"fields", ""}, index, "the mappings could not be read"});
  DROVER_RETURN_IF_ERROR(
      IndexCollector(node, index, At(described, {index.c_str()}), kind).Collect());
  return kind;
}

StatusOr<std::vector<CollectedSearch>> CollectRecorded(opensearch::Transport& node,
                                                       const std::string& indexes, Time until) {
  constexpr size_t kPage = 25;
  constexpr size_t kMostRead = 2000;
  constexpr size_t kMostRecorded = 200;
  // Later records are those of Drover's own searches.
  const json query = {{"query", {{"range", {{"timestamp", {{"lt", ToUnixMillis(until)}}}}}}}};
  const std::string path =
      "/" + indexes +
      "/_search?expand_wildcards=open,hidden&_source=indices,source&sort=timestamp:desc&size=";
  std::vector<CollectedSearch> all;
  DROVER_ASSIGN_OR_RETURN(const json counted, ReadFromNode(node, path + "0", query));
  if (counted.is_null())
    all.push_back({{"Query Insights", ""}, indexes, "its records could not be read"});
  const size_t total =
      std::min<size_t>(opensearch::Unsigned(At(counted, {"hits", "total", "value"})), kMostRead);
  std::set<std::string> seen;
  for (size_t from = 0, size = kPage; from < total && all.size() < kMostRecorded;) {
    DROVER_ASSIGN_OR_RETURN(
        const json page,
        ReadFromNode(node, path + std::to_string(size) + "&from=" + std::to_string(from), query));
    // Long records can make a page too large.
    if (page.is_null() && std::exchange(size, 1) > 1) continue;
    if (page.is_null())
      all.push_back({{"Query Insights", ""}, indexes, "a record could not be read"});
    for (const Search& search : RecordedSearches(At(page, {"hits", "hits"}))) {
      if (search.body.empty() || seen.insert(search.target + " " + search.body).second)
        all.push_back({search, search.target,
                       search.body.empty() ? "its record is cut off or too long" : ""});
    }
    from += size;
    if (from % kPage == 0) size = kPage;
  }
  return all;
}

}  // namespace drover::jobs
