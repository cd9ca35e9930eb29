#include "controller/jobs/kept_writes/index_definition.h"

#include <re2/re2.h>

#include <functional>

#include "common/base/words.h"
#include "controller/jobs/reindex/reindex_fit.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Escape;
using opensearch::RestClient;
using opensearch::Text;

constexpr Millis kDefineIndexTimeout{60'000};

IndexDefinition DefinitionOf(const std::string& name, const json& index) {
  return {name, Text(At(index, {"data_stream"})), At(index, {"settings"}), At(index, {"mappings"}),
          At(index, {"aliases"})};
}

// The fields of `wanted` that `present` lacks, with their parents. Null if there are none.
json MissingFields(const json& wanted, const json& present) {
  json missing;
  for (const char* kind : {"properties", "fields"}) {
    for (const auto& [name, field] : At(wanted, {kind}).items()) {
      const json& own = At(present, {kind, name.c_str()});
      json added = own.is_null() ? field : MissingFields(field, own);
      if (added.is_null()) continue;
      for (const auto& [key, value] : own.items()) {
        if (key != "properties" && key != "fields") added[key] = value;
      }
      missing[kind][name] = added;
    }
  }
  return missing;
}

// Adds `field`, or else each part of it that the cluster accepts. `wrap` makes a mapping of it.
Status AddField(RestClient& live, const std::string& index, bool is_root, const json& field,
                const std::function<json(const json&)>& wrap) {
  const auto put = [&](const json& part) {
    return ChangeDefinition(live, "PUT", "/" + Escape(index) + "/_mapping", wrap(part));
  };
  if (Status whole = put(field); whole.code() != StatusCode::kFailedPrecondition) return whole;
  json own = field;
  for (const char* kind : {"properties", "fields"}) own.erase(kind);
  if (!is_root && (own == field || !put(own.empty() ? json{{"type", "object"}} : own).ok())) {
    // Its values stay in _source, and get no wrong dynamic mapping.
    put({{"type", "object"}, {"enabled", false}}).IgnoreError();
    return OkStatus();
  }
  for (const char* kind : {"properties", "fields"}) {
    for (const auto& child : At(field, {kind}).items()) {
      const auto wrap_child = [&](const json& part) {
        json parent = own;
        parent[kind][child.key()] = part;
        return wrap(parent);
      };
      DROVER_RETURN_IF_ERROR(AddField(live, index, /*is_root=*/false, child.value(), wrap_child));
    }
  }
  return OkStatus();
}

std::string TypeOf(const json& field) {
  return field.contains("type") ? Text(field["type"]) : "object";
}

void ListUnmappedFields(const json& wanted, const json& present, const std::string& prefix,
                        std::vector<std::string>* names) {
  for (const char* kind : {"properties", "fields"}) {
    for (const auto& [name, field] : At(wanted, {kind}).items()) {
      const json& own = At(present, {kind, name.c_str()});
      const bool is_disabled = At(own, {"enabled"}) == false && At(field, {"enabled"}) != false;
      own.is_null() || is_disabled || TypeOf(own) != TypeOf(field)
          ? names->push_back(prefix + name)
          : ListUnmappedFields(field, own, prefix + name + ".", names);
    }
  }
}

// Gives `body` the aliases of `retained`, and leaves each with one write index. Returns the alias
// that has rolled over to it, if any.
StatusOr<std::string> AddAliases(RestClient& live, const IndexDefinition& retained, json* body) {
  std::string rolled_over;
  for (const auto& [alias, given] : retained.aliases.items()) {
    DROVER_ASSIGN_OR_RETURN(const json holders, HoldersOfAlias(live, alias));
    json options = given;
    for (const auto& [index, holder] : holders.items()) {
      json own = At(holder, {"aliases", alias.c_str()});
      const json flag = At(own, {"is_write_index"});
      if (flag == true && given.contains("is_write_index") && index < retained.name &&
          rolled_over.empty())
        rolled_over = alias;
      if (flag == true) options["is_write_index"] = false;
      if (!flag.is_null() || holders.size() > 1) continue;
      // An alias of one index takes writes, and would stop that once it has two.
      own["is_write_index"] = true;
      options["is_write_index"] = false;
      DROVER_RETURN_IF_ERROR(
          ChangeDefinition(live, "PUT", "/" + Escape(index) + "/_alias/" + Escape(alias), own));
    }
    if (rolled_over != alias) (*body)["aliases"][alias] = options;
  }
  return rolled_over;
}

// Its date pattern, if that still gives its name.
StatusOr<std::string> NameToCreate(RestClient& live, const IndexDefinition& retained) {
  const std::string pattern = Text(At(retained.settings, {kProvidedName}));
  if (!pattern.starts_with('<')) return retained.name;
  DROVER_ASSIGN_OR_RETURN(const auto answer, live.Call({.path = "/" + Escape(pattern)}));
  const bool fits = At(opensearch::ParseJson(answer.body), {"error", "index"}) == retained.name;
  return fits ? pattern : retained.name;
}

// k-NN 2.x returns byte and binary vectors in Base64, and hides the routing of hits until 3.3.2.
StatusOr<std::string> WhyVectorsDiffer(RestClient& client, const IndexDefinition& index) {
  if (!opensearch::Truth(At(index.settings, {kDerivedVectors}))) return "";
  DROVER_ASSIGN_OR_RETURN(const auto nodes, ObserveNodes(client));
  const auto is_older_than = [&nodes](const rollout::Version& fixed) {
    return std::ranges::any_of(
        nodes, [&](const auto& one) { return rollout::ParseVersion(one.version) < fixed; });
  };
  if (is_older_than({3, 0, 0}))
    return std::string("2.x does not return its documents as they were written (") +
           kDerivedVectors + ")";
  if (!is_older_than({3, 3, 2})) return "";
  DROVER_ASSIGN_OR_RETURN(
      const json routed, AskJson(client, {.method = "POST",
                                          .path = "/" + Escape(index.name) + "/_count",
                                          .body = R"({"query":{"exists":{"field":"_routing"}}})"}));
  return At(routed, {"count"}) == 0 ? "" : "before 3.3.2, k-NN hides the routing of its documents";
}

}  // namespace

Status ChangeDefinition(RestClient& live, const std::string& method, const std::string& path,
                        const json& body) {
  const opensearch::RestRequest request{.method = method,
                                        .path = path,
                                        .body = body.is_null() ? "" : opensearch::Dump(body),
                                        .timeout = kDefineIndexTimeout,
                                        .repeatable = false};
  DROVER_ASSIGN_OR_RETURN(const opensearch::RestAnswer answer, live.Call(request));
  const Status status = SuccessJson(request, answer).status();
  return answer.status >= 500 && status.code() == StatusCode::kFailedPrecondition
             ? Internal(Message(status))
             : status;
}

StatusOr<json> ReadIfExists(RestClient& client, const std::string& path) {
  const opensearch::RestRequest request{.path = path};
  DROVER_ASSIGN_OR_RETURN(const opensearch::RestAnswer answer, client.Call(request));
  return answer.status == 404 ? json::object() : SuccessJson(request, answer);
}

StatusOr<json> HoldersOfAlias(RestClient& client, const std::string& alias) {
  return ReadIfExists(client, "/_alias/" + Escape(alias));
}

StatusOr<IndexDefinition> ReadDefinition(RestClient& client, const std::string& index) {
  DROVER_ASSIGN_OR_RETURN(
      const json found,
      AskJson(client,
              {.path = "/" + Escape(index) +
                       "?flat_settings=true&ignore_unavailable=true&expand_wildcards=all"}));
  if (!found.contains(index)) return NotFound("there is no index " + index);
  return DefinitionOf(index, found[index]);
}

StatusOr<std::map<std::string, IndexDefinition>> ReadDefinitions(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(const json found,
                          AskJson(client, {.path = "/_all?flat_settings=true&expand_wildcards=all",
                                           .timeout = kDefineIndexTimeout}));
  std::map<std::string, IndexDefinition> all;
  for (const auto& [name, one] : found.items()) all[name] = DefinitionOf(name, one);
  return all;
}

StatusOr<std::vector<std::string>> LiftMetadataBlocks(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const json state,
      AskJson(client, {.path = "/_cluster/state/blocks?filter_path=blocks.indices.*.9"}));
  std::vector<std::string> names;
  for (const auto& index : At(state, {"blocks", "indices"}).items()) {
    DROVER_RETURN_IF_ERROR(ChangeDefinition(client, "PUT", "/" + Escape(index.key()) + "/_settings",
                                            {{"index.blocks.metadata", false}}));
    names.push_back(index.key());
  }
  return names;
}

StatusOr<IndexDefinition> OpenForReading(RestClient& node, const std::string& index) {
  DROVER_ASSIGN_OR_RETURN(IndexDefinition found, ReadDefinition(node, index));
  if (!opensearch::Truth(At(found.settings, {"index.blocks.read"})) &&
      !found.settings.contains(kClosedSetting))
    return found;
  const std::string path = "/" + Escape(index);
  // Some blocks refuse every change but their own removal.
  for (const std::string block : {"read_only", "read_only_allow_delete", "read"})
    ChangeDefinition(node, "PUT", path + "/_settings", {{"index.blocks." + block, false}})
        .IgnoreError();
  DROVER_RETURN_IF_ERROR(ChangeDefinition(node, "POST", path + "/_open"));
  return found;
}

StatusOr<std::string> WhyNotExact(RestClient& client, const IndexDefinition& index) {
  if (const std::string last = Text(At(index.settings, {kFinalPipeline}));
      !last.empty() && last != "_none")
    return "its final pipeline would run twice";
  json settings = index.settings;
  // A reindex replaces the index, and this copy only reads it.
  for (const char* name : {"read_only", "read_only_allow_delete", "read", "metadata"})
    settings.erase(std::string("index.blocks.") + name);
  const auto obstacles = opensearch::FindCopyObstacles(
      index.name, {{"settings", settings}, {"mappings", {{"_doc", index.mappings}}}});
  if (obstacles.empty()) return WhyVectorsDiffer(client, index);
  return obstacles.front().cause;
}

StatusOr<std::string> WriteIndexOf(RestClient& live, const std::string& stream) {
  const std::string path = "/_data_stream/" + Escape(stream);
  DROVER_ASSIGN_OR_RETURN(const json there, ReadIfExists(live, path));
  if (there.empty()) DROVER_RETURN_IF_ERROR(ChangeDefinition(live, "PUT", path));
  DROVER_ASSIGN_OR_RETURN(const json found, AskJson(live, {.path = path}));
  std::string index;
  for (const json& one : At(found, {"data_streams"})) {
    for (const json& backing : At(one, {"indices"}))
      index = opensearch::Text(At(backing, {"index_name"}));
  }
  if (!index.empty()) return index;
  return FailedPrecondition("an index has the name of its data stream " + stream);
}

std::vector<std::string> UnmappedFields(const IndexDefinition& wanted,
                                        const IndexDefinition& present) {
  std::vector<std::string> names;
  ListUnmappedFields(wanted.mappings, present.mappings, "", &names);
  return names;
}

Status AddMissingFields(RestClient& live, const IndexDefinition& retained, IndexDefinition target,
                        std::vector<std::string>* omissions) {
  if (const json fields = MissingFields(retained.mappings, target.mappings); !fields.is_null()) {
    DROVER_RETURN_IF_ERROR(AddField(live, target.name, /*is_root=*/true, fields, std::identity()));
    DROVER_ASSIGN_OR_RETURN(target, ReadDefinition(live, target.name));
  }
  if (const auto names = UnmappedFields(retained, target); !names.empty())
    omissions->push_back("the cluster has rejected the mapping of " + NearestInWords(names, "") +
                         ", which cannot be searched as before in this index");
  return OkStatus();
}

Status SendDefinition(const IndexDefinition& retained, const rollout::Version& version,
                      const std::function<Status(json)>& send,
                      std::vector<std::string>* omissions) {
  json body = {{"mappings", retained.mappings}, {"settings", json::object()}};
  for (const auto& [name, value] : retained.settings.items()) {
    if (!opensearch::IsSettingOfOneIndex(name)) body["settings"][name] = value;
  }
  // 3.x gives it to each vector index, and 2.19 knows it as an experiment that changes vectors.
  if (version.major < 3) body["settings"].erase(kDerivedVectors);
  for (;;) {
    Status created = send(body);
    if (created.code() != StatusCode::kFailedPrecondition) return created;
    const std::string refusal = Message(created);
    std::string setting;
    for (const auto& one : body["settings"].items()) {
      if (setting.empty() && refusal.find("[" + one.key() + "]") != std::string::npos)
        setting = one.key();
    }
    // The newer version gives each index settings that the older one lacks.
    if (RE2::PartialMatch(refusal, R"(unknown setting \[([^\]]+)\])", &setting)) {
      if (body["settings"].erase(setting) == 0) return created;
    } else if (!setting.empty()) {
      body["settings"].erase(setting);
      omissions->push_back("the cluster has rejected its setting " + setting);
    } else if (body["mappings"].erase("properties") == 0) {  // they are added one by one
      return created;
    }
  }
}

Status CreateIndex(RestClient& live, const IndexDefinition& retained,
                   const rollout::Version& version, std::vector<std::string>* omissions) {
  json aliases = json::object();
  DROVER_ASSIGN_OR_RETURN(const std::string alias, AddAliases(live, retained, &aliases));
  DROVER_ASSIGN_OR_RETURN(const std::string name, NameToCreate(live, retained));
  // A rollover also tells ISM that the previous index has had one.
  const std::string path =
      (alias.empty() ? "" : "/" + Escape(alias) + "/_rollover") + "/" + Escape(name);
  const auto create = [&](json body) {
    body.update(aliases);
    return ChangeDefinition(live, alias.empty() ? "PUT" : "POST", path, body);
  };
  return SendDefinition(retained, version, create, omissions);
}

}  // namespace drover::jobs
