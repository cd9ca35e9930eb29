// Copies that do not recover by themselves.
#ifndef DROVER_CONTROLLER_OPENSEARCH_RETRY_SHARDS_H_
#define DROVER_CONTROLLER_OPENSEARCH_RETRY_SHARDS_H_

#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// Has the cluster try again what it gave up after five attempts, and begin anew with every copy
// that recovers from another one. One whose source or target no longer answers would keep its place
// for half an hour, and `retry_failed` alone does not touch it (OpenSearch#20177).
Status RetryShards(RestClient& client);

// See ClusterApi::RetryUnassignedShards. A delayed replica that no node accepts stays delayed.
Status RetryUnassignedShards(RestClient& client);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_RETRY_SHARDS_H_
