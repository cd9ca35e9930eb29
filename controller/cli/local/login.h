// The OpenSearch user and password of a local cluster. The password is a file in the state
// directory, which the supervisor deletes once no rollout is open and no command runs.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_LOGIN_H_
#define DROVER_CONTROLLER_CLI_LOCAL_LOGIN_H_

#include <functional>
#include <string>
#include <utility>

#include "common/base/local_state.h"
#include "common/base/status.h"
#include "controller/cli/local/cluster_file.h"
#include "controller/cli/session.h"
#include "drover/control/v1/cluster.pb.h"

namespace drover::cli::local {

std::string PasswordPath(const LocalState& state, const std::string& cluster);

// Why a cluster did not answer the controller.
struct AccessError {
  explicit AccessError(std::string message = "", v1::AccessFault kind = v1::ACCESS_FAULT_OTHER)
      : text(std::move(message)), fault(kind) {}
  // The cluster wants other credentials.
  bool IsOfLogin() const {
    return fault == v1::ACCESS_FAULT_LOGIN || fault == v1::ACCESS_FAULT_PERMISSION;
  }

  std::string text;  // empty if it answered
  v1::AccessFault fault;
};

struct Login {
  std::string user;
  std::string password;
  std::string source = {};  // a file that can be read again; empty if there is none
};

// Reads a line without echo.
std::string AskPassword(Environment& env, const std::string& prompt);

// `path` may also be a pipe, or - for standard input. It has the password on its first line, or is
// an env file.
StatusOr<Login> LoginFromFile(Session& session, const std::string& user, const std::string& path);
// `login` has the default user.
StatusOr<Login> LoginFromTerminal(Session& session, const std::string& cluster, Login login);

Status ExplainRefusal(const std::string& cluster, const Login& login, const AccessError& refusal);
// Whether it is an error of LogIn, and not of the cluster.
bool IsRefusedLogin(const Status& status);

// Discovery waits only briefly, and a busy node is slow to check a password for the first time.
inline constexpr int kLoginTries = 4;

// Makes a request to the cluster as this user, with the password at PasswordPath.
using TryLogin = std::function<StatusOr<AccessError>(const std::string& user)>;

// Whether the command continues without logging in.
bool SkipsLogin(Session& session, const std::string& cluster);

// Stores a password that `attempt` accepts, and returns the user's name. The password comes from
// --password-file, the file that this option named the last time, a node's container if the user
// agrees, or the terminal. After an error the stored password is as it was. `last_user` may be
// empty.
StatusOr<std::string> LogIn(Session& session, const ClusterFile& file, const std::string& last_user,
                            const TryLogin& attempt);

// For a person's request: the controller sends this password even if it was refused lately.
void RetryPassword(Session& session, const std::string& password_file);

// Whether --user and --password-file name the login that the cluster file has already.
bool HasStoredLogin(Session& session, const ClusterFile& file);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_LOGIN_H_
