// The number by which Drover's programs know whether they can work together.
#ifndef DROVER_COMMON_BASE_PROTOCOL_H_
#define DROVER_COMMON_BASE_PROTOCOL_H_

#include <cstdint>

namespace drover {

// Raise it, at most once per release, when one program begins to rely on something new in another.
// A program that states no number has 0.
inline constexpr uint32_t kProtocol = 2;

// Whether this client or agent may use a controller that states that number.
constexpr bool CanUseController(uint32_t protocol) { return protocol >= kProtocol; }

}  // namespace drover

#endif  // DROVER_COMMON_BASE_PROTOCOL_H_
