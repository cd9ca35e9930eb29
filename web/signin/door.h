// Lets in who shows a session's cookie, a program's token, or comes through the proxy that signs
// people in.
#ifndef DROVER_WEB_SIGNIN_DOOR_H_
#define DROVER_WEB_SIGNIN_DOOR_H_

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "web/signin/person.h"
#include "web/signin/sessions.h"

namespace drover::web {

struct Token {
  std::string name;
  Role role = Role::kViewer;
  std::string secret;
  std::vector<std::string> may;
};

// A proxy in front. It is believed by its address and its secret, never by a header alone.
struct Proxy {
  std::vector<std::string> peers;  // empty: there is none
  std::string secret;              // comes in the header drover-proxy-secret
  std::string user_header = "Remote-User";
  std::string groups_header = "Remote-Groups";
  std::map<std::string, Role> roles;  // by group
};

// What of a request says who it is from.
struct Visitor {
  std::string peer;  // the connection's address
  // The header of that name, or nothing.
  std::function<std::string(std::string_view)> header;
  // All values of a header that may be repeated, joined by commas.
  std::function<std::string(std::string_view)> list = header;
};

// Thread safe.
class Door {
 public:
  Door(std::vector<Token> tokens, Proxy proxy, Sessions& sessions, Clock& clock);

  // UNAUTHENTICATED without a session or with a wrong token, PERMISSION_DENIED for one whom the
  // proxy names and whose groups have no role here, RESOURCE_EXHAUSTED after too many failures.
  StatusOr<Person> Identify(const Visitor& visitor);

  // Where somebody really is: behind the proxy, where it says so.
  std::string AddressOf(const Visitor& visitor) const;

  // RESOURCE_EXHAUSTED where this address has failed ten times within a minute.
  Status MayTry(const std::string& address);
  void Failed(const std::string& address);

 private:
  bool IsProxy(const Visitor& visitor) const;
  std::optional<Person> ByToken(const std::string& secret) const;
  StatusOr<Person> ByProxy(const Visitor& visitor, const std::string& user) const;

  const std::vector<Token> tokens_;
  const Proxy proxy_;
  Sessions& sessions_;
  Clock& clock_;
  std::mutex mutex_;
  struct Failures {
    Time since;
    int count = 0;
  };
  std::map<std::string, Failures> failures_;  // by address; guarded by mutex_
};

}  // namespace drover::web

#endif  // DROVER_WEB_SIGNIN_DOOR_H_
