// One SSH connection to a host, on which become_root.sh and then steps.sh run.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_REMOTE_SHELL_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_REMOTE_SHELL_H_

#include <sys/types.h>

#include <atomic>
#include <map>
#include <string>
#include <string_view>

#include "common/base/open_file.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/cli/host_add/ssh.h"

namespace drover::cli::host_add {

using Values = std::map<std::string, std::string>;

// The line that announces `bytes` to `receive` in steps.sh.
std::string FileHeader(const std::string& bytes);

// For one thread at a time. After an error, only Open may be called.
class RemoteShell {
 public:
  // Once `interrupted` is true, every wait ends with CANCELLED.
  explicit RemoteShell(const std::atomic<bool>& interrupted) : interrupted_(interrupted) {}
  ~RemoteShell() { Close(); }
  RemoteShell(const RemoteShell&) = delete;
  RemoteShell& operator=(const RemoteShell&) = delete;

  // Logs in, and becomes root unless sudo asks for a password. Errors are as of ExplainSshFailure.
  Status Open(const SshProgram& ssh, const std::string& destination, bool may_prompt,
              Millis patience);
  bool wants_password() const { return wants_password_; }
  // After a wrong password, wants_password() is still true.
  Status SendPassword(const std::string& password);

  // Runs a step of steps.sh with `lines`, and then `bytes`, as its input.
  StatusOr<Values> Run(const std::string& step, const std::string& lines = "",
                       std::string_view bytes = {});

  // The address from which the host saw the connection come.
  const std::string& client_address() const { return client_address_; }

 private:
  Status Spawn(const SshProgram& ssh, const std::string& destination, bool may_prompt);
  void Close();
  bool HasExited() const;
  Status BecomeRoot(const std::string& input);
  // Sends both parts, and returns the WORD of the next line that ends in @drover:WORD. ABORTED if
  // ssh exits, DEADLINE_EXCEEDED if nothing can be sent and no such line comes for `patience`.
  StatusOr<std::string> Exchange(std::string_view first, std::string_view second, Millis patience);
  Values Answer() const;

  const std::atomic<bool>& interrupted_;
  pid_t pid_ = 0;
  OpenFile input_{-1}, output_{-1};
  std::string received_;  // during the last exchange
  std::string client_address_;
  bool wants_password_ = false;
};

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_REMOTE_SHELL_H_
