#include "controller/opensearch/inspect.h"
#include "common/base/closed_subject.h"
#include "controller/model/agent_endpoint.h"

#include <algorithm>
#include <ctime>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/words.h"
#include "controller/model/version.h"
#include "controller/opensearch/analysis_files.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using rollout::Inspection;

// Mappings can be large: of more indexes than these none is read.
constexpr size_t kMostMappings = 50;

// Null where it was not answered with a success.
nlohmann::json AskOrNull(RestClient& client, const std::string& path) {
  const StatusOr<RestAnswer> answer = client.Call({.path = path});
  return answer.ok() && answer->status < 400 ? ParseJson(answer->body) : nlohmann::json();
}

// GET /_plugins/_security/api/certificates, from 2.15 and for the admin certificate alone
// (documentation-website, security/api/certificates).
std::optional<std::vector<rollout::NodeCertificateView>> ReadCertificates(
    const nlohmann::json& answer) {
  const nlohmann::json& nodes = At(answer, {"nodes"});
  if (!nodes.is_object()) return std::nullopt;
  std::vector<rollout::NodeCertificateView> views;
  for (const auto& [id, node] : nodes.items()) {
    for (const char* layer : {"http", "transport"}) {
      for (const nlohmann::json& certificate : At(node, {"certificates", layer})) {
        const std::optional<Time> ends = ParseTime(Text(At(certificate, {"not_after"})));
        if (ends) views.push_back({Text(At(node, {"name"})), layer, *ends});
      }
    }
  }
  return views;
}

// The engine that a k-NN field has by itself: nmslib before 2.18, faiss from there on
// (documentation-website, field-types/supported-field-types/knn-methods-engines).
std::string DefaultEngine(const rollout::IndexView& index) {
  const std::optional<rollout::Version> created = rollout::ParseVersion(index.created_version);
  return created && *created < rollout::Version{2, 18, 0} ? "nmslib" : "faiss";
}

bool HasEngine(const nlohmann::json& mapping, const std::string& engine,
               const std::string& otherwise) {
  if (!mapping.is_structured()) return false;
  // A field that is made of a model has the model's engine.
  if (Text(At(mapping, {"type"})) == "knn_vector" && At(mapping, {"model_id"}).is_null()) {
    const std::string named = Text(At(mapping, {"method", "engine"}));
    return (named.empty() ? otherwise : named) == engine;
  }
  for (const auto& [name, below] : mapping.items()) {
    if (HasEngine(below, engine, otherwise)) return true;
  }
  return false;
}

std::optional<std::set<std::string>> FindNmslib(RestClient& client,
                                                const rollout::ClusterObservation& seen) {
  std::set<std::string> found;
  size_t asked = 0;
  for (const rollout::IndexView& index : seen.indices) {
    const auto knn = index.settings.find("index.knn");
    if (knn == index.settings.end() || knn->second != "true") continue;
    if (++asked > kMostMappings) return std::nullopt;
    const nlohmann::json answer = AskOrNull(client, "/" + Escape(index.name) + "/_mapping");
    const nlohmann::json& mapping = At(answer, {index.name.c_str(), "mappings"});
    if (!mapping.is_object()) return std::nullopt;
    if (HasEngine(mapping, "nmslib", DefaultEngine(index))) found.insert(index.name);
  }
  return found;
}

// The field's type can come from another template. k-NN ignores the case of an engine's name.
bool NamesNmslib(const nlohmann::json& mapping) {
  if (!mapping.is_structured()) return false;
  if (Lower(Text(At(mapping, {"method", "engine"}))) == "nmslib") return true;
  for (const auto& [name, below] : mapping.items()) {
    if (name != "_meta" && NamesNmslib(below)) return true;
  }
  return false;
}

// The cluster state has all three kinds, and needs no further permission.
std::optional<std::set<std::string>> FindNmslibTemplates(RestClient& client) {
  const nlohmann::json state =
      AskOrNull(client,
                "/_cluster/state/metadata?filter_path=metadata.templates.**.engine,"
                "metadata.index_template.**.engine,metadata.component_template.**.engine");
  if (!state.is_object()) return std::nullopt;
  std::set<std::string> found;
  const auto add = [&found](const std::string& api, const nlohmann::json& by_name) {
    for (const auto& [name, definition] : by_name.items()) {
      if (NamesNmslib(definition)) found.insert(api + Escape(name));
    }
  };
  add("_template/", At(state, {"metadata", "templates"}));
  add("_index_template/", At(state, {"metadata", "index_template", "index_template"}));
  add("_component_template/", At(state, {"metadata", "component_template", "component_template"}));
  return found;
}

bool HasWildcardField(const nlohmann::json& mapping) {
  return mapping.is_structured() && (Text(At(mapping, {"type"})) == "wildcard" ||
                                     std::ranges::any_of(mapping, HasWildcardField));
}

// The type exists since 2.15. All mappings can be large, so the statistics come first.
std::optional<std::set<std::string>> FindWildcardIndices(RestClient& client,
                                                         const rollout::ClusterObservation& seen) {
  std::set<std::string> found;
  const auto may_have_them = [](const rollout::NodeView& node) {
    const auto version = rollout::ParseVersion(node.version);
    return version >= rollout::Version{2, 15, 0} && version < rollout::Version{3, 0, 0};
  };
  if (std::ranges::none_of(seen.nodes, may_have_them)) return found;
  const nlohmann::json types = AskOrNull(
      client, "/_cluster/stats?timeout=10s&filter_path=indices.mappings.field_types.name");
  if (types.is_object() && !std::ranges::contains(At(types, {"indices", "mappings", "field_types"}),
                                                  nlohmann::json{{"name", "wildcard"}}))
    return found;
  const nlohmann::json state = AskOrNull(
      client,
      "/_cluster/state/metadata?filter_path=metadata.indices.*.mappings.*.properties.**.type");
  if (!state.is_object()) return std::nullopt;
  for (const auto& [name, index] : At(state, {"metadata", "indices"}).items()) {
    if (HasWildcardField(index)) found.insert(name);
  }
  return found;
}

std::map<std::string, uint64_t> ReadStored(const nlohmann::json& answer) {
  std::map<std::string, uint64_t> bytes;
  const nlohmann::json& nodes = At(answer, {"nodes"});
  if (!nodes.is_object()) return bytes;
  for (const auto& [id, node] : nodes.items()) {
    bytes[id] = Unsigned(At(node, {"indices", "store", "size_in_bytes"}));
  }
  return bytes;
}

std::optional<std::map<std::string, rollout::SearchContexts>> ReadSearchContexts(
    RestClient& client) {
  const nlohmann::json answer = AskOrNull(
      client,
      "/_nodes/stats/indices/"
      "search?timeout=10s&filter_path=_nodes.failed,nodes.*.name,nodes.*.indices.search.*_current");
  const nlohmann::json& nodes = At(answer, {"nodes"});
  if (!nodes.is_object() || Unsigned(At(answer, {"_nodes", "failed"})) > 0) return std::nullopt;
  std::map<std::string, rollout::SearchContexts> contexts;
  for (const auto& [id, node] : nodes.items()) {
    const nlohmann::json& search = At(node, {"indices", "search"});
    contexts[Text(At(node, {"name"}))] = {Unsigned(At(search, {"scroll_current"})),
                                          Unsigned(At(search, {"point_in_time_current"}))};
  }
  return contexts;
}

// Of the nodes' settings those groups that checks read: others can hold anything.
std::string StartsPath() {
  std::string path =
      "/_nodes/settings,transport?timeout=10s&filter_path=nodes.*.transport.bound_address";
  for (const char* group : {"discovery", "gateway", "cluster.service", "opensearch.experimental",
                            "opendistro.index_state_management", "s3.client"}) {
    path += std::string(",nodes.*.settings.") + group;
  }
  return path;
}

std::map<std::string, rollout::StartView> ReadStarts(const nlohmann::json& answer) {
  std::map<std::string, rollout::StartView> starts;
  const nlohmann::json& nodes = At(answer, {"nodes"});
  if (!nodes.is_object()) return starts;
  for (const auto& [id, node] : nodes.items()) {
    rollout::StartView& start = starts[id];
    Flatten(At(node, {"settings"}), "", start.settings);
    start.bound_addresses = Texts(At(node, {"transport", "bound_address"}));
  }
  return starts;
}

// The plugin may be installed but disabled, and its settings are hidden.
rollout::Security ReadSecurity(RestClient& client, const rollout::ClusterObservation& seen) {
  using enum rollout::Security;
  const auto lacks_plugin = [](const rollout::NodeView& node) {
    return node.plugins && !node.plugins->contains("opensearch-security");
  };
  if (std::ranges::all_of(seen.nodes, lacks_plugin)) return kOff;
  const StatusOr<RestAnswer> answer = client.Call({.path = "/_plugins/_security/health"});
  if (!answer.ok() || answer->status >= 500) return kUnknown;
  return Text(At(ParseJson(answer->body), {"status"})) == "UP" ? kOn : kOff;
}

}  // namespace

std::optional<bool> IsAdmin(RestClient& client) {
  if (client.spec().tls.client_certificate.empty() &&
      std::ranges::none_of(client.spec().endpoints, rollout::IsClosedEndpoint))
    return std::nullopt;
  const nlohmann::json identity = AskOrNull(client, "/_plugins/_security/whoami");
  const nlohmann::json& admin = At(identity, {"is_admin"});
  if (!admin.is_null()) return Truth(admin);
  // 1.x lacks that API.
  const nlohmann::json tls = AskOrNull(client, "/_opendistro/_security/sslinfo");
  if (At(tls, {"principal"}) == std::string("CN=") + kClosedSubject) return true;
  return std::nullopt;
}

Inspection InspectCluster(RestClient& client, const rollout::ClusterObservation& seen) {
  Inspection inspection;
  inspection.stored_bytes = ReadStored(
      AskOrNull(client,
                "/_nodes/stats/indices/"
                "store?timeout=10s&filter_path=nodes.*.indices.store.size_in_bytes,nodes.*.name"));
  inspection.starts = ReadStarts(AskOrNull(client, StartsPath()));
  inspection.search_contexts = ReadSearchContexts(client);
  inspection.nmslib_indices = FindNmslib(client, seen);
  inspection.nmslib_templates = FindNmslibTemplates(client);
  inspection.wildcard_indices = FindWildcardIndices(client, seen);
  inspection.analysis_files = TestAnalysisFiles(client, seen);
  inspection.security = ReadSecurity(client, seen);
  if (client.spec().tls.client_certificate.empty()) return inspection;
  inspection.admin = IsAdmin(client);
  inspection.certificates =
      ReadCertificates(AskOrNull(client, "/_plugins/_security/api/certificates"));
  return inspection;
}

}  // namespace drover::opensearch
