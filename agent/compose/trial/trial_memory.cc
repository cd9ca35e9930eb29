#include "agent/compose/trial/trial_memory.h"

#include <re2/re2.h>

#include <algorithm>

namespace drover::agent {
namespace {

constexpr uint64_t kSmallHeap = uint64_t{512} << 20;

// With what a JVM needs beside its heap.
constexpr uint64_t FootprintOf(uint64_t heap) { return heap + (heap / 4) + (uint64_t{512} << 20); }

}  // namespace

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
  const uint64_t room = available / 2;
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
