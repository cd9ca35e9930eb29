// The calls for one snapshot by its name (opensearch.md section 2); cluster_api.h says what each
// does.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SNAPSHOT_CALLS_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SNAPSHOT_CALLS_H_

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "controller/model/observation.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// `metadata` may be null.
Status BeginSnapshot(RestClient& client, const std::string& repository, const std::string& name,
                     const nlohmann::json& metadata);

// OpenSearch resolves wildcards and lists in the name; a snapshot of another name is not this one.
StatusOr<rollout::SnapshotView> GetSnapshot(RestClient& client, const std::string& repository,
                                            const std::string& name);

rollout::SnapshotBase NewestSnapshot(RestClient& client, const std::string& repository);

// NOT_FOUND where there is none. Sent once: after UNAVAILABLE it may be done or under way.
Status DeleteSnapshot(RestClient& client, const std::string& repository, const std::string& name);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SNAPSHOT_CALLS_H_
