#include "tests/unit/api/fake_opensearch.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::WireAnswer;

constexpr char kClosedIndex[] = "index.verified_before_close";

WireAnswer Answered(const json& body = json::object()) { return {200, body.dump()}; }

WireAnswer Refused(int status, const std::string& reason) {
  return {status, json({{"error", {{"type", "exception"}, {"reason", reason}}}}).dump()};
}

bool MatchesQuery(const json& query, uint64_t sequence) {
  if (query.contains("match_all")) return true;
  if (const json& range = At(query, {"range", "_seq_no"}); !range.is_null())
    return sequence >= range["gte"] && sequence < range["lt"];
  if (const json& numbers = At(query, {"terms", "_seq_no"}); !numbers.is_null())
    return std::find(numbers.begin(), numbers.end(), sequence) != numbers.end();
  const json& any = query.at("bool").at("should");
  return std::any_of(any.begin(), any.end(),
                     [&](const json& one) { return MatchesQuery(one, sequence); });
}

json HitOf(const std::string& index, const std::string& id, const FakeDocument& document,
           bool with_source) {
  json hit = {{"_index", index},
              {"_id", id},
              {"_seq_no", document.sequence},
              {"_primary_term", document.term},
              {"found", true},
              {"_version", document.version}};
  if (with_source) hit["_source"] = document.source;
  return hit;
}

// The older version knows no such type or parameter.
bool IsTooNew(const json& mappings) { return mappings.dump().find("newer") != std::string::npos; }

WireAnswer PutFakeSettings(FakeIndex* index, const json& settings) {
  const bool is_locked =
      index->Has("index.blocks.read_only") || index->Has("index.blocks.metadata");
  if (is_locked && !settings.contains("index.blocks.read_only") &&
      !settings.contains("index.blocks.metadata"))
    return Refused(403, "blocked");
  const json before = index->settings;
  for (const auto& [name, value] : settings.items()) {
    if (value.is_null()) {
      index->settings.erase(name);
    } else {
      index->settings[name] = value.is_string() ? value.get<std::string>() : value.dump();
    }
  }
  if (index->settings != before) ++index->revision;
  return Answered();
}

}  // namespace

void FakeIndex::Write(const std::string& id, const json& source) {
  documents[id] = {operations++, documents[id].version + 1, source, term};
}

void FakeIndex::Delete(const std::string& id) {
  documents.erase(id);
  ++operations;
}

FakeIndex& FakeData::Create(const std::string& name) {
  FakeIndex& index = indexes[name] = {};
  index.created = ++clock;
  index.uuid = name + std::to_string(clock);
  return index;
}

void FakeData::Delete(const std::string& name) {
  tombstones.push_back({{"index", {{"index_name", name}, {"index_uuid", indexes.at(name).uuid}}}});
  indexes.erase(name);
}

FakeOpenSearch::FakeOpenSearch(FakeData from) : data(std::move(from)) {
  for (auto& [name, index] : data.indexes) {
    index.searchable = index.documents;
    ++index.term;  // as at each start
  }
}

StatusOr<WireAnswer> FakeOpenSearch::Send(const opensearch::WireRequest& request) {
  const std::lock_guard lock(mutex_);
  if (const auto answer = intercept ? intercept(request) : std::nullopt) return *answer;
  const std::string path = request.path.substr(0, request.path.find('?'));
  if (path == "/" || path.starts_with("/_")) return OnCluster(request, path);
  const size_t slash = std::min(path.find('/', 1), path.size());
  Answer answer;
  for (const auto name : absl::StrSplit(path.substr(1, slash - 1), ','))
    answer = OnIndex(request, std::string(name), path.substr(slash));
  return answer;
}

json FakeOpenSearch::Metadata() const {
  json state;
  json& metadata = state["metadata"];
  metadata["index-graveyard"]["tombstones"] = data.tombstones;
  for (const auto& [path, body] : data.objects) {
    const std::string name = path.substr(path.rfind('/') + 1),
                      kind = path.substr(2, path.find('/', 1) - 2);
    if (kind == "ingest") {
      metadata["ingest"]["pipeline"].push_back({{"id", name}, {"config", body}});
    } else if (kind == "snapshot") {
      metadata["repositories"][name] = body;
    } else {
      metadata[kind][kind][name] = body;
    }
  }
  for (const auto& [name, index] : data.indexes) {
    json& one = metadata["indices"][name];
    one["primary_terms"]["0"] = index.term;
    one["rollover_info"] = index.rollovers;
    one["in_sync_allocations"]["0"] = index.in_sync;
    one["settings_version"] = index.revision;
    one["settings"]["index"] = {{"uuid", index.uuid}, {"creation_date", index.created}};
    for (const std::string block : {"metadata", "read_only"})
      one["settings"]["index"]["blocks"][block] =
          index.settings.value("index.blocks." + block, json());
    one["state"] = index.Has(kClosedIndex) ? "close" : "open";
    state["routing_table"]["indices"][name]["shards"]["0"][0] = {
        {"primary", true}, {"state", "STARTED"}, {"allocation_id", {{"id", index.allocation}}}};
    if (index.Has("index.blocks.metadata")) state["blocks"]["indices"][name]["9"] = true;
  }
  return state;
}

WireAnswer FakeOpenSearch::Describe(const std::string& only, bool stats) {
  json all = json::object();
  for (const auto& [name, index] : data.indexes) {
    if (!only.empty() && name != only) continue;
    if (index.Has("index.blocks.metadata")) return Refused(403, "blocked");
    if (!stats) {
      all[name] = {
          {"settings", index.settings}, {"mappings", index.mappings}, {"aliases", index.aliases}};
      all[name]["settings"]["index.uuid"] = index.uuid;
      all[name]["settings"]["index.creation_date"] = std::to_string(index.created);
    } else if (index.has_copy) {
      json& copy = all["indices"][name]["shards"]["0"][0];
      const int64_t last = static_cast<int64_t>(index.operations) - 1;
      copy["routing"]["primary"] = true;
      copy["docs"]["count"] = index.searchable.size();
      copy["commit"]["user_data"]["history_uuid"] = index.history;
      copy["seq_no"] = {{"local_checkpoint", last}, {"max_seq_no", last}};
    }
  }
  return Answered(all);
}

json FakeOpenSearch::Write(const std::string& type, const json& target, json source) {
  const auto result = [&target](int status, const char* what) -> json {
    if (status < 400) return {{"status", status}, {"result", what}, {"_index", target["_index"]}};
    return {{"status", status}, {"error", {{"type", what}}}, {"_index", target["_index"]}};
  };
  const std::string name = target["_index"], id = target["_id"];
  FakeIndex& index = data.indexes.contains(name) ? data.indexes[name] : data.Create(name);
  if (index.Has("index.blocks.write") || index.Has("index.blocks.read_only"))
    return result(403, "cluster_block_exception");
  if (index.Has(kClosedIndex)) return result(400, "index_closed_exception");
  const auto present = index.documents.find(id);
  const bool exists = present != index.documents.end();
  if ((target.contains("if_seq_no") &&
       (!exists || present->second.sequence != target["if_seq_no"])) ||
      (exists &&
       (type == "create" || present->second.version > target.value("version", UINT64_MAX))))
    return result(409, "version_conflict_engine_exception");
  if (type == "delete") {
    index.Delete(id);
    return result(200, "deleted");
  }
  if (index.settings.contains("index.final_pipeline")) source["piped"].push_back(true);
  index.Write(id, source);
  index.documents[id].version = target.value("version", index.documents[id].version);
  return result(201, "created");
}

// Two hits at a time.
WireAnswer FakeOpenSearch::NextPage() {
  json page = {{"_scroll_id", "s"}, {"hits", {{"total", {{"value", total_}}}}}};
  for (int i = 0; i < 2 && !scroll_.empty(); ++i, scroll_.pop_front())
    page["hits"]["hits"].push_back(scroll_.front());
  return Answered(page);
}

WireAnswer FakeOpenSearch::OnCluster(const opensearch::WireRequest& request,
                                     const std::string& path) {
  if (path.starts_with("/_cluster/state")) return Answered(Metadata());
  if (path.starts_with("/_stats") || path == "/_all") return Describe("", path != "/_all");
  if (path == "/_search/scroll") return request.method == "POST" ? NextPage() : Answered();
  if (path.starts_with("/_plugins/")) return OnPlugin(path);
  if (path.starts_with("/_data_stream")) return Refused(404, "no such index");
  if (path == "/_bulk") {
    json items = json::array();
    std::istringstream lines(request.body);
    for (std::string line, source; std::getline(lines, line);) {
      const json action = json::parse(line);
      const std::string type = action.begin().key();
      if (type != "delete") std::getline(lines, source);
      items.push_back({{type, Write(type, action[type], opensearch::ParseJson(source))}});
    }
    json answer = {{"errors", items.dump().contains(R"("error":)")}};
    if (!request.path.ends_with("filter_path=errors")) answer["items"] = items;
    return Answered(answer);
  }
  if (path.starts_with("/_alias/")) {
    json holders;
    for (const auto& [name, index] : data.indexes) {
      if (index.aliases.contains(path.substr(8))) holders[name]["aliases"] = index.aliases;
    }
    return holders.is_null() ? Refused(404, "no such alias") : Answered(holders);
  }
  const json body = opensearch::ParseJson(request.body);
  if (path == "/_cluster/settings") return OnSettings(body);
  for (const json& command : At(body, {"commands"}))
    ++data.indexes.at(command["cancel"]["index"]).term;
  for (const json& action : At(body, {"actions"})) {
    if (!data.indexes.contains(action.front()["index"])) return Refused(404, "no such index");
  }
  for (const json& action : At(body, {"actions"})) {
    json& aliases = data.indexes[action.front()["index"]].aliases;
    const std::string alias = action.front()["alias"];
    aliases.erase(alias);
    if (!action.contains("add")) continue;
    json& options = aliases[alias] = action.front();
    options.erase("index");
    options.erase("alias");
  }
  if (path.find("template/") != std::string::npos || path.starts_with("/_ingest") ||
      path.starts_with("/_snapshot/")) {
    if (request.method == "PUT") data.objects[path] = body;
    if (request.method == "DELETE" && data.objects.erase(path) == 0) return Refused(404, "missing");
  }
  return Answered({{"status", "green"}});
}

// The Security plugin fails on a document that it cannot read, and ISM leaves such a one out.
WireAnswer FakeOpenSearch::OnPlugin(const std::string& path) const {
  const std::string kind = path.substr(path.rfind('/') + 1);
  if (path.starts_with("/_plugins/_security/")) {
    if (kind == "cache") return Answered();
    const json& source = data.indexes.at(".opendistro_security").documents.at(kind).source;
    std::string text;
    absl::Base64Unescape(source[kind].get<std::string>(), &text);
    return IsTooNew(text) ? Refused(500, "Unrecognized field") : WireAnswer{200, text};
  }
  json answer = {{"policies", json::array()}};
  for (const auto& [id, one] : data.indexes.at(".opendistro-ism-config").searchable) {
    if (IsTooNew(one.source)) continue;
    if (kind == "policies" && one.source.contains("policy"))
      answer["policies"].push_back({{"_id", id}});
    if (kind == "explain" && one.source.contains("managed_index"))
      answer[one.source["managed_index"]["index"]] = one.source;
  }
  return Answered(answer);
}

WireAnswer FakeOpenSearch::OnSettings(const json& body) {
  const json& changes = At(body, {"persistent"});
  if (body.is_object() && data.settings.contains("cluster.blocks.read_only") &&
      (changes.size() != 1 || !changes.contains("cluster.blocks.read_only")))
    return Refused(403, "blocked by: [FORBIDDEN/6/cluster read-only (api)]");
  if (IsTooNew(body)) return Refused(400, "persistent setting [newer], not recognized");
  if (body.contains("persistent")) data.settings.merge_patch(body["persistent"]);
  return Answered({{"persistent", data.settings}, {"transient", json::object()}});
}

WireAnswer FakeOpenSearch::RollOver(const std::string& alias, const std::string& name) {
  for (auto& [old, index] : data.indexes) {
    if (At(index.aliases, {alias.c_str(), "is_write_index"}) != true) continue;
    index.aliases[alias]["is_write_index"] = false;
    index.rollovers[alias] = json::object();
    return Create(name, {{"aliases", {{alias, {{"is_write_index", true}}}}}});
  }
  return Refused(400, "rollover target does not point to a write index");
}

WireAnswer FakeOpenSearch::Create(const std::string& name, const json& body) {
  if (data.indexes.contains(name)) return Refused(400, "it exists already");
  if (IsTooNew(At(body, {"mappings"}))) return Refused(400, "unknown parameter");
  FakeIndex& index = data.Create(name);
  index.mappings = body.value("mappings", json::object());
  index.aliases = body.value("aliases", json::object());
  return PutFakeSettings(&index, body.value("settings", json::object()));
}

WireAnswer FakeOpenSearch::OnIndex(const opensearch::WireRequest& request, const std::string& name,
                                   const std::string& action) {
  const json body = opensearch::ParseJson(request.body);
  if (action.empty() && request.method == "GET") return Describe(name, /*stats=*/false);
  if (action.empty() && request.method == "PUT") return Create(name, body);
  if (action.starts_with("/_rollover/")) return RollOver(name, action.substr(11));
  if (!data.indexes.contains(name)) return Refused(404, "no such index");
  FakeIndex& index = data.indexes[name];
  if (action == "/_settings") return PutFakeSettings(&index, body);
  if (action == "/_block/metadata") {
    index.settings["index.blocks.metadata"] = "true";
    return Answered();
  }
  if (action.starts_with("/_stats")) return Describe(name, /*stats=*/true);
  if (action == "/_refresh" || action == "/_close") index.searchable = index.documents;
  if (action == "/_refresh") return Answered();
  if (action == "/_search" || action == "/_count" || action == "/_mget")
    return OnDocuments(request, name, action);
  if (index.Has("index.blocks.read_only")) return Refused(403, "blocked");
  if (action == "/_forcemerge")
    return index.Has(kClosedIndex) ? Refused(400, "index_closed_exception") : Answered();
  if (action == "/_mapping" && IsTooNew(body)) return Refused(400, "unknown parameter");
  if (action == "/_mapping") index.mappings.merge_patch(body);
  if (action == "/_close") index.settings[kClosedIndex] = "true";
  if (action == "/_open") index.settings.erase(kClosedIndex);
  if (action.starts_with("/_alias/")) index.aliases[action.substr(8)] = body;
  ++index.revision;
  if (action.empty()) data.Delete(name);
  return Answered();
}

WireAnswer FakeOpenSearch::OnDocuments(const opensearch::WireRequest& request,
                                       const std::string& name, const std::string& action) {
  const FakeIndex& index = data.indexes[name];
  if (index.Has(kClosedIndex)) return Refused(400, "index_closed_exception");
  const json body = json::parse(request.body);
  json answer = json::object();
  if (action == "/_mget") {
    for (const json& one : body["docs"]) {
      const auto found = index.documents.find(one["_id"]);
      answer["docs"].push_back(
          found == index.documents.end()
              ? json({{"_id", one["_id"]}, {"found", false}})
              : HitOf(name, found->first, found->second, !request.path.ends_with("_source=false")));
    }
    return Answered(answer);
  }
  std::deque<json> hits;
  for (const auto& [id, document] : index.searchable) {
    if (MatchesQuery(body["query"], document.sequence))
      hits.push_back(HitOf(name, id, document, body.value("_source", true)));
  }
  if (action == "/_count") return Answered({{"count", hits.size()}});
  if (body.contains("aggs")) {
    for (const json& hit : hits) {
      answer["aggregations"]["numbers"]["buckets"].push_back(
          {{"key", hit["_seq_no"]}, {"doc_count", 1}, {"sum", {{"value", hit["_seq_no"]}}}});
    }
    return Answered(answer);
  }
  if (body.contains("from")) {
    std::ranges::sort(hits, {}, [](const json& hit) { return hit["_seq_no"].get<uint64_t>(); });
    json& page = answer["hits"]["hits"] = json::array();
    if (const size_t from = body["from"]; from < hits.size()) page.push_back(hits[from]);
    return Answered(answer);
  }
  scroll_ = std::move(hits);
  total_ = scroll_.size();
  return NextPage();
}

}  // namespace drover::jobs
