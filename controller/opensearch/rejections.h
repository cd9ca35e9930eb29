// Which nodes reject requests because their heap is full.
#ifndef DROVER_CONTROLLER_OPENSEARCH_REJECTIONS_H_
#define DROVER_CONTROLLER_OPENSEARCH_REJECTIONS_H_

#include <map>
#include <string>
#include "common/base/status.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

// See ClusterApi::Rejections. Takes a second if there is any.
StatusOr<std::map<std::string, std::string>> ObserveRejections(RestClient& client);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_REJECTIONS_H_
