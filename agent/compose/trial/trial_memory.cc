#include "agent/compose/trial/trial_memory.h"

#include <re2/re2.h>

#include "common/base/node_memory.h"

namespace drover::agent {

uint64_t HeapIn(const std::string& java_options) {
  static const RE2 option(R"(-Xmx(\d{1,7})([kKmMgG])\b)");
  re2::StringPiece rest(java_options);
  uint64_t heap = 0, number = 0;
  for (std::string unit; RE2::FindAndConsume(&rest, option, &number, &unit);) {
    heap = number << (10 * ((std::string("kKmMgG").find(unit) / 2) + 1));
  }
  return heap;
}

StatusOr<TrialMemory> FitTrial(const std::string& java_options, uint64_t limit,
                               uint64_t available) {
  const uint64_t room = RoomForNode(available);
  TrialMemory memory{HeapIn(java_options)};
  if (limit > 0 && limit <= room) return memory;
  memory.lower_limit = room;
  if (memory.heap_bytes > 0 && FootprintOf(memory.heap_bytes) <= room) return memory;
  if (FootprintOf(kSmallHeap) > room) {
    return MakeStatus(StatusCode::kResourceExhausted,
                      "the host has only " + std::to_string(available >> 20) +
                          " MiB of memory available, which is too little for a second node");
  }
  memory.java_options = java_options + " -Xms512m -Xmx512m";
  return memory;
}

}  // namespace drover::agent
