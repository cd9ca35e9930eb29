#include "controller/opensearch/settings_calls.h"

#include <ranges>

#include "common/base/words.h"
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
  // A read-only cluster refuses even the values that it has.
  const Status put = AskJson(client, request).status();
  if (put.code() != StatusCode::kPermissionDenied) DROVER_RETURN_IF_ERROR(put);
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
  if (problem.empty()) return OkStatus();
  return put.ok() ? FailedPrecondition("cluster " + client.spec().name + ": " + problem) : put;
}

// In one request, because some are valid only together, such as the disk watermarks.
StatusOr<std::vector<RejectedSettings>> PutAcceptedSettings(RestClient& client, const char* kind,
                                                            nlohmann::json settings) {
  constexpr long kBadRequest = 400;
  std::vector<RejectedSettings> refusals;
  while (!settings.empty()) {
    const RestRequest request{.method = "PUT",
                              .path = "/_cluster/settings",
                              .body = Dump({{kind, settings}}),
                              .timeout = kSettingsTimeout};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
    if (answer.status < kBadRequest) break;
    const std::string reason = Text(At(ParseJson(answer.body), {"error", "reason"}));
    if (answer.status != kBadRequest || reason.find("[archived.") != std::string::npos)
      return FailureStatus(request, answer);
    std::vector<std::string> named, all;
    for (const auto& [name, value] : settings.items()) {
      all.push_back(name);
      if (reason.find("[" + name + "]") != std::string::npos) named.push_back(name);
    }
    refusals.push_back({named.empty() ? all : named, reason});
    for (const std::string& name : refusals.back().names) settings.erase(name);
  }
  return refusals;
}

StatusOr<std::vector<std::string>> RestoreTransientSettings(
    RestClient& client, const std::map<std::string, std::string>& settings) {
  auto refusals = PutAcceptedSettings(client, "transient", settings);
  // The owner has made the cluster read-only.
  if (rollout::FaultOf(refusals.status()) == rollout::AccessFault::kBlock)
    refusals = std::vector<RejectedSettings>{
        {settings | std::views::keys | std::ranges::to<std::vector>(), Message(refusals.status())}};
  DROVER_RETURN_IF_ERROR(refusals.status());
  std::vector<std::string> sentences;
  sentences.reserve(refusals->size());
  for (const auto& [names, reason] : *refusals)
    sentences.push_back("not set again: transient " + ListInWords(names) + ": " + reason);
  return sentences;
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
