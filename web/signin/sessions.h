// Sessions as signed cookies: no table of them, so that they survive a restart.
#ifndef DROVER_WEB_SIGNIN_SESSIONS_H_
#define DROVER_WEB_SIGNIN_SESSIONS_H_

#include <map>
#include <mutex>
#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "web/signin/person.h"

namespace drover::web {

inline constexpr Millis kSessionLife{12LL * 3'600'000};
inline constexpr Millis kViewerSessionLife{30LL * 24 * 3'600'000};

// Thread safe.
class Sessions {
 public:
  // The key is in `folder`, which has to be there; made where it is missing. A new key
  // (SignOutAll) counts at once.
  static StatusOr<std::unique_ptr<Sessions>> Open(const std::string& folder, Clock& clock);

  // Ends every session of the page whose folder that is, by a new key. OK where it has none yet.
  static Status SignOutAll(const std::string& folder);

  // The Set-Cookie header's value for a new session.
  std::string Begin(Role role, const std::string& name);

  // Whose session a Cookie header names. UNAUTHENTICATED where there is none, or it has ended.
  StatusOr<Person> Find(const std::string& cookies);

  // Whether the session that a Person's `cookie` stands for still is one.
  bool IsOpen(const std::string& cookie);

  // Refuses every copy of the cookie from now on. After an error, only until this program ends.
  Status End(const std::string& cookie);

  // The Set-Cookie header's value that makes a browser forget its session.
  static std::string EmptyCookie();

 private:
  Sessions(std::string path, Clock& clock) : path_(std::move(path)), clock_(clock) {}

  Status LoadSignedOut();
  StatusOr<Person> Read(const std::string& cookie);
  // The key as the file has it now; empty where it can't be read.
  std::string Key();

  const std::string path_;
  Clock& clock_;
  std::mutex mutex_;
  std::string key_, stamp_;                 // guarded by mutex_
  std::map<std::string, Time> signed_out_;  // cookie's digest → its end; guarded by mutex_
};

}  // namespace drover::web

#endif  // DROVER_WEB_SIGNIN_SESSIONS_H_
