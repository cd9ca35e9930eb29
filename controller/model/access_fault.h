// Why a request to a cluster failed, as a value that travels with its Status.
#ifndef DROVER_CONTROLLER_MODEL_ACCESS_FAULT_H_
#define DROVER_CONTROLLER_MODEL_ACCESS_FAULT_H_

#include <cstdint>
#include <string>

#include "common/base/status.h"

namespace drover::rollout {

// If several endpoints fail, the highest value stands for all of them.
enum class AccessFault : uint8_t {
  kOther,  // also if nothing failed
  kNoConnection,
  kAgentUnreachable,  // so it is not known whether its policy allows a tunnel
  kCertificate,
  kClientCertificate,  // the nodes refuse Drover's
  kNoTunnel,           // refused by the host's policy, or by a missing route
  kNoManager,          // 503, because no cluster manager is elected
  kOverloaded,         // 429 from a circuit breaker
  kBlock,              // 403 from a cluster block or an index block
  kPermission,         // any other 403
  kLogin,              // 401
  kLocalFile,          // the controller cannot read a certificate, key or password
};

// Whether the fault is in Drover's own files or credentials, so the cluster may well be running.
bool IsOwnFault(AccessFault fault);

// Whether new credentials cure it.
bool IsCutOff(AccessFault fault);

Status WithFault(Status status, AccessFault fault);
AccessFault FaultOf(const Status& status);

// `cause` is the message without the cluster and the request, for a line that names the cluster.
Status WithCause(Status status, const std::string& cause);
// The whole message if there is no such part.
std::string CauseOf(const Status& status);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_ACCESS_FAULT_H_
