#include "common/base/printed_requests.h"

#include <algorithm>

namespace drover::printed {

size_t RequestLength(std::string_view text) {
  const std::string_view method = text.substr(0, text.find(' ') + 1);
  if (method != "GET " && method != "PUT " && method != "POST " && method != "DELETE ") return 0;
  const size_t end = std::min(text.find_first_of(" \n", method.size()), text.size());
  const size_t path_end = text.find_last_not_of(".,;:)", end - 1) + 1;
  if (path_end < end || !text.substr(end).starts_with(" {")) return path_end;
  int depth = 0;
  bool is_string = false;
  for (size_t at = end + 1; at < text.size(); ++at) {
    if (text[at] == '\\') {
      ++at;
    } else if (text[at] == '"') {
      is_string = !is_string;
    } else if (!is_string && (text[at] == '{' || text[at] == '}')) {
      depth += text[at] == '{' ? 1 : -1;
      if (depth == 0) return at + 1;
    }
  }
  return end;
}

}  // namespace drover::printed
