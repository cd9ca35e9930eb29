#include "controller/jobs/kept_writes/cluster_objects.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <map>
#include <ranges>

#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;

struct MetadataKind {
  const char *name, *path;
  const char *section, *list;  // where the metadata has them; `list` may be null
  const char* options = "";    // of its creation
};

// An object can use those of the kinds before its own.
constexpr std::array kMetadataKinds = {
    MetadataKind{"stored script", "/_scripts/", "stored_scripts", nullptr},
    MetadataKind{"ingest pipeline", "/_ingest/pipeline/", "ingest", "pipeline"},
    MetadataKind{"search pipeline", "/_search/pipeline/", "search_pipeline", "pipeline"},
    MetadataKind{"component template", "/_component_template/", "component_template",
                 "component_template"},
    MetadataKind{"index template", "/_index_template/", "index_template", "index_template"},
    MetadataKind{"legacy template", "/_template/", "templates", nullptr},
    // An unreachable one must not hold up a rollback.
    MetadataKind{"repository", "/_snapshot/", "repositories", nullptr, "?verify=false"}};

bool IsTemplateOfPlugin(const json& object) {
  std::vector<std::string> patterns = opensearch::Texts(At(object, {"index_patterns"}));
  for (std::string& pattern : patterns) std::ranges::replace(pattern, '*', '0');
  return !patterns.empty() && std::ranges::all_of(patterns, rollout::IsPluginIndex);
}

// By name: the body of the request that creates it.
std::map<std::string, json> ObjectsOf(const MetadataKind& kind, const json& metadata) {
  const json& section = At(metadata, {kind.section});
  const json& list = kind.list == nullptr ? section : At(section, {kind.list});
  std::map<std::string, json> objects;
  for (const auto& [name, object] : list.items()) {
    if (list.is_array()) {
      objects[opensearch::Text(At(object, {"id"}))] = At(object, {"config"});
    } else if (&kind == kMetadataKinds.data()) {
      objects[name] = {{"script", object}};
    } else if (&kind == &kMetadataKinds.back()) {
      objects[name] = {{"type", At(object, {"type"})}, {"settings", At(object, {"settings"})}};
    } else if (!IsTemplateOfPlugin(object) && name != kOwnTemplate) {
      json& body = objects[name] = object;
      if (const json& typed = At(object, {"mappings", "_doc"}); !typed.is_null())
        body["mappings"] = typed;
    }
  }
  return objects;
}

Status PutOwnTemplate(opensearch::RestClient& live, json body) {
  body["priority"] = INT64_MAX;
  return ChangeDefinition(live, "PUT", std::string("/_index_template/") + kOwnTemplate, body);
}

class ObjectMatcher {
 public:
  ObjectMatcher(opensearch::RestClient& live, const json& retained, ObjectChanges changes)
      : live_(live), retained_(retained), changes_(changes) {}

  // One object can stand in the way of another, by its priority or by its use.
  Status Run(KeptIndexes* results) {
    for (size_t before = SIZE_MAX; before > 0;) {
      refused_.clear();
      DROVER_ASSIGN_OR_RETURN(const json present, ReadClusterObjects(live_));
      for (const MetadataKind& kind : kMetadataKinds) DROVER_RETURN_IF_ERROR(Put(kind, present));
      for (const MetadataKind& kind : kMetadataKinds | std::views::reverse)
        DROVER_RETURN_IF_ERROR(Delete(kind, present));
      before = refused_.size() < before ? refused_.size() : 0;
    }
    for (const auto& [name, why] : refused_) {
      (*results)[name].set_name(name);
      NoteNotKept(why, 0, false, &(*results)[name]);
    }
    return OkStatus();
  }

 private:
  Status Send(const char* method, const MetadataKind& kind, const std::string& name,
              const json& body = {}) {
    Status sent = ChangeDefinition(
        live_, method, kind.path + opensearch::Escape(name) + (body.is_null() ? "" : kind.options),
        body);
    if (sent.ok() || sent.code() == StatusCode::kUnavailable) return sent;
    // The rest of the answer may quote a secret.
    std::string unknown;
    RE2::PartialMatch(
        Message(sent),
        R"(((?:unknown (?:setting|parameter)|unsupported lang|No handler for type|No processor type exists with name) \[[\w.]+\]))",
        &unknown);
    refused_[kind.name + (" " + name)] = sent.code() == StatusCode::kPermissionDenied
                                             ? "Drover's user may not change it"
                                             : std::string("the older version has rejected ") +
                                                   (body.is_null() ? "its deletion" : "it") +
                                                   (unknown.empty() ? "" : ": " + unknown);
    return OkStatus();
  }

  Status Put(const MetadataKind& kind, const json& present) {
    const std::map<std::string, json> own = ObjectsOf(kind, present);
    for (const auto& [name, body] : ObjectsOf(kind, retained_)) {
      if (own.contains(name) && own.at(name) == body) continue;
      if (own.contains(name) && changes_ == ObjectChanges::kOnlyAdd) {
        refused_[kind.name + (" " + name)] = "it differs, and clients may have changed it since";
      } else {
        DROVER_RETURN_IF_ERROR(Send("PUT", kind, name, body));
      }
    }
    return OkStatus();
  }

  Status Delete(const MetadataKind& kind, const json& present) {
    if (changes_ == ObjectChanges::kOnlyAdd) return OkStatus();
    const std::map<std::string, json> wanted = ObjectsOf(kind, retained_);
    for (const auto& [name, body] : ObjectsOf(kind, present)) {
      if (!wanted.contains(name)) DROVER_RETURN_IF_ERROR(Send("DELETE", kind, name));
    }
    return OkStatus();
  }

  opensearch::RestClient& live_;
  const json& retained_;
  const ObjectChanges changes_;
  std::map<std::string, std::string> refused_;
};

}  // namespace

StatusOr<json> ReadClusterObjects(opensearch::RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const json state,
      AskJson(client, {.path = "/_cluster/state/metadata?filter_path=-metadata.indices"}));
  return At(state, {"metadata"});
}

Status MatchClusterObjects(opensearch::RestClient& live, const json& retained,
                           ObjectChanges changes, KeptIndexes* results) {
  return ObjectMatcher(live, retained, changes).Run(results);
}

// OpenSearch deletes no template that matches a data stream.
Status DeleteOwnTemplate(opensearch::RestClient& live) {
  DROVER_RETURN_IF_ERROR(PutOwnTemplate(live, {{"index_patterns", {kOwnTemplate}}}));
  return ChangeDefinition(live, "DELETE", std::string("/_index_template/") + kOwnTemplate);
}

Status WithoutTemplates(opensearch::RestClient& live, const std::vector<std::string>& indexes,
                        const std::function<Status()>& create) {
  if (indexes.empty()) return OkStatus();
  DROVER_RETURN_IF_ERROR(PutOwnTemplate(live, {{"index_patterns", indexes}}));
  Status created = create();
  created.Update(DeleteOwnTemplate(live));
  return created;
}

Status WithTemplateOf(opensearch::RestClient& live, const IndexDefinition& backing,
                      const rollout::Version& version, const std::function<Status()>& create) {
  const auto put = [&](json body) {
    json stream = json::object();
    if (const json& field = At(body, {"mappings", kTimestamp, "timestamp_field"}); !field.is_null())
      stream["timestamp_field"] = field;
    body["mappings"].erase(kTimestamp);
    return PutOwnTemplate(
        live, {{"index_patterns", {backing.stream}}, {"data_stream", stream}, {"template", body}});
  };
  std::vector<std::string> omissions;  // PrepareIndex finds them again
  DROVER_RETURN_IF_ERROR(SendDefinition(backing, version, put, &omissions));
  Status created = create();
  created.Update(DeleteOwnTemplate(live));
  return created;
}

}  // namespace drover::jobs
