#include "controller/opensearch/http/connection_settings.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>

#include "common/base/files.h"
#include "common/base/words.h"
#include "controller/model/access_fault.h"

namespace drover::opensearch {
namespace {

constexpr size_t kFileLimit = 1024 * 1024;

std::string OwnUserName() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  ::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &found);
  return found == nullptr ? std::to_string(::geteuid()) : found->pw_name;
}

// A node may mount the same file, and would lose its access to it.
std::string HowToMakeReadable(const std::string& path) {
  const std::string user = OwnUserName();
  const std::string command = "sudo chown " + ShellWord(user) + " " + ShellWord(path);
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) {
    return "the controller's user " + user +
           " cannot enter its directory: copy the file to /etc/drover, chown the copy to that "
           "user, and name it in the cluster file";
  }
  return "unless a node uses this file too, run on the controller's host: " + command;
}

// Empty where `path` is empty.
StatusOr<std::string> Load(const rollout::ClusterSpec& spec, const std::string& setting,
                           const std::string& path) {
  if (path.empty()) return std::string();
  const std::string where = "cluster " + spec.name + ", " + setting;
  StatusOr<std::string> bytes = ReadFile(path, kFileLimit);
  if (bytes.status().code() == StatusCode::kPermissionDenied) {
    return PermissionDenied(where + ": " + Message(bytes.status()) + "; " +
                            HowToMakeReadable(path));
  }
  if (!bytes.ok()) return Annotate(bytes.status(), where);
  if (bytes->empty()) {
    return InvalidArgument(where + ": " + path +
                           " is empty; check the path and the file's contents");
  }
  return bytes;
}

Status Pair(const rollout::ClusterSpec& spec, const std::string& first, bool has_first,
            const std::string& second, bool has_second) {
  if (has_first == has_second) return OkStatus();
  return InvalidArgument("cluster " + spec.name + ": " + (has_first ? first : second) +
                         " is set without " + (has_first ? second : first) + "; set both or none");
}

StatusOr<ConnectionSettings> LoadFiles(const rollout::ClusterSpec& spec) {
  const rollout::TlsSpec& tls = spec.tls;
  DROVER_RETURN_IF_ERROR(Pair(spec, "tls.client_certificate", !tls.client_certificate.empty(),
                              "tls.client_key", !tls.client_key.empty()));
  DROVER_RETURN_IF_ERROR(Pair(spec, "auth.username", !spec.auth.username.empty(),
                              "auth.password_file", !spec.auth.password_file.empty()));
  ConnectionSettings settings;
  DROVER_ASSIGN_OR_RETURN(settings.ca_pem, Load(spec, "tls.ca", tls.ca));
  DROVER_ASSIGN_OR_RETURN(settings.client_certificate_pem,
                          Load(spec, "tls.client_certificate", tls.client_certificate));
  DROVER_ASSIGN_OR_RETURN(settings.client_key_pem, Load(spec, "tls.client_key", tls.client_key));
  settings.ca_path = tls.ca;
  settings.server_name = tls.server_name;
  settings.username = spec.auth.username;
  DROVER_ASSIGN_OR_RETURN(settings.password,
                          Load(spec, "auth.password_file", spec.auth.password_file));
  while (!settings.password.empty() &&
         (settings.password.back() == '\n' || settings.password.back() == '\r')) {
    settings.password.pop_back();
  }
  if (!spec.auth.password_file.empty() && settings.password.empty()) {
    return InvalidArgument("cluster " + spec.name +
                           ", auth.password_file: " + spec.auth.password_file +
                           " contains no password; write the password on a single line");
  }
  return settings;
}

}  // namespace

StatusOr<ConnectionSettings> LoadConnectionSettings(const rollout::ClusterSpec& spec) {
  StatusOr<ConnectionSettings> settings = LoadFiles(spec);
  if (settings.ok()) return settings;
  return rollout::WithFault(settings.status(), rollout::AccessFault::kLocalFile);
}

}  // namespace drover::opensearch
