// What a client needs to talk to a node.
#ifndef DROVER_CONTROLLER_MODEL_NODE_ACCESS_H_
#define DROVER_CONTROLLER_MODEL_NODE_ACCESS_H_

#include <chrono>
#include <cstdint>

#include "common/base/time.h"

namespace drover::rollout {

// Whether the Security plugin is active. The numbers are stored.
enum class Security : uint8_t { kUnknown, kOff, kOn };

struct NodeAccess {
  Security security = Security::kUnknown;
  bool tls = false;
  bool operator==(const NodeAccess&) const = default;
};

// How long before a node's certificate expires Drover warns.
inline constexpr Millis kCertificateWarning = std::chrono::days(30);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_NODE_ACCESS_H_
