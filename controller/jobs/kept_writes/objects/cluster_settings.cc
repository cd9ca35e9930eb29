#include "controller/jobs/kept_writes/objects/cluster_settings.h"

#include <string>

#include "controller/opensearch/observe.h"
#include "controller/opensearch/settings_calls.h"
#include "controller/rollout/engine.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;

// The tool that lets a temporary node start without the others sets it.
constexpr char kSettingOfBootstrap[] = "cluster.metadata.unsafe-bootstrap";

// Null stands for the default. What the newer version has archived keeps the backup's value.
json ClusterSettingsToChange(const KeepPlan& plan, const json& retained, const json& present) {
  json changes = json::object();
  for (const json* settings : {&present, &retained}) {
    for (const auto& [name, any] : settings->items()) {
      const json& value = At(retained, {name.c_str()});
      if (value != At(present, {name.c_str()}) && !name.starts_with("archived.") &&
          !retained.contains("archived." + name) && name != rollout::kAllocation &&
          name != kSettingOfBootstrap && plan.cleanup.Find(name) == nullptr &&
          !rollout::IsSettingOfPlugin(name))
        changes[name] = value;
    }
  }
  return changes;
}

StatusOr<json> ReadClusterSettings(opensearch::RestClient& client) {
  return AskJson(client, {.path = "/_cluster/settings?flat_settings=true"});
}

}  // namespace

StatusOr<json> LiftClusterBlocks(opensearch::RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(json settings, ReadClusterSettings(client));
  // A read-only cluster takes only a request with nothing else in it.
  for (const char* block : {"read_only", "read_only_allow_delete", "create_index"}) {
    const std::string name = kClusterBlocks + std::string(block);
    if (!settings["persistent"].contains(name)) continue;
    Status put = PutAcceptedSettings(client, "persistent", {{name, nullptr}}).status();
    if (put.code() == StatusCode::kUnavailable) return put;
  }
  return settings["persistent"];
}

Status MatchClusterSettings(const KeepPlan& plan, const json& retained, SettingsToMatch which,
                            KeptIndexes* results) {
  if (which == SettingsToMatch::kWithoutBlocks)
    DROVER_RETURN_IF_ERROR(LiftClusterBlocks(*plan.live).status());
  DROVER_ASSIGN_OR_RETURN(json present, ReadClusterSettings(*plan.live));
  json changes = ClusterSettingsToChange(plan, retained, present["persistent"]);
  for (const json all = changes; const auto& [name, value] : all.items()) {
    if ((which != SettingsToMatch::kAll && name.starts_with(kClusterBlocks)) ||
        (which == SettingsToMatch::kOnlyMissing && present["persistent"].contains(name)))
      changes.erase(name);
  }
  Status put = PutAcceptedSettings(*plan.live, "persistent", changes).status();
  if (put.code() == StatusCode::kUnavailable) return put;
  if (!changes.empty()) {
    DROVER_ASSIGN_OR_RETURN(present, ReadClusterSettings(*plan.live));
  }
  // A reason of the cluster could quote a secret.
  const auto note = [&](const std::string& name, bool was_sent) {
    NoteNotKept(was_sent ? "the older version has not accepted it"
                         : "it differs, and may have been changed since",
                0, false, &(*results)["cluster setting " + name]);
  };
  for (const json left = ClusterSettingsToChange(plan, retained, present["persistent"]);
       const auto& one : left.items())
    note(one.key(), changes.contains(one.key()));
  // The rollback has sent them already.
  for (const auto& [name, value] : plan.cleanup.transient()) {
    if (which == SettingsToMatch::kAll && !present["transient"].contains(name)) note(name, true);
  }
  return OkStatus();
}

}  // namespace drover::jobs
