// Changes of cluster settings; see ClusterApi.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SETTINGS_CALLS_H_
#define DROVER_CONTROLLER_OPENSEARCH_SETTINGS_CALLS_H_

#include <string>
#include <vector>
#include "controller/opensearch/cluster_api.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

inline constexpr Millis kSettingsTimeout{40'000};  // the cluster's own limit is 30 s

Status PutSettings(RestClient& client, const SettingChanges& persistent,
                   const SettingChanges& transient);
StatusOr<std::vector<std::string>> RestoreTransientSettings(
    RestClient& client, std::map<std::string, std::string> settings);
StatusOr<std::vector<std::string>> ClearArchivedSettings(RestClient& client);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SETTINGS_CALLS_H_
