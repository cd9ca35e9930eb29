#include "controller/opensearch/plugin_objects.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "controller/model/ism_index.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/planning/inventory.h"

namespace drover::opensearch {
namespace {

// The plugins' own APIs also work where the Security plugin hides their indexes.
struct PluginObjectKind {
  const char* name;
  const char* index;
  const char* path;
  const char* body;
  const char* list;  // a JSON pointer into the answer
  // Comma-separated pointers into an object. Only a user's edit changes these: another version may
  // print further defaults, and both Drover and the plugins start and stop jobs.
  const char* revision;
};

constexpr std::array<PluginObjectKind, 5> kPluginObjectKinds = {{
    {"ISM policy", rollout::kIsmIndex, "/_plugins/_ism/policies?size=10000", "", "/policies",
     "/_seq_no"},
    {"snapshot policy", rollout::kIsmIndex, "/_plugins/_sm/policies?size=10000", "", "/policies",
     "/sm_policy/creation,/sm_policy/deletion,/sm_policy/snapshot_config,/sm_policy/notification"},
    {"rollup job", rollout::kIsmIndex, "/_plugins/_rollup/jobs?size=10000", "", "/rollups",
     "/rollup/description,/rollup/page_size,/rollup/target_index"},
    {"transform job", rollout::kIsmIndex, "/_plugins/_transform?size=10000", "", "/transforms",
     "/transform/description,/transform/page_size,/transform/target_index"},
    {"log type", rollout::kLogTypesIndex, "/_plugins/_security_analytics/logtype/_search",
     R"({"size":10000,"query":{"match":{"source":"Custom"}}})", "/hits/hits",
     "/_source/name,/_source/description,/_source/category"},
}};

const nlohmann::json& AtPointer(const nlohmann::json& value, const std::string& text) {
  static const nlohmann::json none;
  const nlohmann::json::json_pointer pointer(text);
  return value.contains(pointer) ? value.at(pointer) : none;
}

std::optional<std::map<std::string, uint64_t>> ReadPluginObjects(RestClient& client,
                                                                 const PluginObjectKind& kind) {
  const StatusOr<nlohmann::json> answer = AskJson(client, {.path = kind.path, .body = kind.body});
  if (!answer.ok() || !AtPointer(*answer, kind.list).is_array()) return std::nullopt;
  std::map<std::string, uint64_t> objects;
  for (const nlohmann::json& object : AtPointer(*answer, kind.list)) {
    std::string revision;
    for (const std::string& pointer : Texts(kind.revision))
      revision += Dump(AtPointer(object, pointer));
    objects[Text(At(object, {"_id"}))] =
        std::strtoull(rollout::Checksum(revision).c_str(), nullptr, 16);
  }
  return objects;
}

}  // namespace

void AddPluginObjects(RestClient& client, rollout::ClusterObservation* seen) {
  for (const PluginObjectKind& kind : kPluginObjectKinds) {
    const auto index = std::ranges::find(seen->indices, kind.index, &rollout::IndexView::name);
    auto& objects = seen->plugin_objects[kind.name];
    if (index == seen->indices.end()) {
      objects.emplace();
    } else {
      // Without a count its primary has not started, and a search would wait for it.
      objects = index->operations ? ReadPluginObjects(client, kind) : std::nullopt;
    }
  }
}

}  // namespace drover::opensearch
