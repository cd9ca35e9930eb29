// What the fuzz targets share.
#ifndef DROVER_TESTS_FUZZ_FUZZ_H_
#define DROVER_TESTS_FUZZ_FUZZ_H_

#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>

namespace drover::fuzz {

// Defined by each target: aborts if `input` violates a property.
void CheckInput(const std::string& input);

inline void Require(bool holds, const char* property) {
  if (holds) return;
  std::fprintf(stderr, "property violated: %s\n", property);
  std::abort();
}

// The text before and after the first `separator`. Without one, the second part is empty.
inline std::pair<std::string, std::string> Cut(const std::string& text,
                                               const std::string& separator) {
  const size_t at = text.find(separator);
  if (at == std::string::npos) return {text, ""};
  return {text.substr(0, at), text.substr(at + separator.size())};
}

}  // namespace drover::fuzz

#endif  // DROVER_TESTS_FUZZ_FUZZ_H_
