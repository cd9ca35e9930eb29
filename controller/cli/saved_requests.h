// Splits a Dev Tools export, an .http file or a list of curl commands into requests.
#ifndef DROVER_CONTROLLER_CLI_SAVED_REQUESTS_H_
#define DROVER_CONTROLLER_CLI_SAVED_REQUESTS_H_

#include <string>
#include <vector>

#include "common/base/status.h"

namespace drover::cli {

// Without comments and triple quotes, but with its line breaks. It may be invalid JSON.
struct SavedBody {
  size_t line = 0;
  std::string text;
};

// Headers are dropped, and the variables that the file defines are replaced.
struct SavedRequest {
  size_t line = 0;
  std::string method = {};
  std::string url = {};  // may hold credentials
  std::vector<SavedBody> bodies = {};
  Status problem = {};  // matters only if the request is a search
};

// Bodies at the start of the file become a request to _msearch. Takes linear time.
StatusOr<std::vector<SavedRequest>> SplitSavedRequests(std::string text, const std::string& file);

Status ErrorAtLine(const std::string& file, size_t line, const std::string& text);

inline constexpr char kBodyNeedsRequest[] =
    "a search needs a line such as GET /products/_search before its body, or the header and the "
    "body of _msearch; a header has only keys such as index and routing";

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_SAVED_REQUESTS_H_
