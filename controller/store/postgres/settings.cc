#include "controller/store/postgres/settings.h"

#include <arpa/inet.h>
#include <sys/stat.h>

#include <algorithm>
#include <map>

#include "common/base/files.h"
#include "common/base/words.h"
#include "controller/store/postgres/libpq.h"

namespace drover::store {
namespace {

constexpr size_t kMaxSecretBytes = 8192;

Status WrongUrl(const std::string& problem) { return InvalidArgument("database.url " + problem); }

// libpq takes a password with an unescaped slash for a port and a database name.
bool HasColonBeforeAt(const std::string& url) {
  const size_t at = url.rfind('@');
  return at != std::string::npos && url.find(':', url.find("//")) < at;
}

bool IsThisMachine(const std::string& host) {
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) == 1) return ntohl(address.s_addr) >> 24 == 127;
  return host.starts_with('/') || host == "localhost" || host == "::1";
}

bool AreAllThisMachine(const std::string& hosts) {
  return std::ranges::all_of(SplitLines(hosts, ','), IsThisMachine);
}

}  // namespace

Status CheckPostgresUrl(const std::string& url) {
  DROVER_ASSIGN_OR_RETURN(const Libpq* const pq, LoadLibpq());
  const bool is_url = url.starts_with("postgresql://") || url.starts_with("postgres://");
  PQconninfoOption* const parsed = is_url ? pq->PQconninfoParse(url.c_str(), nullptr) : nullptr;
  if (parsed == nullptr) {
    return WrongUrl(
        "is malformed or has an unknown parameter; expected "
        "postgresql://USER@HOST[,HOST]/DATABASE?sslmode=verify-full");
  }
  std::map<std::string, std::string> values;
  bool has_secret = HasColonBeforeAt(url);
  for (const PQconninfoOption* option = parsed; option->keyword != nullptr; ++option) {
    if (option->val == nullptr) continue;
    values[option->keyword] = option->val;
    has_secret |= option->dispchar[0] == '*';
  }
  pq->PQconninfoFree(parsed);
  if (has_secret) {
    return WrongUrl(
        "contains a password: put it in a file, and name that in database.password_file");
  }
  if (values["host"].empty() || values["dbname"].empty()) {
    return WrongUrl(
        "must name a host and a database; for a Unix socket, write "
        "postgresql:///DATABASE?host=/run/postgresql");
  }
  if (values["sslmode"] == "verify-full" ||
      (AreAllThisMachine(values["host"]) && AreAllThisMachine(values["hostaddr"]))) {
    return OkStatus();
  }
  return WrongUrl(
      "leads to another machine without verifying it: add sslmode=verify-full, and "
      "sslrootcert=FILE with the server's CA");
}

StatusOr<std::string> ReadSecretFile(const std::string& setting, const std::string& path) {
  StatusOr<std::string> text = ReadFile(path, kMaxSecretBytes);
  if (!text.ok()) return Annotate(text.status(), setting);
  struct stat info {};
  if (::stat(path.c_str(), &info) == 0 && (info.st_mode & (S_IROTH | S_IWOTH)) != 0) {
    return FailedPrecondition(setting + ": " + path + " is open to all users; run `chmod o= " +
                              path + "`, and check whether it was exposed");
  }
  while (text->ends_with('\n') || text->ends_with('\r')) text->pop_back();
  if (text->empty()) return FailedPrecondition(setting + ": " + path + " is empty");
  return text;
}

}  // namespace drover::store
