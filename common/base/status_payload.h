// Text that travels with a Status beside its message. An OK status carries none.
#ifndef DROVER_COMMON_BASE_STATUS_PAYLOAD_H_
#define DROVER_COMMON_BASE_STATUS_PAYLOAD_H_

#include <optional>
#include <string>

#include "absl/strings/cord.h"
#include "common/base/status.h"

namespace drover {

inline Status WithPayload(Status status, const char* key, const std::string& text) {
  status.SetPayload(key, absl::Cord(text));
  return status;
}

inline std::optional<std::string> PayloadOf(const Status& status, const char* key) {
  const auto payload = status.GetPayload(key);
  return payload ? std::optional(std::string(*payload)) : std::nullopt;
}

}  // namespace drover

#endif  // DROVER_COMMON_BASE_STATUS_PAYLOAD_H_
