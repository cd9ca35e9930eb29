// Whether agents may be used for a new plan or job. An open rollout does not ask.
#ifndef DROVER_CONTROLLER_MODEL_AGENT_PROTOCOL_H_
#define DROVER_CONTROLLER_MODEL_AGENT_PROTOCOL_H_

#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/model/operation.h"

namespace drover::rollout {

struct ProtocolMismatch {
  std::string what, remedy;
};

// No value if each connected agent states the controller's protocol number. Hosts may be null or
// repeated.
std::optional<ProtocolMismatch> FindProtocolMismatch(const std::vector<const HostView*>& hosts);

// The same as FAILED_PRECONDITION.
Status CheckProtocol(const std::vector<const HostView*>& hosts);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_AGENT_PROTOCOL_H_
