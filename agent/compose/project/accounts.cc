#include "agent/compose/project/accounts.h"

#include <pwd.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <memory>

namespace drover::agent {

// Read from the file: the agent is linked statically, and getpwent(3) loads libraries.
std::vector<Account> AccountsOf(const std::string& path) {
  std::vector<Account> result;
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::fopen(path.c_str(), "re"), std::fclose);
  if (file == nullptr) return result;
  passwd entry{};
  passwd* found = nullptr;
  char buffer[4096];
  while (fgetpwent_r(file.get(), &entry, buffer, sizeof(buffer), &found) == 0) {
    result.push_back({entry.pw_name, entry.pw_uid, entry.pw_dir});
  }
  return result;
}

std::string AgentUser() {
  for (const Account& account : AccountsOf()) {
    if (account.uid == geteuid()) return account.name;
  }
  return std::to_string(geteuid());
}

std::string AgentHome() {
  const char* home = std::getenv("HOME");
  if (home != nullptr && *home != '\0') return home;
  for (const Account& account : AccountsOf()) {
    if (account.uid == geteuid() && !account.home.empty()) return account.home;
  }
  return "/root";
}

}  // namespace drover::agent
