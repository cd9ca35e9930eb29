// Who a request is from, as the page knows it.
#ifndef DROVER_WEB_SIGNIN_PERSON_H_
#define DROVER_WEB_SIGNIN_PERSON_H_

#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace drover::web {

// The controller's roles; each may do what those before it may.
enum class Role { kViewer = 1, kOperator = 2, kAdmin = 3 };

std::string Name(Role role);  // "viewer"
std::optional<Role> RoleNamed(const std::string& word);

struct Person {
  Role role = Role::kViewer;
  std::string name;
  // The cookie of a session; empty for programs and for those whom a proxy names.
  std::string cookie;
  // The only calls it may make: "RolloutService/ApproveRollout", "metrics". Empty: what the role
  // may.
  std::vector<std::string> may;

  bool May(const std::string& call) const;
  // As the controller is told: "operator/alice".
  std::string As() const;
};

// INVALID_ARGUMENT unless IsUserName accepts it.
Status CheckName(const std::string& name);

}  // namespace drover::web

#endif  // DROVER_WEB_SIGNIN_PERSON_H_
