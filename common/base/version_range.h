// The forms of --to and --image that stand for one of several releases.
#ifndef DROVER_COMMON_BASE_VERSION_RANGE_H_
#define DROVER_COMMON_BASE_VERSION_RANGE_H_

#include <string>

#include "common/base/words.h"

namespace drover {

// "patch", "latest", "2" or "2.19".
inline bool IsVersionRange(const std::string& text) {
  if (text == "patch" || text == "latest") return true;
  return !text.empty() && text.find_first_not_of("0123456789.") == std::string::npos &&
         text.find('.') == text.rfind('.') && text.front() != '.' && text.back() != '.';
}

// `pattern` with `version` in place of its {version}, if it has one.
inline std::string FillVersion(const std::string& pattern, const std::string& version) {
  return Replaced(pattern, "{version}", version);
}

inline std::string NotATarget(const std::string& text) {
  return "'" + text + "' is not a version: expected 2.19.1, 2.19, 2, patch or latest";
}

}  // namespace drover

#endif  // DROVER_COMMON_BASE_VERSION_RANGE_H_
