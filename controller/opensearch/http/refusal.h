// Why a cluster answered 403, and what can be done about it.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSAL_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSAL_H_

#include <string>

namespace drover::opensearch {

// `reason` is the cluster's own ("type: reason", as FailureReason gives it), `user` whom Drover
// logs in as; empty: nobody.
std::string RemedyOfRefusal(const std::string& reason, const std::string& user);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSAL_H_
