// Why an exchange failed, in a sentence that says which setting to look at.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_TRANSFER_FAILURE_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_TRANSFER_FAILURE_H_

#include <string>

#include "controller/model/cluster_spec.h"
#include "controller/opensearch/http/curl_lane.h"

namespace drover::opensearch {

// For a transfer without an answer (curl_code is not 0). Does not repeat the endpoint's address.
std::string DescribeTransferFailure(const Transfer& transfer, const rollout::ClusterSpec& spec);

rollout::AccessFault FaultOfTransfer(const Transfer& transfer, const rollout::ClusterSpec& spec);

// True where the time was over before the answer.
bool TimedOut(const Transfer& transfer);
// The connection was closed or reset before the response was complete.
bool WasCutOff(const Transfer& transfer);
// It has failed as HTTP does at a TLS port, or the reverse.
bool MayBeOtherScheme(const Transfer& transfer);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_TRANSFER_FAILURE_H_
