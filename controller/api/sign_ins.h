// The page that people sign in at, and the links by which they do.
#ifndef DROVER_CONTROLLER_API_SIGN_INS_H_
#define DROVER_CONTROLLER_API_SIGN_INS_H_

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/api/server/authorize.h"

namespace drover::api {

struct SignIn {
  std::string name;
  Role role = Role::kViewer;
  Time expires_at{};
};

struct NewSignIn {
  SignIn who;
  std::string url;  // with the code: shown once, never logged or stored
};

// Thread safe; never blocks. All of it is in memory: a page announces itself again and again, and
// a link that a restart took back is made anew.
class SignIns {
 public:
  // `clock` outlives the object.
  explicit SignIns(Clock& clock) : clock_(clock) {}

  // The page is at `url`; true where it was not before. INVALID_ARGUMENT where that is no address
  // of a page. PERMISSION_DENIED where another page is there whose role is higher: links lead to
  // the page, so it is not taken over from below.
  StatusOr<bool> Announce(const std::string& url, const Caller& page);
  // Empty where none has announced itself within the last five minutes.
  std::string Page();
  // The page of the operator `name`, who was revoked, is none any more.
  void Forget(const std::string& name);

  // A link for `name` with at most the role of the caller and of the page; without a `role` that.
  // FAILED_PRECONDITION where there is no page; PERMISSION_DENIED where the role is above, or the
  // name is another's and the caller is no admin.
  StatusOr<NewSignIn> Create(const std::string& name, std::optional<Role> role,
                             const Caller& caller);
  // Whom the code signs in, with at most the role of the page that asks. PERMISSION_DENIED where it
  // is spent, too old, or none.
  StatusOr<SignIn> Redeem(const std::string& code, const Caller& page);

 private:
  struct AnnouncedPage {
    std::string url;
    Caller caller;
    Time at{};
  };

  // Nothing where the last one is too old.
  const AnnouncedPage* PageLocked();

  Clock& clock_;
  std::mutex mutex_;
  std::optional<AnnouncedPage> page_;      // guarded by mutex_
  std::map<std::string, SignIn> by_hash_;  // by the code's SHA-256; guarded by mutex_
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SIGN_INS_H_
