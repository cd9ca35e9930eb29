#include "web/signin/person.h"

#include <algorithm>

#include "common/base/person_name.h"

namespace drover::web {

std::string Name(Role role) {
  switch (role) {
    case Role::kViewer:
      return "viewer";
    case Role::kOperator:
      return "operator";
    case Role::kAdmin:
      return "admin";
  }
  return "viewer";
}

std::optional<Role> RoleNamed(const std::string& word) {
  for (const Role role : {Role::kViewer, Role::kOperator, Role::kAdmin}) {
    if (word == Name(role)) return role;
  }
  return std::nullopt;
}

bool Person::May(const std::string& call) const {
  return may.empty() || std::find(may.begin(), may.end(), call) != may.end();
}

std::string Person::As() const { return Name(role) + "/" + EncodeUserName(name); }

Status CheckName(const std::string& name) {
  if (IsUserName(name)) return OkStatus();
  return InvalidArgument("the user name is invalid: expected 1 to 256 bytes of printable text");
}

}  // namespace drover::web
