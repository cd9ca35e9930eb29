// Why a cluster has refused a request, and what can be done about it.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSAL_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSAL_H_

#include <string>
#include "controller/model/access_fault.h"

namespace drover::opensearch {

// `reason` is the cluster's own ("type: reason", as FailureReason gives it), `user` whom Drover
// logs in as; empty: nobody.
std::string RemedyOfRefusal(const std::string& reason, const std::string& user);

// `reason` is that of a 429 or 503.
rollout::AccessFault FaultOfRefusal(const std::string& reason);

// Such a reason, and what else it can mean.
std::string ExplainRefusal(const std::string& reason);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSAL_H_
