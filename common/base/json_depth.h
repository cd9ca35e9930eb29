// The JSON library parses any depth, but copies, compares and prints values recursively.
#ifndef DROVER_COMMON_BASE_JSON_DEPTH_H_
#define DROVER_COMMON_BASE_JSON_DEPTH_H_

#include <string_view>

namespace drover {

// Whether more than `limit` objects and arrays are open at some point of the text.
inline bool JsonNestsDeeperThan(std::string_view text, int limit) {
  int depth = 0;
  bool is_in_string = false;
  for (size_t at = 0; at < text.size() && depth <= limit; ++at) {
    const char c = text[at];
    if (c == '"') {
      is_in_string = !is_in_string;
    } else if (is_in_string) {
      if (c == '\\') ++at;
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if (c == '}' || c == ']') {
      --depth;
    }
  }
  return depth > limit;
}

}  // namespace drover

#endif  // DROVER_COMMON_BASE_JSON_DEPTH_H_
