// The OpenSearch user and password of a local cluster. The password is a file in the state
// directory, which the supervisor deletes once no rollout is open and no command runs.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_LOGIN_H_
#define DROVER_CONTROLLER_CLI_LOCAL_LOGIN_H_

#include <functional>
#include <string>

#include "common/base/local_state.h"
#include "common/base/status.h"
#include "controller/cli/session.h"

namespace drover::cli::local {

std::string PasswordPath(const LocalState& state, const std::string& cluster);

// Whether an error of the controller says that the cluster wants other credentials.
bool IsLoginError(const std::string& error);

// Makes a request to the cluster as this user, with the password at PasswordPath. Returns the
// cluster's refusal, or an empty string.
using TryLogin = std::function<StatusOr<std::string>(const std::string& user)>;

// Stores a password that `attempt` accepts, and returns the user's name. The password comes from
// --password-file, the file that this option named the last time, or the terminal. After an error
// the stored password is as it was. `last_user` may be empty.
StatusOr<std::string> LogIn(Session& session, const std::string& cluster,
                            const std::string& last_user, const TryLogin& attempt);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_LOGIN_H_
