#include "controller/api/clusters/stored_passwords.h"

#include <re2/re2.h>
#include <sys/stat.h>

#include <algorithm>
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

StatusOr<std::vector<std::string>> DeleteStoredFiles(
    const std::string& data_directory, const store::ClusterRecord& cluster,
    const std::vector<store::ClusterRecord>& registered) {
  std::vector<std::string> deleted;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(data_directory + "/passwords", error)) {
    const std::string name = entry.path().filename();
    // The owner may keep files of other names there.
    std::string stored_for;
    if (!RE2::FullMatch(name, R"((.+)-[0-9a-f]{8}(?:-admin(?:-key)?\.pem)?)", &stored_for))
      continue;
    // As text, because a file of an older version may no longer parse.
    const auto names_it = [&name](const store::ClusterRecord& one) {
      return one.file.find(name) != std::string::npos;
    };
    const auto shares_it = [&](const auto& one) {
      return one.name != cluster.name && names_it(one);
    };
    if ((stored_for != cluster.name && !names_it(cluster)) ||
        std::ranges::any_of(registered, shares_it))
      continue;
    DROVER_ASSIGN_OR_RETURN(deleted.emplace_back(), StorePasswordFile(data_directory, name, ""));
  }
  std::ranges::sort(deleted);
  return deleted;
}

}  // namespace drover::api
