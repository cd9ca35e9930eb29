#include "controller/api/clusters/stored_passwords.h"

#include <re2/re2.h>
#include <sys/stat.h>

#include <filesystem>
#include <system_error>

#include "common/base/files.h"

namespace drover::api {

StatusOr<std::string> StorePasswordFile(const std::string& data_directory, const std::string& name,
                                        const std::string& password) {
  constexpr size_t kLongestPassword = 4096;
  if (!RE2::FullMatch(name, "[A-Za-z0-9][A-Za-z0-9._-]{0,99}")) {
    return InvalidArgument(
        "the password's name is not valid: expected up to 100 letters, digits, dots, dashes and "
        "underscores, a letter or digit first");
  }
  constexpr size_t kLongestPem = size_t{64} * 1024;
  const bool is_pem = name.ends_with(".pem") && password.size() <= kLongestPem &&
                      password.find("-----BEGIN ") != std::string::npos;
  if (!is_pem && (password.size() > kLongestPassword || password.find('\n') != std::string::npos))
    return InvalidArgument("the password is not valid: expected one line of up to 4096 bytes");
  std::error_code error;
  const std::string directory = std::filesystem::absolute(data_directory, error) / "passwords";
  std::string path = directory + "/" + name;
  if (password.empty()) {
    std::filesystem::remove(path, error);
    if (error) return Unavailable("cannot remove " + path + ": " + error.message());
    return path;
  }
  ::mkdir(directory.c_str(), 0700);
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, password + "\n", 0600));
  return path;
}

}  // namespace drover::api
