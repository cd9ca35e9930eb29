// Text files as editors on any system save them.
#ifndef DROVER_CONTROLLER_CLI_TEXT_FILE_H_
#define DROVER_CONTROLLER_CLI_TEXT_FILE_H_

#include <string>

#include "common/base/status.h"

namespace drover::cli {

// The text in UTF-8, without a byte order mark: UTF-16 is read where it has one. INVALID_ARGUMENT
// names the place of the first byte that is neither, as FILE:LINE:COLUMN; what it means is never
// guessed.
StatusOr<std::string> ToUtf8(const std::string& bytes, const std::string& file_name);

// The bytes of a file that the user has named. The error for one above 2 MiB ends with `advice`.
StatusOr<std::string> ReadInputFile(const std::string& path, const std::string& advice);

// A cluster file, in UTF-8.
StatusOr<std::string> ReadClusterFileText(const std::string& path);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_TEXT_FILE_H_
