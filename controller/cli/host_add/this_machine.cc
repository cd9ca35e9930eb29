#include "controller/cli/host_add/this_machine.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <re2/re2.h>
#include <unistd.h>

#include <array>
#include <optional>

#include "common/base/files.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "controller/cli/local/programs.h"

namespace drover::cli::host_add {
namespace {

constexpr size_t kLargestAgent = size_t{1024} * 1024 * 1024;

struct SudoUser {
  uid_t uid = 0;
  gid_t gid = 0;
};

std::optional<SudoUser> SudoUserOf(const Environment& env) {
  SudoUser user;
  const bool is_known = RE2::FullMatch(env.variable("SUDO_UID"), R"((\d+))", &user.uid) &&
                        RE2::FullMatch(env.variable("SUDO_GID"), R"((\d+))", &user.gid);
  return env.is_root && is_known && user.uid != 0 ? std::optional(user) : std::nullopt;
}

local::ProcessVariables VariablesOfProcess(const std::string& directory) {
  return SplitAssignments(ReadFile(directory + "/environ").value_or(""), '\0');
}

// The variables with which the user called the sudo that started this program.
local::ProcessVariables VariablesBeforeSudo() {
  for (pid_t pid = ::getppid(); pid > 1;) {
    const std::string directory = "/proc/" + std::to_string(pid);
    const std::string status = ReadFile(directory + "/status").value_or("");
    if (status.starts_with("Name:\tsudo\n")) return VariablesOfProcess(directory);
    if (!RE2::PartialMatch(status, R"(\nPPid:\s*(\d+))", &pid)) break;
  }
  return {};
}

}  // namespace

StatusOr<AgentFile> LoadAgent(const Environment& env, const std::string& chosen) {
  DROVER_ASSIGN_OR_RETURN(const std::string path,
                          chosen.empty() ? local::FindProgram(env, "drover-agent") : chosen);
  AgentFile agent;
  DROVER_ASSIGN_OR_RETURN(agent.bytes, ReadFile(path, kLargestAgent));
  agent.digest = crypto::Sha256Hex(agent.bytes);
  agent.platform = PlatformOf(agent.bytes);
  if (!agent.platform.empty()) return agent;
  return InvalidArgument(path + " is not a Linux program for amd64 or arm64: expected " +
                         "bin/drover-agent of the unpacked archive");
}

StatusOr<SshProgram> FindSsh(const Environment& env, bool as_root) {
  const std::string search_path = env.variable("PATH");
  SshProgram ssh{{local::FindInPath("ssh", search_path)}, VariablesOfProcess("/proc/self"), ""};
  if (ssh.command.front().empty())
    return NotFound("ssh is not in PATH: install openssh-client, or on RHEL openssh-clients");
  const std::optional<SudoUser> user = SudoUserOf(env);
  if (!user || as_root) return ssh;
  // This static program cannot look up the groups of an LDAP user.
  const std::string setpriv = local::FindInPath("setpriv", search_path);
  ssh.sudo_user = env.variable("SUDO_USER");
  if (setpriv.empty()) {
    return NotFound("cannot run ssh as " + ssh.sudo_user +
                    " without setpriv: install util-linux, or add --ssh-as-root");
  }
  ssh.command.insert(ssh.command.begin(),
                     {setpriv, "--reuid=" + std::to_string(user->uid),
                      "--regid=" + std::to_string(user->gid), "--init-groups", "--"});
  // Only these: setpriv starts as root, and must not get a variable such as LD_PRELOAD.
  const local::ProcessVariables before = VariablesBeforeSudo();
  for (const char* name : {"SSH_AUTH_SOCK", "HOME", "PATH", "USER", "LOGNAME", "XDG_RUNTIME_DIR"}) {
    if (before.contains(name)) ssh.variables[name] = before.at(name);
  }
  if (std::string given = env.variable("SSH_AUTH_SOCK"); !given.empty())
    ssh.variables["SSH_AUTH_SOCK"] = std::move(given);
  return ssh;
}

void GiveToSudoUser(const Environment& env, const std::string& path) {
  if (const std::optional<SudoUser> user = SudoUserOf(env)) {
    [[maybe_unused]] const int result = ::lchown(path.c_str(), user->uid, user->gid);
  }
}

std::vector<std::string> OwnAddresses() {
  std::vector<std::string> addresses;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return addresses;
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || (one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP ||
        RE2::FullMatch(one->ifa_name, "docker.*|br-[0-9a-f]{12}")) {
      continue;
    }
    const socklen_t size =
        one->ifa_addr->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::array<char, NI_MAXHOST> ip{};
    if (::getnameinfo(one->ifa_addr, size, ip.data(), ip.size(), nullptr, 0, NI_NUMERICHOST) == 0 &&
        !RE2::PartialMatch(ip.data(), R"(^(fe80:|169\.254\.))")) {
      addresses.emplace_back(ip.data());
    }
  }
  ::freeifaddrs(first);
  return addresses;
}

}  // namespace drover::cli::host_add
