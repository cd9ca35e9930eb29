#include "controller/opensearch/contents.h"
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_snapshots.h"
#include "controller/opensearch/plugin_objects.h"
#include "controller/opensearch/snapshots/repositories.h"
#include "controller/opensearch/write_marks.h"

namespace drover::opensearch {
namespace {

// The parts of the metadata that are not compared as definitions.
const std::set<std::string>& ExemptMetadata() {
  static const std::set<std::string> keys = {
      "cluster_coordination",  // changes with every election
      "index-graveyard",       // a log of deletions
      "persistent_tasks",      // they move between nodes, and finish
      "repositories",          // read from GET _snapshot, which hides secrets and generations
      "indices",  // clients change mappings and settings; names and aliases are compared
  };
  return keys;
}

std::string KindOfMetadata(std::string key) {
  if (key == "templates") return "legacy template";
  if (key == "ingest") return "ingest pipeline";
  if (key == "stored_scripts") return "stored script";
  std::replace(key.begin(), key.end(), '_', ' ');
  return key;
}

// A kind lists its objects by name or as an array with IDs, some kinds inside one more object.
void AddDefinitions(const std::string& key, const nlohmann::json& part,
                    rollout::InventorySection* section) {
  const bool wrapped = part.is_object() && part.size() == 1 &&
                       (part.begin().key() == key || part.begin()->is_array());
  const nlohmann::json& objects = wrapped ? *part.begin() : part;
  for (const auto& [name, definition] : objects.items()) {
    const std::string id = objects.is_array() ? Text(At(definition, {"id"})) : "";
    // A rollover changes a data stream. Its backing indexes are compared.
    section->objects[KindOfMetadata(key) + " " + (id.empty() ? name : id)] =
        key == "data_stream" ? "" : rollout::Checksum(Dump(definition));
  }
}

std::map<std::string, uint64_t> CountAfterRefresh(RestClient& client) {
  std::map<std::string, uint64_t> documents;
  if (!AskJson(client, {.method = "POST", .path = "/_refresh?expand_wildcards=open,hidden"}).ok()) {
    return documents;
  }
  const auto stats = AskJson(
      client,
      {.path =
           "/_stats/docs?expand_wildcards=open,hidden&filter_path=indices.*.primaries.docs.count"});
  if (!stats.ok()) return documents;
  for (const auto& [name, index] : At(*stats, {"indices"}).items()) {
    documents[name] = Unsigned(At(index, {"primaries", "docs", "count"}));
  }
  return documents;
}

void ReadWriteIndexes(RestClient& client, const nlohmann::json& metadata,
                      rollout::InventorySection* section) {
  for (const auto& [name, stream] : At(metadata, {"data_stream", "data_stream"}).items()) {
    const nlohmann::json& indices = At(stream, {"indices"});
    section->objects["data stream " + name] =
        indices.empty() ? "" : Text(At(indices.back(), {"index_name"}));
  }
  const nlohmann::json& indices = At(metadata, {"indices"});
  if (std::ranges::all_of(indices, [](const auto& one) { return At(one, {"aliases"}).empty(); }))
    return;
  // The cluster state has only their names.
  const auto holders = AskJson(client, {.path = "/_alias?expand_wildcards=all"});
  if (!holders.ok()) {
    section->error = Message(holders.status());
    return;
  }
  for (const auto& [alias, index] : WriteIndexesOfAliases(*holders)) {
    // Plugins and Dashboards move their own.
    if (!alias.starts_with('.')) section->objects["alias " + alias] = index;
  }
}

void ReadMetadata(RestClient& client, rollout::ClusterContents* contents) {
  const auto state = AskJson(
      client,
      {.path = "/_cluster/state/"
               "metadata?filter_path=-metadata.indices.*.mappings,-metadata.indices.*.settings,-"
               "metadata.indices.*.in_sync_allocations,-metadata.indices.*.primary_terms"});
  if (!state.ok()) {
    contents->metadata.error = Message(state.status());
    return;
  }
  contents->metadata = ParseMetadata(At(*state, {"metadata"}));
  ReadWriteIndexes(client, At(*state, {"metadata"}), &contents->write_indexes);
  for (const nlohmann::json& one : At(*state, {"metadata", "index-graveyard", "tombstones"})) {
    contents->deleted_indices[Text(At(one, {"index", "index_name"}))] =
        FromUnixMillis(Integer(At(one, {"delete_date_in_millis"})));
  }
}

}  // namespace

rollout::InventorySection ParseMetadata(const nlohmann::json& metadata) {
  if (!metadata.is_object()) return {{}, "the cluster state has no metadata"};
  rollout::InventorySection section;
  for (const auto& [key, part] : metadata.items()) {
    if (part.is_structured() && !ExemptMetadata().contains(key)) {
      AddDefinitions(key, part, &section);
    }
  }
  for (const auto& [name, index] : At(metadata, {"indices"}).items()) {
    for (const std::string& alias : Texts(At(index, {"aliases"}))) {
      std::string& indices = section.objects["alias " + alias];
      indices = rollout::Checksum(indices.append(name));
    }
  }
  return section;
}

std::map<std::string, std::string> WriteIndexesOfAliases(const nlohmann::json& holders) {
  std::map<std::string, int> counts;
  for (const nlohmann::json& holder : holders) {
    for (const auto& alias : At(holder, {"aliases"}).items()) ++counts[alias.key()];
  }
  std::map<std::string, std::string> indexes;
  for (const auto& [index, holder] : holders.items()) {
    for (const auto& [alias, entry] : At(holder, {"aliases"}).items()) {
      std::string& write_index = indexes[alias];
      // Unless it says otherwise, an only index is written.
      const nlohmann::json& flag = At(entry, {"is_write_index"});
      if (flag.is_null() ? counts[alias] == 1 : Truth(flag)) write_index = index;
    }
  }
  return indexes;
}

rollout::ClusterContents ReadContents(RestClient& client, bool count) {
  rollout::ClusterContents contents;
  ReadMetadata(client, &contents);
  contents.marks = ReadWriteMarks(client, Checkpoint::kGlobal).value_or(rollout::WriteMarks());
  if (contents.marks.is_read) contents.objects = ReadPluginObjects(client, contents.marks);
  if (count) contents.documents = CountAfterRefresh(client);
  const auto registered = AskJson(client, {.path = "/_snapshot"});
  contents.repositories_error = registered.ok() ? "" : Message(registered.status());
  if (!registered.ok()) return contents;
  for (const auto& [name, repository] : registered->items()) {
    if (name == kProbeRepository) continue;
    contents.repositories.push_back(ParseRepository(*registered, name));
  }
  return contents;
}

}  // namespace drover::opensearch
