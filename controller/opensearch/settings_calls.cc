#include "controller/opensearch/settings_calls.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_cluster.h"

namespace drover::opensearch {
namespace {

nlohmann::json ToJson(const SettingChanges& changes) {
  nlohmann::json json = nlohmann::json::object();
  for (const auto& [key, value] : changes) {
    json[key] = value ? nlohmann::json(*value) : nlohmann::json();
  }
  return json;
}

// What reads back otherwise than it was put, as a sentence; empty where all is as put. A null with
// a wildcard ("archived.*") stands for every key that it matches.
std::string Difference(const std::string& kind, const SettingChanges& changes,
                       const std::map<std::string, std::string>& now) {
  for (const auto& [key, value] : changes) {
    const bool wildcard = !value && !key.empty() && key.back() == '*';
    const std::string prefix = wildcard ? key.substr(0, key.size() - 1) : key;
    const auto found = wildcard ? now.lower_bound(prefix) : now.find(key);
    const bool present =
        found != now.end() && (!wildcard || found->first.compare(0, prefix.size(), prefix) == 0);
    if (present != value.has_value() || (present && found->second != *value)) {
      return kind + " setting " + (present ? found->first : key) + " was set to " +
             (value ? "\"" + *value + "\"" : "its default") + " but reads back as " +
             (present ? "\"" + found->second + "\"" : "its default");
    }
  }
  return "";
}

// A transient setting that takes the place of a persistent one just put; empty where there is none.
std::string Override(const SettingChanges& persistent, const SettingChanges& transient,
                     const std::map<std::string, std::string>& transient_now) {
  for (const auto& [key, value] : persistent) {
    const auto found = transient_now.find(key);
    if (!value || found == transient_now.end() || found->second == *value) continue;
    if (transient.count(key) > 0) continue;
    return "persistent setting " + key + " = \"" + *value +
           "\" has no effect: the transient value \"" + found->second +
           "\" overrides it; remove it with PUT _cluster/settings " + "{\"transient\":{\"" + key +
           "\":null}}";
  }
  return "";
}

}  // namespace

Status PutSettings(RestClient& client, const SettingChanges& persistent,
                   const SettingChanges& transient) {
  RestRequest request{.method = "PUT", .path = "/_cluster/settings", .timeout = kSettingsTimeout};
  nlohmann::json body = nlohmann::json::object();
  if (!persistent.empty()) body["persistent"] = ToJson(persistent);
  if (!transient.empty()) body["transient"] = ToJson(transient);
  if (body.empty()) return OkStatus();
  request.body = Dump(body);
  DROVER_RETURN_IF_ERROR(AskJson(client, request).status());
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json now,
                          AskJson(client, {.path = "/_cluster/settings?flat_settings=true",
                                           .timeout = kSettingsTimeout}));
  rollout::ClusterObservation settings;
  AddClusterSettings(now, settings);
  std::string problem = Difference("persistent", persistent, settings.persistent_settings);
  if (problem.empty()) {
    problem = Difference("transient", transient, settings.transient_settings);
  }
  if (problem.empty()) problem = Override(persistent, transient, settings.transient_settings);
  return problem.empty() ? OkStatus()
                         : FailedPrecondition("cluster " + client.spec().name + ": " + problem);
}

StatusOr<std::vector<std::string>> ClearArchivedSettings(RestClient& client) {
  static constexpr char kArchived[] = "archived.";
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json now,
                          AskJson(client, {.path = "/_cluster/settings?flat_settings=true",
                                           .timeout = kSettingsTimeout}));
  rollout::ClusterObservation settings;
  AddClusterSettings(now, settings);
  std::vector<std::string> names;
  for (const auto* kind : {&settings.persistent_settings, &settings.transient_settings}) {
    for (const auto& [name, value] : *kind) {
      if (name.starts_with(kArchived)) names.push_back(name);
    }
  }
  if (names.empty()) return names;
  const SettingChanges none = {{std::string(kArchived) + "*", std::nullopt}};
  DROVER_RETURN_IF_ERROR(PutSettings(client, none, none));
  return names;
}

}  // namespace drover::opensearch
