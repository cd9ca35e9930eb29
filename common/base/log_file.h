// How the programs of single-host mode bound their log files.
#ifndef DROVER_COMMON_BASE_LOG_FILE_H_
#define DROVER_COMMON_BASE_LOG_FILE_H_

#include <cstddef>

namespace drover {

// Names the file that a program's standard error is redirected to. The program then rotates it from
// NAME.log to NAME.1.log, and redirects standard output and error to each new file.
inline constexpr char kLogFileVariable[] = "DROVER_LOG_FILE";
inline constexpr size_t kMaxLogFileBytes = size_t{4} * 1024 * 1024;

}  // namespace drover

#endif  // DROVER_COMMON_BASE_LOG_FILE_H_
