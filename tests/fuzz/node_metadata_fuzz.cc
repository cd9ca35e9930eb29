// Input: a file from a _state directory.
#include <zlib.h>

#include <string>

#include "agent/volumes/node_metadata.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

// A fuzzer would not find the checksum by itself.
std::string WithChecksum(std::string file) {
  if (file.size() < 8) return file;
  uint64_t sum = crc32_z(0, reinterpret_cast<const Bytef*>(file.data()), file.size() - 8);
  for (size_t i = 1; i <= 8; ++i, sum >>= 8) file[file.size() - i] = static_cast<char>(sum);
  return file;
}

}  // namespace

void CheckInput(const std::string& input) {
  const std::string file = WithChecksum(input);
  for (const auto parse : {agent::ParseNodeCommit, agent::ParseIndexState}) {
    Require(file == input || !parse(input), "a wrong checksum gives no result");
    const auto found = parse(file);
    if (!found) continue;
    Require(!found->name.empty() && file.find(found->name) != std::string::npos,
            "the name is in the file");
    Require(found->version > 0 && file.find(std::to_string(found->version)) != std::string::npos,
            "the version is in the file");
    Require(!parse(file.substr(0, file.size() - 1)), "a truncated file gives no result");
  }
}

}  // namespace drover::fuzz
