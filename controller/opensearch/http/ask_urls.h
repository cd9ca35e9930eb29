// Addresses that are no OpenSearch node's: by which members of a service say that they serve.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_ASK_URLS_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_ASK_URLS_H_

#include <string>
#include <vector>

#include "controller/model/cluster_spec.h"

namespace drover::opensearch {

// For each address why it did not answer 200 to a GET within seconds, a sentence; empty: it did.
// Asked side by side, with the authority, certificate and user that `spec` names. Redirects are not
// followed.
std::vector<std::string> AskUrls(const rollout::ClusterSpec& spec,
                                 const std::vector<std::string>& urls);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_ASK_URLS_H_
