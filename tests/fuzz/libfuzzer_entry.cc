#include <cstdint>
#include <string>

#include "tests/fuzz/fuzz.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  drover::fuzz::CheckInput(std::string(reinterpret_cast<const char*>(data), size));
  return 0;
}
