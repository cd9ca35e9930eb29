#include <sys/stat.h>

#include <cerrno>
#include <cstring>

#include "common/base/files.h"
#include "common/base/words.h"
#include "web/config/config.h"
#include "web/config/reader.h"

namespace drover::web {
namespace {

constexpr size_t kShortestSecret = 20;
constexpr size_t kLongestSecret = 4096;

}  // namespace

Status CheckPrivate(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) {
    // Without the path, which may be the secret itself, pasted in the wrong place.
    return NotFound(std::string("cannot access the file: ") + std::strerror(errno) +
                    "; expected the path of a file that contains the secret, either absolute or "
                    "relative to this configuration file");
  }
  if ((info.st_mode & (S_IROTH | S_IWOTH)) == 0) return OkStatus();
  return PermissionDenied("every user can read or write " + path +
                          ", which holds a secret: chmod o-rw " + path);
}

StatusOr<std::vector<std::string>> ReadSecretLines(const std::string& path) {
  DROVER_RETURN_IF_ERROR(CheckPrivate(path));
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(path, kLongestSecret));
  return SplitList(text, "\n");
}

StatusOr<std::string> ReadSecret(const std::string& path) {
  DROVER_RETURN_IF_ERROR(CheckPrivate(path));
  DROVER_ASSIGN_OR_RETURN(std::string text, ReadFile(path, kLongestSecret));
  text = Trimmed(text);
  if (text.size() >= kShortestSecret && text.find_first_of(" \t\r\n") == std::string::npos) {
    return text;
  }
  return InvalidArgument(path + " does not contain a valid secret: expected one line of at least " +
                         std::to_string(kShortestSecret) +
                         " characters without spaces; create one with: openssl rand -hex 32");
}

}  // namespace drover::web
