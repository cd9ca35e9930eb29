// Names and limits that both ends of a tunnel rely on.
#ifndef DROVER_COMMON_TUNNEL_PROTOCOL_H_
#define DROVER_COMMON_TUNNEL_PROTOCOL_H_

#include <cstddef>

#include "common/base/time.h"

namespace drover::tunnel {

inline constexpr char kIdMetadataKey[] = "drover-tunnel";

inline constexpr size_t kMaxChunkBytes = size_t{32} * 1024;
inline constexpr size_t kMaxTunnelsPerAgent = 256;

// The agent delivers no chunk that is older. The rollout engine allows for this delay when it waits
// for an unanswered request to expire.
inline constexpr Millis kMaxChunkAge{10'000};
inline bool IsTooOld(Millis chunk_age) { return chunk_age > kMaxChunkAge; }

// The agent's limit for connecting, and the controller's for the whole opening.
inline constexpr Millis kDialTimeout{3'000};
inline constexpr Millis kOpenTimeout{4'500};

}  // namespace drover::tunnel

#endif  // DROVER_COMMON_TUNNEL_PROTOCOL_H_
