// Changes of cluster settings; see ClusterApi.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SETTINGS_CALLS_H_
#define DROVER_CONTROLLER_OPENSEARCH_SETTINGS_CALLS_H_

#include <nlohmann/json.hpp>
#include <string>
#include <vector>
#include "controller/opensearch/cluster_api.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

inline constexpr Millis kSettingsTimeout{40'000};  // the cluster's own limit is 30 s

Status PutSettings(RestClient& client, const SettingChanges& persistent,
                   const SettingChanges& transient);
struct RejectedSettings {
  std::vector<std::string> names;
  std::string reason;  // may quote a value
};
// Sets those that the cluster accepts. `kind` is "persistent" or "transient".
StatusOr<std::vector<RejectedSettings>> PutAcceptedSettings(RestClient& client, const char* kind,
                                                            nlohmann::json settings);
StatusOr<std::vector<std::string>> RestoreTransientSettings(
    RestClient& client, const std::map<std::string, std::string>& settings);
StatusOr<std::vector<std::string>> ClearArchivedSettings(RestClient& client);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SETTINGS_CALLS_H_
