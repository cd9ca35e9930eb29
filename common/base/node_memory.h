// How much of a host's memory a second, temporary node may take.
#ifndef DROVER_COMMON_BASE_NODE_MEMORY_H_
#define DROVER_COMMON_BASE_NODE_MEMORY_H_

#include <algorithm>
#include <cstdint>

namespace drover {

inline constexpr uint64_t kSmallHeap = uint64_t{512} << 20;

// With what a JVM needs beside its heap.
constexpr uint64_t FootprintOf(uint64_t heap) { return heap + (heap / 4) + (uint64_t{512} << 20); }

// Available memory with which a node with the small heap fits.
inline constexpr uint64_t kLeastMemoryForNode = FootprintOf(kSmallHeap) + (uint64_t{256} << 20);

// Half of what is available, or more for the small heap.
constexpr uint64_t RoomForNode(uint64_t available) {
  return std::max(available / 2, available < kLeastMemoryForNode ? 0 : FootprintOf(kSmallHeap));
}

}  // namespace drover

#endif  // DROVER_COMMON_BASE_NODE_MEMORY_H_
