#include "controller/cli/host_add/ssh.h"

#include <re2/re2.h>

#include "common/base/words.h"

namespace drover::cli::host_add {

Status CheckDestination(const std::string& destination) {
  static const RE2 kPlain(
      R"((\w[\w.@-]*@)?(\w[\w.+-]*|[[:xdigit:]]*:[[:xdigit:]]*:[[:xdigit:]:.]*))");
  static const RE2 kUrl(R"(ssh://(\w[\w.-]*@)?(\w[\w.-]*|\[[[:xdigit:]:.]+\])(:\d{1,5})?)");
  if (RE2::FullMatch(destination, kPlain) || RE2::FullMatch(destination, kUrl)) return OkStatus();
  return InvalidArgument("`" + destination +
                         "` is not an SSH destination: expected HOST, USER@HOST or "
                         "ssh://USER@HOST:PORT. Put other settings into ~/.ssh/config");
}

std::string NameInDestination(const std::string& destination) {
  std::string name;
  const bool is_name =
      RE2::FullMatch(destination, R"((?:ssh://)?(?:.*@)?([[:alnum:]][\w.-]{0,62}))", &name) &&
      !RE2::FullMatch(name, R"([\d.]+|localhost)");
  return is_name ? name : "";
}

local::Arguments SshArguments(const SshProgram& ssh, const std::string& destination,
                              bool may_prompt) {
  // The user's login shell reads this, and may be csh or fish.
  constexpr char kLoader[] =
      R"sh(exec /bin/sh -c 'echo @drover:login; read -r size && eval "$(head -c "$size")"')sh";
  local::Arguments arguments = ssh.command;
  // These undo settings for interactive logins. None concerns host keys.
  arguments.insert(arguments.end(),
                   {"-T", "-x", "-oRemoteCommand=none", "-oClearAllForwardings=yes",
                    "-oServerAliveInterval=15", "-oLogLevel=INFO"});
  if (!may_prompt) arguments.emplace_back("-oBatchMode=yes");
  arguments.insert(arguments.end(), {"--", destination, kLoader});
  return arguments;
}

std::string LastLineOf(const std::string& output) {
  const std::string text = Trimmed(output);
  return text.substr(text.rfind('\n') + 1);
}

Status ExplainSshFailure(const SshProgram& ssh, const std::string& destination,
                         const std::string& output) {
  const std::string command = "ssh " + ShellWord(destination);
  const std::string whose = ssh.sudo_user.empty()
                                ? ""
                                : " (ssh ran as " + ssh.sudo_user + "; --ssh-as-root changes that)";
  if (RE2::PartialMatch(output, "HOST IDENTIFICATION HAS CHANGED|REVOKED HOST KEY")) {
    return PermissionDenied(
        "its SSH host key has changed or is revoked. Find out why before you trust it; for the "
        "fingerprint, run: " +
        command);
  }
  if (RE2::PartialMatch(output, "Host key verification failed")) {
    return Unauthenticated("its SSH host key is not in known_hosts" + whose +
                           ". To check and accept it, run: " + command);
  }
  if (RE2::PartialMatch(output, R"(Permission denied \()")) {
    return Unauthenticated("SSH refused the login" + whose +
                           ". Check the user and the key with: " + command);
  }
  // Behind a jump host, the last line says only that the connection has closed.
  std::string cause = LastLineOf(output);
  RE2::PartialMatch(output, R"((?m)^(?:ssh|channel 0: open failed): ([^\r\n]+))", &cause);
  // With ControlPersist, ssh discards the jump host's messages.
  if (RE2::PartialMatch(cause, "closed by UNKNOWN")) {
    return Unauthenticated("its jump host or proxy refused the login, or cannot reach it" + whose +
                           ". Check it with: " + command);
  }
  return Unavailable("unreachable by SSH" + (cause.empty() ? "" : ": " + cause) +
                     ". Check it with: " + command);
}

}  // namespace drover::cli::host_add
