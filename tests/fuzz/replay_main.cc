// Runs a fuzz target on each file of a directory, without libFuzzer.
#include <filesystem>
#include <iostream>

#include "common/base/files.h"
#include "tests/fuzz/fuzz.h"

int main(int argc, char** argv) {
  drover::fuzz::Require(argc == 2 && !std::filesystem::is_empty(argv[1]),
                        "the argument is a directory of inputs");
  for (const auto& entry : std::filesystem::directory_iterator(argv[1])) {
    std::cerr << entry.path() << '\n';
    drover::fuzz::CheckInput(drover::ReadFile(entry.path()).value());
  }
}
