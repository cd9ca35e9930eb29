#include "controller/opensearch/plugin_objects.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string_view>

#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using rollout::ObjectKind;

const json& AtPointer(const json& value, std::string_view text) {
  static const json none;
  const json::json_pointer pointer{std::string(text)};
  return value.contains(pointer) ? value.at(pointer) : none;
}

bool IsOfSecurity(const ObjectKind& kind) { return kind.IsIn(rollout::kSecurityIndex); }

json DecodeSecurity(const ObjectKind& kind, const json& source) {
  std::string text;
  absl::Base64Unescape(Text(AtPointer(source, kind.documents)), &text);
  return ParseJson(text);
}

// A plugin fills in false and empty values when it writes an object again.
json WithoutEmptyValues(const json& value) {
  if (value == false || (value.is_string() ? Text(value).empty() : value.empty())) return {};
  if (!value.is_object()) return value;
  json filled;
  for (const auto& [name, member] : value.items()) {
    if (json rest = WithoutEmptyValues(member); !rest.is_null()) filled[name] = std::move(rest);
  }
  return filled;
}

uint64_t RevisionOf(const std::string& text) {
  return std::strtoull(rollout::Checksum(text).c_str(), nullptr, 16);
}

ObjectRevisions ObjectsByName(const json& named) {
  ObjectRevisions objects;
  for (const auto& [name, object] : named.items()) {
    // A static one is part of the plugin.
    if (name != "_meta" && At(object, {"static"}) != true)
      objects[name] = std::hash<json>()(WithoutEmptyValues(object));
  }
  return objects;
}

uint64_t RevisionOf(const ObjectKind& kind, const json& source) {
  // A list of policies has that.
  if (*kind.parts == '\0')
    return RevisionOf(Dump(source.contains("_seq_no") ? source["_seq_no"] : source));
  std::string parts;
  for (const std::string& pointer : Texts(kind.parts)) parts += Dump(AtPointer(source, pointer));
  return RevisionOf(parts);
}

// Whether an index of the kind has a started primary; no value if there is no such index.
using FindKind = std::function<std::optional<bool>(const ObjectKind&)>;

rollout::PluginObjects ReadKinds(RestClient& client, bool only_housekeeping, const FindKind& find) {
  rollout::PluginObjects all;
  bool may_list_users = true;  // each refusal is an entry in the audit log
  for (const ObjectKind& kind : rollout::ObjectKinds()) {
    if (*kind.path == '\0' || !kind.is_recorded ||
        (only_housekeeping && !rollout::IsHousekeepingIndex(kind.indexes)))
      continue;
    auto& objects = all[kind.Key()];
    const std::optional<bool> is_started = find(kind);
    if (!is_started) objects.emplace();
    // A search would wait for the primary.
    if (is_started != true || (IsOfSecurity(kind) && !may_list_users)) continue;
    if (auto listed = ListObjects(client, kind); listed.ok()) objects = *std::move(listed);
    if (IsOfSecurity(kind)) may_list_users = objects.has_value();
  }
  return all;
}

}  // namespace

const ObjectKind& KindOf(const std::string& index, const json& source) {
  const auto fits = [&source](std::string_view selector) {
    const size_t equals = selector.find('=');
    const json& value = AtPointer(source, selector.substr(0, equals));
    return equals == std::string::npos ? !value.is_null()
                                       : value == std::string(selector.substr(equals + 1));
  };
  const std::vector<const ObjectKind*> kinds = rollout::KindsIn(index);
  return **std::ranges::find_if(kinds, [&](const ObjectKind* kind) {
    return kind == kinds.back() || std::ranges::any_of(Texts(kind->documents), fits);
  });
}

ObjectRevisions ObjectsIn(const ObjectKind& kind, const std::string& id, const json& source) {
  if (*kind.documents != '\0' && IsOfSecurity(kind)) {
    ObjectRevisions objects = ObjectsByName(DecodeSecurity(kind, source));
    // A newer version adds documents that have only defaults.
    if (!kind.is_recorded && objects["config"] == std::hash<json>()(json()))
      objects.erase("config");
    return objects;
  }
  // The ID of a job is the UUID of its index.
  const std::string index = Text(At(source, {"managed_index", "index"}));
  return {{index.empty() ? id : index, RevisionOf(kind, source)}};
}

bool IsDisabledFeature(const ObjectKind& kind, const json& source) {
  return IsOfSecurity(kind) && !kind.is_recorded &&
         AtPointer(DecodeSecurity(kind, source), "/config/enabled") == false;
}

StatusOr<ObjectRevisions> ListObjects(RestClient& client, const ObjectKind& kind) {
  const RestRequest request{.path = kind.path, .body = kind.body};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  const json parsed = ParseJson(answer.body);
  const json& list = AtPointer(parsed, kind.list);
  if (answer.status >= 400 || (*kind.list == '\0' ? !list.is_object() : !list.is_array()))
    return FailedPrecondition("GET " + request.path + " answers " + std::to_string(answer.status));
  if (list.is_object()) return ObjectsByName(list);
  ObjectRevisions objects;
  for (const json& item : list) {
    const json& source = item.contains("_source") ? item["_source"] : item;
    const std::string index = Text(At(item, {"_index"}));
    if (!rollout::HasSavedObjects(index) || &KindOf(index, source) == &kind)
      objects[Text(At(item, {"_id"}))] = RevisionOf(kind, source);
  }
  return objects;
}

rollout::PluginObjects ReadPluginObjects(RestClient& client, const rollout::WriteMarks& marks) {
  return ReadKinds(client, /*only_housekeeping=*/false, [&marks](const ObjectKind& kind) {
    std::optional<bool> is_started;
    for (const auto& [name, index] : marks.indexes) {
      if (kind.IsIn(name))
        is_started = is_started.value_or(true) && !marks.Of(name, 0).history.empty();
    }
    return is_started;
  });
}

void AddPluginObjects(RestClient& client, rollout::ClusterObservation* seen) {
  seen->plugin_objects =
      ReadKinds(client, /*only_housekeeping=*/true, [seen](const ObjectKind& kind) {
        const auto index =
            std::ranges::find(seen->indices, kind.indexes, &rollout::IndexView::name);
        return index == seen->indices.end() ? std::nullopt
                                            : std::optional(index->operations.has_value());
      });
}

}  // namespace drover::opensearch
