// Files of searches, as Dev Tools saves them or in the format of _msearch.
#ifndef DROVER_CONTROLLER_CLI_SEARCH_FILE_H_
#define DROVER_CONTROLLER_CLI_SEARCH_FILE_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "drover/control/v1/rehearsal.pb.h"

namespace drover::cli {

struct SearchFile {
  std::string name = {};  // empty if none was given
  std::vector<control::v1::GivenSearch> searches = {};
  std::vector<std::string> skipped_lines = {};  // of the requests that are no searches
};

// INVALID_ARGUMENT names the file and the line.
StatusOr<SearchFile> ParseSearchFile(const std::string& bytes, const std::string& name);
StatusOr<SearchFile> ReadSearchFile(const std::string& path);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_SEARCH_FILE_H_
